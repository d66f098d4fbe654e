using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>
/// Small and large requests, one after the other, of clients that repeat nothing. Every second client tries its own node for each new
/// connection, the others stay where they have gone.
/// </summary>
internal sealed class SteadyLoad : IAsyncDisposable
{
    public const string Bucket = "steady";

    // In the row, in one batch, and in many.
    private static readonly int[] Sizes = [2_000, 20_000, 300_000, 2_000, 20_000, 6 << 20];

    private readonly ServerHosts _cluster;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task[] _running;
    private readonly TimeSpan _pause;

    public SteadyLoad(ServerHosts cluster, int clients, TimeSpan pause)
    {
        (_cluster, _pause) = (cluster, pause);
        _running = [.. Enumerable.Range(0, clients).Select(client => Task.Run(() => LoopAsync(client)))];
    }

    public ConcurrentQueue<double> Milliseconds { get; } = new();

    public ConcurrentQueue<string> Failures { get; } = new();

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_running);
        _stopping.Dispose();
    }

    private async Task LoopAsync(int number)
    {
        using var client = new OneShotClient(_cluster, (number % _cluster.Shape.Nodes) + 1, returns: number % 2 == 0);
        var random = new Random(number);
        for (int turn = 0; !_stopping.IsCancellationRequested; turn++)
        {
            byte[] bytes = Content.Mixed(number, random.Next(), Sizes[(turn + number) % Sizes.Length]);
            string key = $"client-{number}/{turn % 40}";
            if (await TryAsync(() => client.PutAsync(Bucket, key, bytes)))
                await TryAsync(async () =>
                {
                    byte[] read = await client.GetAsync(Bucket, key);
                    if (!read.AsSpan().SequenceEqual(bytes))
                        throw new InvalidDataException($"{key} was read with other bytes than were written");
                });
            await Task.Delay(_pause);
        }
    }

    private async Task<bool> TryAsync(Func<Task> request)
    {
        long started = Stopwatch.GetTimestamp();
        try
        {
            await request();
            Milliseconds.Enqueue(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            return true;
        }
        catch (Exception e)
        {
            Failures.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} after {Stopwatch.GetElapsedTime(started).TotalMilliseconds:0} ms: {e.Message}");
            return false;
        }
    }
}
