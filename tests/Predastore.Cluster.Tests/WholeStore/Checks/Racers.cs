using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.WholeStore.Client;
using Predastore.Cluster.Tests.WholeStore.Model;
using Predastore.Cluster.Tests.WholeStore.Steps;
using Predastore.Testing.Linearizability;

namespace Predastore.Cluster.Tests.WholeStore.Checks;

/// <summary>Clients that race for a few keys at all hosts, beside the steps. Each key's history must be linearizable.</summary>
internal sealed class Racers
{
    public const string Bucket = "scratch";

    private const int Clients = 3, Keys = 2, RequestsPerRound = 50;

    private readonly ObjectHistory _history = new();
    private readonly ConcurrentDictionary<string, (string? Value, string? ETag)> _seen = [];
    private readonly Gateway _gateway;
    private readonly string _prefix;
    private readonly Task _all;
    private volatile bool _stops;
    private int _requests;

    public Racers(Gateway gateway, string prefix, long seed)
    {
        (_gateway, _prefix) = (gateway, prefix);
        _all = Task.WhenAll(
            Enumerable.Range(0, Clients).Select(client => Task.Run(() => RaceAsync(Seeded.From(seed, -1, client)))));
    }

    /// <summary>Throws what a client has found so far.</summary>
    public Task CheckAsync() => _stops ? _all : Task.CompletedTask;

    public Task StopAsync()
    {
        _stops = true;
        return _all;
    }

    /// <summary>Stops, and judges the history. It reads all keys again, because a failed write can arrive much later.</summary>
    public async Task JudgeAsync()
    {
        await StopAsync();
        for (int key = 0; key < Keys * (1 + (_requests / RequestsPerRound)); key++)
            await ReadAsync(Seeded.From(key), $"{_prefix}/{key / Keys}/{key % Keys}");
        if (_history.Judge() is { } wrong)
            throw new Finding("a history is not linearizable", wrong);
        Finding.Unless(_history.Undecided == 0, "a history is undecided", () => $"{_history.Undecided} keys of {_prefix}");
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
                int number = Interlocked.Increment(ref _requests);
                string keys = $"{_prefix}/{number / RequestsPerRound}/", key = keys + random.Next(Keys);
                await (random.Next(10) switch
                {
                    < 3 => ReadAsync(random, key),
                    < 8 => WriteAsync(random, key, $"{number}"),
                    8 => RecordAsync(random, new Request("DELETE", Bucket, key), new(KeyAction.Delete, KeyOutcome.Unknown)),
                    _ => ListAsync(random, keys),
                });
                await Task.Delay(random.Next(random.Of(5, 400)));
            }
        }
        finally
        {
            _stops = true;
        }
    }

    // Returns null if the outcome is unknown.
    private async Task<Response?> SendAsync(Random random, Request request, params int[] statuses)
    {
        TimeSpan? patience = _gateway.Site.Trouble.IsCalm ? null : TimeSpan.FromSeconds(random.Of(2, 6));
        Response response = await _gateway.SendAsync(request, random.Any(_gateway.Site.Hosts), patience);
        return response.IsUnknown ? null : Finding.Expect(request, response, statuses);
    }

    private async Task ReadAsync(Random random, string key)
    {
        (long start, Request request, string? value) = (Stopwatch.GetTimestamp(), new Request("GET", Bucket, key), null);
        if (await SendAsync(random, request, 200, 404) is not { } response)
            return;
        if (response.IsSuccess)
        {
            value = Encoding.ASCII.GetString(response.Body, 0, 9).Trim();
            Observer.RequireBytes(request, response.Body, BodyOf(value, response.Body.Length));
            _seen[key] = (value, response["etag"]!);
        }

        _history.Add(key, start, Stopwatch.GetTimestamp(), new KeyOperation(KeyAction.Read, KeyOutcome.Done, value));
    }

    private async Task ListAsync(Random random, string prefix)
    {
        long start = Stopwatch.GetTimestamp();
        if (await SendAsync(random, new Request("GET", Bucket).Ask("prefix", prefix)) is { } list)
            _history.AddListing(prefix, start, Stopwatch.GetTimestamp(), [.. list.All("Key").Select(key => key.Value)]);
    }

    private async Task WriteAsync(Random random, string key, string value)
    {
        var put = new Request("PUT", Bucket, key) { Body = BodyOf(value, random.Of(9, 9, 5000, 150_000)) };
        Request? request = random.Next(8) switch
        {
            0 => await PrepareCompletionAsync(random, put),
            1 => await PrepareCopyAsync(random, put with { Key = $"{_prefix}-source/{value}" }, key),
            _ => put,
        };
        bool needsNone = random.Chance(20);
        (string? old, string? etag) = !needsNone && random.Chance(25) ? _seen.GetValueOrDefault(key) : default;
        if (request is not null)
        {
            await RecordAsync(
                random, request.With("if-none-match", needsNone ? "*" : null).With("if-match", etag),
                new KeyOperation(KeyAction.Write, KeyOutcome.Unknown, value, old, needsNone));
        }
    }

    private async Task<Request?> PrepareCompletionAsync(Random random, Request put)
    {
        var post = new Request("POST", Bucket, put.Key);
        return (await SendAsync(random, post.Ask("uploads")))?.Field("UploadId") is { } id
            && await SendAsync(random, put.Ask("uploadId", id).Ask("partNumber", 1)) is { } part
                ? post.Ask("uploadId", id).Sending(MultipartSteps.Completion([MultipartSteps.Element(1, part, null)]))
                : null;
    }

    private async Task<Request?> PrepareCopyAsync(Random random, Request source, string key)
        => await SendAsync(random, source) is null
            ? null
            : new Request("PUT", Bucket, key).With("x-amz-copy-source", source.Path);

    private async Task RecordAsync(Random random, Request request, KeyOperation operation)
    {
        long start = Stopwatch.GetTimestamp();
        Response? response = await SendAsync(
            random, request, operation.IfNoneMatch ? [200, 412] : operation.IfMatch is null ? [] : [200, 404, 412]);
        KeyOutcome outcome = response is null ? KeyOutcome.Unknown : response.IsSuccess ? KeyOutcome.Done : KeyOutcome.Refused;
        _history.Add(request.Key!, start, Stopwatch.GetTimestamp(), operation with { Outcome = outcome });
    }
}
