using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Sites;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>Writes objects of 4 KiB to one site, and times a sample of them until the other site serves them.</summary>
internal sealed class LagMeter(TwoSites sites)
{
    public const string Linked = "linked", Plain = "plain";
    public const int AtOnce = 16;

    private const int ProbesPerSecond = 20;

    private readonly List<double> _lags = [], _rates = [];
    private long _written;

    /// <summary>The mean PUTs per second of all rounds.</summary>
    public double Rate => _rates.Average();

    /// <summary>A percentile of the lags of all rounds, in seconds.</summary>
    public double Lag(int percent) => _lags.Order().ElementAt(((_lags.Count * percent) + 99) / 100 - 1);

    /// <summary>Creates the buckets, and lets the runtime compile at both sites.</summary>
    public async Task WarmUpAsync(TimeSpan time)
    {
        await sites.LinkAsync(Linked);
        await sites.Here.BucketAsync(Plain);
        await Writers.RateAsync(time, AtOnce, _ => PutAsync(Linked));
        await sites.Here.DrainAsync();
        await Task.WhenAll(Enumerable.Range(1, AtOnce).Select(number => LagAsync($"k{number}")));
    }

    /// <summary>The PUTs per second of a bucket that does not replicate.</summary>
    public Task<double> TopRateAsync(TimeSpan time) => Writers.RateAsync(time, AtOnce, _ => PutAsync(Plain));

    public async Task RoundAsync(TimeSpan time, double perSecond)
    {
        ConcurrentQueue<Task<double>> probes = [];
        long every = Math.Max(1, (long)(perSecond / ProbesPerSecond));
        _rates.Add(await Writers.RateAsync(time, AtOnce * 4, async number =>
        {
            string key = await PutAsync(Linked);
            if (number % every == 0)
                probes.Enqueue(LagAsync(key));
        }, perSecond));
        _lags.AddRange(await Task.WhenAll(probes));
        await sites.Here.DrainAsync();
    }

    public async Task<string> PutAsync(string bucket)
    {
        string key = $"k{Interlocked.Increment(ref _written)}";
        Reply reply = await sites.Here.Lean.PutAsync(bucket, key, key);
        Assert.True(reply.IsOk, $"{key}: {reply}");
        return key;
    }

    public override string ToString()
        => $"{Rate:0} PUTs a second, median {Lag(50):0.000} s, p99 {Lag(99):0.000} s of {_lags.Count} samples";

    // The pauses grow, so that a long lag does not become a load of its own. They add at most a tenth or 50 ms to the figure.
    // The first is random, or a percentile could only move in steps of 50 ms.
    private async Task<double> LagAsync(string key)
    {
        var since = Stopwatch.StartNew();
        await Task.Delay(50 + Random.Shared.Next(50));
        while (!(await sites.There.Lean.SendAsync(HttpMethod.Head, Linked, key)).IsOk)
        {
            Assert.True(since.Elapsed < Site.Limit, $"{key} has not arrived");
            await Task.Delay((int)Math.Max(50, since.ElapsedMilliseconds / 10));
        }

        return since.Elapsed.TotalSeconds;
    }
}
