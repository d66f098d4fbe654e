using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Sites;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>Writes objects of 4 KiB to one site, and times a sample of them until the other site lists them.</summary>
internal sealed class LagMeter(TwoSites sites)
{
    public const string Linked = "linked", Plain = "plain";
    public const int AtOnce = 16;

    private const int SamplesPerSecond = 20, ListingPauseMs = 25;

    private readonly List<double> _lags = [], _rates = [];
    private long _written, _sampled;

    /// <summary>The mean PUTs per second of all rounds.</summary>
    public double Rate => _rates.Average();

    /// <summary>A percentile of the lags of all rounds, in seconds.</summary>
    public double Lag(int percent) => _lags.Order().ElementAt(((_lags.Count * percent) + 99) / 100 - 1);

    /// <summary>Creates the buckets, and lets the runtime compile at both sites.</summary>
    public async Task WarmUpAsync(TimeSpan time)
    {
        await sites.LinkAsync(Linked);
        await sites.Here.BucketAsync(Plain);
        await MeasureAsync(time, AtOnce, double.PositiveInfinity, sampleEvery: 20);
    }

    /// <summary>The PUTs per second of a bucket that does not replicate.</summary>
    public Task<double> TopRateAsync(TimeSpan time) => Writers.RateAsync(time, AtOnce, _ => PutAsync(Plain));

    public async Task RoundAsync(TimeSpan time, double perSecond)
    {
        (double rate, double[] lags) =
            await MeasureAsync(time, AtOnce * 4, perSecond, Math.Max(1, (long)(perSecond / SamplesPerSecond)));
        _rates.Add(rate);
        _lags.AddRange(lags);
    }

    public Task PutAsync(string bucket) => PutAsync(bucket, $"k{Interlocked.Increment(ref _written)}");

    public override string ToString()
        => $"{Rate:0} PUTs a second, median {Lag(50):0.000} s, p99 {Lag(99):0.000} s of {_lags.Count} samples";

    // Samples sort by their number, and after all other keys.
    private static string SampleKey(long number) => $"sample{number:D9}";

    private async Task PutAsync(string bucket, string key)
    {
        Reply reply = await sites.Here.Lean.PutAsync(bucket, key, key);
        Assert.True(reply.IsOk, $"{key}: {reply}");
    }

    private async Task<(double Rate, double[] Lags)> MeasureAsync(TimeSpan time, int clients, double perSecond, long sampleEvery)
    {
        var clock = Stopwatch.StartNew();
        ConcurrentDictionary<string, TimeSpan> writtenAt = [];
        Dictionary<string, TimeSpan> listedAt = [];
        long arrived = _sampled;
        Task<double> writing = Writers.RateAsync(
            time, clients, number => number % sampleEvery == 0 ? PutSampleAsync() : PutAsync(Linked), perSecond);

        // One listing finds all samples. Polling each of them would turn a long lag into more requests than the writes are.
        while (!writing.IsCompleted || (writing.IsCompletedSuccessfully && arrived < _sampled))
        {
            Assert.True(clock.Elapsed < time + Site.Limit, $"{SampleKey(arrived + 1)} has not arrived");
            await Task.Delay(ListingPauseMs);
            foreach (string key in await sites.There.Lean.KeysAfterAsync(Linked, SampleKey(arrived)))
                listedAt.TryAdd(key, clock.Elapsed);
            while (listedAt.ContainsKey(SampleKey(arrived + 1)))
                arrived++;
        }

        double rate = await writing;
        await sites.Here.DrainAsync();
        return (rate, [.. writtenAt.Select(sample => (listedAt[sample.Key] - sample.Value).TotalSeconds)]);

        async Task PutSampleAsync()
        {
            string key = SampleKey(Interlocked.Increment(ref _sampled));
            await PutAsync(Linked, key);
            writtenAt[key] = clock.Elapsed;
        }
    }
}
