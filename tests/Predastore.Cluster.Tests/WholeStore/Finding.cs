using Predastore.Cluster.Tests.WholeStore.Client;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>The store broke a promise. Two runs with the same kind of finding count as the same failure.</summary>
internal sealed class Finding(string kind, string detail) : Exception($"{kind}: {detail}")
{
    public string Kind => kind;

    public static void Unless(bool holds, string kind, Func<string> detail)
    {
        if (!holds)
            throw new Finding(kind, detail());
    }

    /// <summary>Requires one of the statuses, or without any a success.</summary>
    public static Response Expect(Request request, Response response, params int[] statuses)
    {
        string kind = statuses.Contains(403) && response.IsSuccess ? "a forbidden request succeeded" : "wrong status";
        Unless(statuses.Length == 0 ? response.IsSuccess : statuses.Contains(response.Status), kind,
            () => $"{request} got {response} instead of {(statuses.Length == 0 ? "2xx" : string.Join(" or ", statuses))}");
        return response;
    }

    /// <summary>Waits until a check no longer names a problem.</summary>
    public static async Task UnlessWithinAsync(int seconds, string kind, Func<Task<string?>> problem)
    {
        DateTime end = DateTime.UtcNow.AddSeconds(seconds);
        for (int pauseMs = 100; await problem() is { } text; pauseMs = Math.Min(2 * pauseMs, 1000))
        {
            Unless(DateTime.UtcNow < end, kind, () => $"after {seconds} s, {text}");
            await Task.Delay(pauseMs);
        }
    }
}
