using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin.Events;
using Predastore.Http.Admin.Quotas;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Events;

/// <summary>
/// kill -9 while clients write against a quota and three targets fail at times. The bucket has versions, so every write leaves a trace that does
/// not depend on its event: its version is listed, or a client asked to delete it.
/// </summary>
[Collection(Alone.Name)]
public sealed class EventChaosSpecs(ITestOutputHelper output)
{
    private const string Bucket = "told";
    private const long QuotaBytes = 100 << 20;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private readonly ChaosOptions _options = new() { Writers = QuotaLoad.Clients };

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Events_quota_and_usage_should_be_exact_after_kills()
    {
        await using Receiver webhook = await Receiver.StartAsync("webhook"), nats = await Receiver.StartAsync("nats"), kafka = await Receiver.StartAsync("kafka");
        Receiver[] receivers = [webhook, nats, kafka];
        using ChaosCluster chaos = await ChaosCluster.StartAsync(_options.Shape, _options, output);
        var admin = new ClusterAdmin(chaos.Nodes);
        await chaos.Nodes.RunAsync(async () =>
        {
            await admin.UsageAsync();
            await RaceAsync(chaos, admin);
            await chaos.Clients[0].PutBucketAsync(Bucket);
            await chaos.Clients[0].PutBucketVersioningAsync(new PutBucketVersioningRequest { BucketName = Bucket, VersioningConfig = new() { Status = VersionStatus.Enabled } });
            await admin.SetAsync(new QuotaChange(Bucket, Bytes: QuotaBytes));
            foreach (Receiver receiver in receivers)
                await admin.SetAsync(new TargetChange(receiver.Target));
            await admin.NotifyAsync(Bucket, receivers.Select(receiver => receiver.Target.Name));

            var load = new QuotaLoad(chaos.Clients, Bucket, _options.Seed);
            using var stop = new CancellationTokenSource();
            Task trouble = Task.WhenAll([load.RunAsync(stop.Token), .. receivers.Select((receiver, i) => FailAtTimesAsync(receiver, new Random(_options.Seed - i), stop.Token))]);
            try
            {
                await KillAsync(chaos, load, trouble);
            }
            finally
            {
                await stop.CancelAsync();
                await trouble;
            }

            // A write without an answer could still take effect while it is judged. A restart ends its session.
            await chaos.Nodes.KillAllAsync();
            await chaos.StartAllAsync();
            chaos.Say($"usage equals the listings: {(await admin.CheckUsageAsync()).Buckets.Single(bucket => bucket.Name == Bucket).Used}");
            List<S3ObjectVersion> listed = await admin.VersionsAsync(Bucket);
            foreach (Receiver receiver in receivers)
            {
                TargetStatus status = await admin.WaitForAsync(receiver.Target.Name, status => status.Waiting == 0);
                chaos.Say($"{receiver.Target.Name}: {status.Failed} failed attempts, {status.Dropped} dropped, {Judge(await receiver.ReadAsync(), load, listed)}");
            }
        });
    }

    // All clients write without a pause until each is refused. Then one gate deletes, and the next one writes at once.
    private static async Task RaceAsync(ChaosCluster chaos, ClusterAdmin admin)
    {
        const string Raced = "raced";
        const int Size = 1 << 20;
        AmazonS3Client[] gates = [.. chaos.Nodes.Nodes.Select(node => chaos.Nodes.Client(node))];
        await gates[0].PutBucketAsync(Raced);
        await chaos.Nodes.AdminAsync(1, "quota", "set", "--bucket", Raced, "--bytes", "100MiB");
        await Task.WhenAll(Enumerable.Range(0, QuotaLoad.Clients).Select(async client => Assert.Equal("QuotaExceeded", (await Assert.ThrowsAsync<AmazonS3Exception>(async () =>
        {
            for (int i = 0; i <= QuotaBytes / Size; i++)
                await gates[client % gates.Length].PutObjectAsync(QuotaLoad.Put(Raced, $"{client}-{i}", Size));
        })).ErrorCode)));
        List<S3ObjectVersion> stored = await admin.VersionsAsync(Raced);
        Assert.Equal(QuotaBytes, stored.Sum(version => version.Size));
        for (int i = 0; i < 10; i++)
        {
            await gates[i % gates.Length].DeleteObjectAsync(Raced, stored[i].Key);
            await gates[(i + 1) % gates.Length].PutObjectAsync(QuotaLoad.Put(Raced, $"after-{i}", Size));
        }

        chaos.Say($"quota: {QuotaLoad.Clients} clients stored exactly {QuotaBytes} bytes; 10 deletions each made room for the next request");
    }

