using System.Diagnostics;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>Runs numbered steps from several clients at once, until it is disposed or has run them all.</summary>
internal sealed class Writers : IAsyncDisposable
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private long _next = -1, _done;
    private volatile bool _stops;

    /// <param name="clients">At once.</param>
    /// <param name="step">Gets its number.</param>
    /// <param name="perSecond">Of all clients together. Late steps are caught up for at most a second.</param>
    /// <param name="steps">In all.</param>
    public Writers(int clients, Func<long, Task> step, double perSecond = double.PositiveInfinity, long steps = long.MaxValue)
    {
        Ended = Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            double dueSeconds = client / perSecond;
            while (!_stops && Interlocked.Increment(ref _next) is var number && number < steps)
            {
                if (dueSeconds - Seconds is > 0 and double early)
                    await Task.Delay(TimeSpan.FromSeconds(early));
                await step(number);
                Interlocked.Increment(ref _done);
                dueSeconds = Math.Max(dueSeconds + (clients / perSecond), Seconds - 1);
            }
        })));
    }

    public Task Ended { get; }

    public long Done => Interlocked.Read(ref _done);

    public double Seconds => Stopwatch.GetElapsedTime(_started).TotalSeconds;

    /// <returns>Steps a second.</returns>
    public static async Task<double> RateAsync(
        TimeSpan time, int clients, Func<long, Task> step, double perSecond = double.PositiveInfinity)
    {
        await using var writers = new Writers(clients, step, perSecond);
        await Task.WhenAny(writers.Ended, Task.Delay(time));
        return writers.Done / writers.Seconds;
    }

    /// <summary>Writes so many objects as fast as the site takes them. A write that fails is sent again.</summary>
    /// <returns>Writes a second.</returns>
    public static async Task<double> FillAsync(Site site, string bucket, int writes, int keys)
    {
        await using var writers = new Writers(64, async number =>
        {
            string key = $"k{number % keys}";
            for (int tries = 1; await site.Lean.PutAsync(bucket, key, $"{number}", 100) is { IsOk: false } reply; tries++)
            {
                Assert.True(tries < 100, $"write {number}: {reply}");
                await Task.Delay(100);
            }
        }, steps: writes);
        await writers.Ended;
        return writes / writers.Seconds;
    }

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        await Ended;
    }
}
