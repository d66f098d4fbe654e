using Amazon.S3;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Server;
using Predastore.Host.Features.Figures;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>The History page of a server whose file has 20 days, with an outage of two days and an incident.</summary>
[Collection(HostInterfaces.Name)]
public sealed class HistoryTourSpecs(ITestOutputHelper output)
{
    private const long IntervalMs = 300_000, MiB = 1 << 20;
    private const int PerDay = 288, Samples = 20 * PerDay;

    [SkippableFact]
    public async Task Console_should_draw_the_history_and_forecast_a_full_store()
    {
        Tour.RequireBrowser();
        using var server = new OneServer();
        await File.WriteAllTextAsync(server.Variables["S3D_HOCON"] = server["node.conf"], "predastore.alert-delay = 6s");
        await server.StartAsync(server["data"]);
        await server.Hosts.ConfirmKeyAsync();
        long usable = (await server.Hosts.StatusAsync(1, status => status.Space is not null)).Space!.UsableBytes;
        await server.Hosts.WaitLevelAsync();
        await server.Hosts.StopAsync(1);
        var ring = new FigureRing();
        long nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() / IntervalMs * IntervalMs;
        foreach (int age in Enumerable.Range(1, Samples).Reverse().Where(age => age / PerDay is not (10 or 11)))
            ring.Add(SampleOf(age, nowMs - (age * IntervalMs), usable));
        new FigureFile(new FileDisk(), server["data/_predastore/node-1"]).Save(ring.TakeUnsaved());
        await server.StartAsync(server["data"]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync("photos");
        Assert.True(await s3.TryPutAsync("photos", "cat", Convert.ToHexString(Noise.Bytes(100_000))));
        SegmentDamage.Apply(server["data"]);
        await server.TypeAsync("admin disk scrub");
        await server.WaitForAsync("admin problem history --json", "objects-lost");

        await Tour.PlayAsync("tour-history.mjs", server, output);
    }

    // Each day stores a fiftieth of the space that is usable now.
    private static FigureSample SampleOf(int age, long startMs, long usable)
    {
        long perSample = usable / 50 / PerDay, stored = (Samples - age) * perSample, free = usable + (age * perSample);
        ulong requests = (ulong)(9000 + (6000 * Math.Sin(2 * Math.PI * age / PerDay)));
        bool isIncident = age is >= 100 and < 112;
        return new()
        {
            StartMs = startMs,
            SpanMs = IntervalMs,
            Requests = new()
            {
                Requests = requests,
                Refused = requests / 20,
                Failed = isIncident ? 600UL : 0,
                ReceivedBytes = requests * MiB / 8,
                SentBytes = requests * MiB,
                Latencies = { 0, 0, 0, requests - 400, 200, isIncident ? 0UL : 200, 0, isIncident ? 200UL : 0 },
            },
            NodesOffline = 0,
            DisksOffline = isIncident ? 1U : 0,
            Store = new()
            {
                TotalBytes = stored + free,
                UsedBytes = stored,
                FreeBytes = free,
                UsableBytes = free,
                StoredBytes = stored,
                Objects = Samples - age,
                HealBacklog = isIncident ? 1200 : 0,
            },
        };
    }
}
