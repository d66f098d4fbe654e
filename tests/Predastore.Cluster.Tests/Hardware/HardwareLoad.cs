using System.Collections.Concurrent;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Hardware;

internal sealed record FailedRequest(HttpVerb Verb, Exception Error)
{
    /// <summary>The HTTP status; 0 without a complete response.</summary>
    public int Status => (int?)(Error as AmazonS3Exception)?.StatusCode ?? 0;

    public override string ToString() => $"{Verb} {Status} {Error.Message}";
}

/// <summary>Paced writers, and a reader of objects that are older than the fault. No request is retried.</summary>
internal sealed class HardwareLoad : IDisposable
{
    private const int OldObjects = 24, RequestsInARow = 20;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly HardwareStore _store;
    private readonly int _seed;
    private readonly Ledger _ledger;
    private readonly Workload _writers;
    private long _reads;

    public HardwareLoad(HardwareStore store, int seed)
    {
        (_store, _seed) = (store, seed);
        _ledger = new Ledger(store.PathOf("ledger"));
        _writers = new Workload(_ledger, store.Clients, new WorkloadOptions(seed)
        {
            Writers = 3,
            MultipartPercent = 1,
            Pause = 3 * Pause,
            ReplacesKeys = true,
            Failed = (verb, error) => Failures.Enqueue(new FailedRequest(verb, error)),
        });
    }

    public ConcurrentQueue<FailedRequest> Failures { get; } = new();

    public long Succeeded => _writers.Acked + Volatile.Read(ref _reads);

    public async Task FillAsync()
    {
        for (int i = 0; i < OldObjects; i++)
        {
            await _store.Clients[0].PutObjectAsync(
                new PutObjectRequest { BucketName = Workload.Bucket, Key = $"old/{i}", InputStream = new MemoryStream(Old(i)) });
            _ledger.Add(new LedgerRecord(LedgerMark.Acked, 0, $"old/{i}", Content.Name(Old(i))));
        }
    }

    /// <summary>Runs the clients during some steps, and then waits for the response to every request.</summary>
    public async Task DuringAsync(Func<Task> steps)
    {
        using var stop = new CancellationTokenSource();
        Task clients = Task.WhenAll(_writers.RunAsync(stop.Token), ReadAsync(stop.Token));
        try
        {
            await steps();
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Poll.UntilAsync(() => clients.IsCompleted, TimeSpan.FromMinutes(1), "a response to every request", Pause);
        await clients;
    }

    /// <summary>Waits until both reads and writes have succeeded many times, with no failure in between.</summary>
    public Task SucceedsAsync()
    {
        (int Failures, long Writes, long Reads) since = (-1, 0, 0);
        return Poll.UntilAsync(
            () =>
            {
                _store.AssertRunning();
                if (Failures.Count != since.Failures)
                    since = (Failures.Count, _writers.Acked, Volatile.Read(ref _reads));
                return Math.Min(_writers.Acked - since.Writes, Volatile.Read(ref _reads) - since.Reads) >= RequestsInARow;
            },
            TimeSpan.FromMinutes(1), () => $"requests succeed; the last failure was {Failures.LastOrDefault()}", Pause);
    }

    public async Task CheckAsync()
    {
        IReadOnlyList<string> wrong = await new Checker(_ledger, _store.Clients).RunAsync(settle: false);
        Assert.True(wrong.Count == 0, string.Join("; ", wrong));
    }

    public void Dispose() => _ledger.Dispose();

    // Inline, as copies, and erasure-coded.
    // The first one is large enough for direct writes.
    private byte[] Old(int number) => Content.Of(_seed, -number, number == 0 ? 1_500_000 : 1000 + (number * number * 500));

    private async Task ReadAsync(CancellationToken stop)
    {
        Random random = Seeded.From(_seed);
        while (!stop.IsCancellationRequested)
        {
            int number = random.Next(OldObjects);
            try
            {
                using GetObjectResponse response = await _store.Clients[random.Next(_store.Clients.Count)]
                    .GetObjectAsync(Workload.Bucket, $"old/{number}", CancellationToken.None);
                string content = await Content.NameAsync(response.ResponseStream, CancellationToken.None);
                Assert.Equal(Content.Name(Old(number)), content);
                Interlocked.Increment(ref _reads);
            }
            catch (Exception e) when (NoAnswer.Is(e))
            {
                Failures.Enqueue(new FailedRequest(HttpVerb.GET, e));
            }

            await Task.Delay(Pause, CancellationToken.None);
        }
    }
}
