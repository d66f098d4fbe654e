using System.Globalization;
using System.Text.RegularExpressions;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;
using Predastore.Cluster.Tests.Sites;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Replication;

/// <summary>
/// Three real nodes share the data of a migration and of replication. The shards on the network show who has moved it: a node
/// that stores an object sends shards, and a node that reads one gets shards from the others.
/// </summary>
public sealed partial class TransferSpecs(ITestOutputHelper output)
{
    private const int TotalBytes = 15_000_000;

    [Fact]
    public Task All_nodes_should_share_the_data_of_migration_and_replication()
        => TwoSites.RunAsync(ClusterShape.Three with { HasMetrics = true }, ClusterShape.One, output, async sites =>
        {
            (Site here, Site there) = (sites.Here, sites.There);
            await here.Cluster.WaitLevelAsync();
            await Task.WhenAll(
                FillAsync(there, "migrated", 500_000), FillAsync(here, "large", 500_000), FillAsync(here, "small", 250_000),
                FillAsync(here, "foreign", 500_000), sites.ConnectAsync("--bucket *", "--allow", $"{TwoSites.Account}:*"));

            long[] stored = await SentBytesAsync(here, async () =>
            {
                await here.MigrateAsync(there, "migrated");
                await new MigrationAdministrator(here.Cluster).WaitAsync(
                    "the copy", all => all is [{ Listed: true, VersionsLeft: 0 }]);
            });

            await here.AdminAsync($"remote set --name old --allow {TwoSites.Account}:foreign");
            List<long> served = [];
            foreach ((string bucket, string remote) in ((string, string)[])[("large", "dr"), ("small", "dr"), ("foreign", "old")])
            {
                await there.BucketAsync(bucket);
                served.AddRange(await SentBytesAsync(here, async () =>
                {
                    await TwoSites.RuleAsync(here.S3, bucket, remote);
                    await here.DrainAsync();
                }));
                Assert.Equal(await EtagsAsync(here, bucket), await EtagsAsync(there, bucket));
            }

            Assert.Equal(await EtagsAsync(there, "migrated"), await EtagsAsync(here, "migrated"));

            // A third is expected. On a busy machine, healing and repeated transfers add to it.
            Assert.InRange((double)stored.Max() / stored.Sum(), 0, 0.55);

            // A node that read all objects itself would send almost nothing.
            Assert.All(served, bytes => Assert.InRange(bytes, TotalBytes / 15, long.MaxValue));
        });

    // The inline objects lie between the others, so that they get into the same batches.
    private static async Task FillAsync(Site site, string bucket, int size)
    {
        await site.BucketAsync(bucket);
        await SourceObjects.EachAsync(Enumerable.Range(0, TotalBytes / size), async number =>
        {
            using var incompressible = new MemoryStream(Noise.Next(size));
            await site.S3.PutObjectAsync(new() { BucketName = bucket, Key = $"{number}", InputStream = incompressible });
            if (number % 5 == 0)
                await site.S3.WriteAsync(bucket, $"{number} inline", "text");
        });
    }

    private static async Task<IEnumerable<string>> EtagsAsync(Site site, string bucket)
        => (await StoreComparison.ListAsync(site.S3, bucket)).Select(version => $"{version.Key} {version.ETag}");

    private static Task<long[]> PeerBytesAsync(ServerHosts hosts) => Task.WhenAll(hosts.Nodes.Select(async node =>
        (long)double.Parse(PeerBytes().Match(await hosts.MetricsAsync(node)).Groups[1].Value, CultureInfo.InvariantCulture)));

    [GeneratedRegex("""predastore_process_work_total\{[^}]*"peer_bytes"[^}]*\} (\S+)""")]
    private static partial Regex PeerBytes();

    // What each node sends to the others during some work.
    private async Task<long[]> SentBytesAsync(Site site, Func<Task> work)
    {
        long[] before = await PeerBytesAsync(site.Cluster);
        await work();
        long[] sent = [.. (await PeerBytesAsync(site.Cluster)).Zip(before, (after, start) => after - start)];
        output.WriteLine($"bytes sent by each node: {string.Join(", ", sent)}");
        return sent;
    }
}
