using System.Diagnostics;
using System.Text;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Testing.Linearizability;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>Clients that race for a few keys at all hosts, beside the steps. The history of each key must be linearizable.</summary>
internal sealed class Racers
{
    public const string Bucket = "scratch";

    private const int Clients = 3, RequestsPerKey = 30;

    private readonly ObjectHistory _history = new();
    private readonly Gateway _gateway;
    private readonly string _prefix;
    private readonly Task _all;
    private volatile bool _stops;
    private int _requests;

    public Racers(Gateway gateway, string prefix, long seed)
    {
        (_gateway, _prefix) = (gateway, prefix);
        _all = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Run(() => RaceAsync(Seeded.From(seed, -1, client)))));
    }

    /// <summary>Throws what a client has found so far.</summary>
    public Task CheckAsync() => _stops ? StopAsync() : Task.CompletedTask;

    public async Task StopAsync()
    {
        _stops = true;
        await _all;
        if (_history.Judge() is { } wrong)
            throw new Finding("a history is not linearizable", wrong);
    }

    private static byte[] BodyOf(string value, int size)
    {
        byte[] body = new byte[size];
        new Random(size + int.Parse(value)).NextBytes(body);
        Encoding.ASCII.GetBytes($"{value,9}", body);
        return body;
    }

    private async Task RaceAsync(Random random)
    {
        try
        {
            while (!_stops)
            {
                await RequestAsync(random);
                await Task.Delay(random.Next(random.Of(5, 400)));
            }
        }
        finally
        {
            _stops = true;
        }
    }

    private async Task RequestAsync(Random random)
    {
        int number = Interlocked.Increment(ref _requests);
        string key = $"{_prefix}/{number / RequestsPerKey}", method = random.Of("GET", "GET", "PUT", "PUT", "DELETE");
        bool isConditional = method == "PUT" && random.Chance(25), isFenced = !_gateway.Site.IsBeforeUpgrade;
        Request request = new Request(method, Bucket, key).With("if-none-match", isConditional ? "*" : null) with
        {
            Body = method == "PUT" ? BodyOf($"{number}", random.Of(9, 9, 5000, 150_000)) : default,
        };
        long start = Stopwatch.GetTimestamp();
        Response response = await _gateway.SendAsync(
            request, random.Any(_gateway.Site.Hosts), _gateway.Site.Trouble.IsCalm ? null : TimeSpan.FromSeconds(random.Of(2, 6)));
        long end = Stopwatch.GetTimestamp();
        if (response.IsUnknown && method == "GET")
            return;
        if (!response.IsUnknown)
            Finding.Expect(request, response, method == "GET" ? [200, 404] : isConditional ? [200, 412] : [200, 204]);
        string? value = method == "PUT" ? $"{number}" : null;
        if (method == "GET" && response.IsSuccess)
        {
            value = Encoding.ASCII.GetString(response.Body, 0, 9).Trim();
            Observer.RequireBytes(request, response.Body, BodyOf(value, response.Body.Length));
        }

        _history.Add(key, start, end, new KeyOperation(
            method == "GET" ? KeyAction.Read : method == "PUT" ? KeyAction.Write : KeyAction.Delete,
            response.IsUnknown ? KeyOutcome.Unknown : response.Status == 412 ? KeyOutcome.Refused : KeyOutcome.Done,
            value, IfNoneMatch: isConditional)
        { IsFenced = isFenced });
    }
}