    private static async Task FailAtTimesAsync(Receiver receiver, Random random, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await PauseAsync(40_000);
            await receiver.FailDuringAsync(() => PauseAsync(20_000));
        }

        Task PauseAsync(int msMax) => Task.WhenAny(Task.Delay(random.Next(msMax), stop));
    }

    private async Task KillAsync(ChaosCluster chaos, QuotaLoad load, Task trouble)
    {
        var random = new Random(_options.Seed);

        // CHAOS_MINUTES ends the kills early on a slow machine, and what happened until then is judged.
        using var late = new CancellationTokenSource(TimeSpan.FromMinutes(TestVariables.Number("CHAOS_MINUTES", 24 * 60)));
        for (int round = 1; round <= _options.Rounds && !trouble.IsCompleted && !late.IsCancellationRequested; round++)
        {
            int wanted = load.Acknowledged.Count + random.Next(10, 60);
            await Wait.UntilAsync(() => load.Acknowledged.Count >= wanted, Limit, "acknowledged writes");
            int[] victims = round % 10 == 0 ? [.. chaos.Nodes.Nodes] : [random.Next(1, chaos.Nodes.Shape.Nodes + 1)];
            await chaos.Nodes.KillAsync(victims);
            load.IsLight = true;
            await chaos.StartAllAsync();
            load.IsLight = false;
            chaos.Say($"round {round}: killed {string.Join(", ", victims)}; {load.Acknowledged.Count} acknowledged so far, {load.Refused} refused by the quota");
        }
    }

    private static string Judge(Arrival[] arrived, QuotaLoad load, List<S3ObjectVersion> listed)
    {
        Arrival[] events = [.. arrived.Distinct()];
        Assert.Empty(load.Acknowledged.Except(events.Select(one => (one.Key, one.Name, one.Version))));
        foreach (IGrouping<string, string> sequencers in events.GroupBy(one => one.Key, one => one.Sequencer))
            Assert.Equal(sequencers.Distinct().Order(StringComparer.Ordinal), sequencers);
        Assert.Empty(events.Where(one => one.Name == QuotaLoad.Removed).Select(one => one.Version).Except(load.Doomed));

        // The events, played in order, must give the listing. They also give the size of the bucket after every single write.
        Dictionary<string, Arrival> versions = [];
        (long bytes, long peak) = (0, 0);
        foreach (Arrival one in events.OrderBy(one => one.Sequencer, StringComparer.Ordinal))
        {
            Arrival? gone = null;
            Assert.True(one.Name == QuotaLoad.Removed ? versions.Remove(one.Version, out gone) : versions.TryAdd(one.Version, one), $"{one} has no write");
            bytes += one.Size - (gone?.Size ?? 0);
            peak = Math.Max(peak, bytes);
        }

        Assert.Equal(listed.Select(one => (one.VersionId, one.Key, one.Size ?? 0)).Order(), versions.Values.Select(one => (one.Version, one.Key, one.Size)).Order());
        Assert.InRange(peak, 1, QuotaBytes);
        return $"{events.Length} events for {load.Acknowledged.Count} acknowledged writes, {arrived.Length - events.Length} repeats, 0 missing, 0 invented, 0 out of order; "
            + $"the bucket had at most {peak} of {QuotaBytes} bytes";
    }
}
