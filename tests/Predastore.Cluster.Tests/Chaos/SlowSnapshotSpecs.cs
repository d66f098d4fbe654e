using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Links;
using Predastore.Cluster.Tests.Migration;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Chaos;

/// <summary>A snapshot takes far longer than the leader needs to raise its boot count.</summary>
[Collection(Alone.Name)]
public sealed class SlowSnapshotSpecs(ITestOutputHelper output)
{
    private const string Bucket = "markers";
    private const int Away = 3;

    // Delete markers of long keys fill the log fastest. These are more than the 32 MiB after which it is cut.
    private const int Batches = 50, KeysEach = 1_000, KeyChars = 1_000;

    private static readonly TimeSpan Transfer = TimeSpan.FromSeconds(10), Limit = TimeSpan.FromMinutes(2);

    // The relay delays each 32 KiB of a TCP stream by this time. Heartbeats have a connection of their own.
    private static readonly Link Slow = new(DelayMs: 100);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Snapshot_that_takes_ten_seconds_should_be_installed_at_the_first_try()
    {
        const string Hocon = "predastore.count-interval = 300ms, predastore.raft-history.bytes-max = 0";
        await ServerHosts.RunAsync(ClusterShape.Three with { Hocon = Hocon, Relayed = true, Transport = "tls" }, output, async cluster =>
        {
            string state = Path.Combine(cluster.Files.DbFolder(Away), "state");
            await cluster.KillAsync(Away);
            await FillAsync(cluster.Client());
            cluster.StartNode(Away);
            await Wait.UntilAsync(() => Folders().Length > 1, Limit, "the beginning of the transfer");

            // Not sooner: at this count interval, the boot count of a delayed offer would be out of date.
            cluster.Links!.SetAll(Away, outgoing: default, incoming: Slow);
            await Task.Delay(Transfer);
            Assert.False(cluster.HasLogged(Away, "by a received snapshot"), "the transfer was not slow");
            cluster.Links.Heal();
            await Wait.UntilAsync(
                () => Folders() is not ["state-0" or "state-0.deleting", "state-1"],
                Limit, "the end of the transfer");
            Assert.Equal(["state-1"], Folders());
            await cluster.WaitReadyAsync();

            string[] Folders()
                => [.. Directory.GetDirectories(state).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)];
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Replica_that_was_away_should_need_no_snapshot_while_the_history_reaches_back()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            await cluster.KillAsync(Away);
            await FillAsync(cluster.Client());
            await cluster.StartAllAsync();

            string history = Path.Combine(cluster.Files.DbFolder(Away), "history");
            await Wait.UntilAsync(() => Directory.Exists(history), Limit, "a cut of its journal");
            Assert.False(cluster.HasLogged(Away, "by a received snapshot"));
        });
    }

    private static async Task FillAsync(AmazonS3Client s3)
    {
        await s3.PutBucketAsync(Bucket);
        await s3.VersioningAsync(Bucket, VersionStatus.Enabled);
        for (int batch = 0; batch < Batches; batch++)
        {
            IEnumerable<KeyVersion> keys = Enumerable.Range(batch * KeysEach, KeysEach)
                .Select(n => new KeyVersion { Key = $"{n}".PadRight(KeyChars, 'k') });
            await s3.DeleteObjectsAsync(new DeleteObjectsRequest { BucketName = Bucket, Quiet = true, Objects = [.. keys] });
        }
    }
}
