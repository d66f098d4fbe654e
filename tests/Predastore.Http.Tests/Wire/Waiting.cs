using Predastore.Testing;

namespace Predastore.Http.Tests.Wire;

/// <summary>Waits for a condition that something else brings about.</summary>
internal static class Waiting
{
    private static readonly TimeSpan Limit = WaitLimit.Seconds(20);

    public static Task UntilAsync(Func<bool> condition, string what) => Poll.UntilAsync(condition, Limit, what);
}
