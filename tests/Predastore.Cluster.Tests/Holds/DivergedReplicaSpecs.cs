using System.Text.RegularExpressions;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Sites;
using Predastore.Http.Admin;
using Predastore.Shards.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Holds;

/// <summary>One of three replicas has a row that differs, with valid checksums.</summary>
public sealed class DivergedReplicaSpecs(ITestOutputHelper output)
{
    private const string Unparsable = "While parsing a protocol message";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    [Fact]
    public async Task Diverged_replica_should_be_named_and_pause_deletions_until_it_is_replaced()
    {
        ClusterShape shape = ClusterShape.Three with { HasMetrics = true };
        await ServerHosts.RunAsync(shape, output, async cluster =>
        {
            Administrator admin = cluster.Admin;
            using var s3 = new LeanClient(cluster);
            await cluster.Admin.SetRewindAsync(0);
            await cluster.Client().PutBucketAsync("data");
            Assert.True((await s3.PutAsync("data", "deleted", "text", 300_000)).IsOk);
            await cluster[3].TerminateAsync();
            Plant(cluster.Files.DbFolder(3));
            await cluster.StartAllAsync();

            await admin.AdminAsync("disk", "scrub");
            await Wait.UntilAsync(
                () => cluster.Nodes.Any(node => cluster.HasLogged(node, "differs from the majority")),
                Limit, "the verdict");

            // The node would end the pause within seconds.
            await cluster.KillAsync(3);
            await UntilAsync(cluster, status => status.Raft.DivergedNodes is [3]
                && status.Nodes.Any(node => node.Jobs?.Any(job => job is { Name: "rewind expiry", State: "paused" }) == true)
                && cluster.HasLogged(1, "replica of node 3 differs from the majority"));
            Assert.Contains("replaces its replica", await admin.AdminAsync("recovery", "resume"), StringComparison.Ordinal);
            await UntilMetricAsync(cluster, 1, nodes: 2);
            await cluster.OnceClient().DeleteObjectAsync("data", "deleted");

            // A restart also ends the sessions, whose reads could keep the garbage too.
            await cluster.KillAsync(1, 2);
            cluster.StartNode(1);
            cluster.StartNode(2);
            await cluster.WaitReadyAsync(1, 2);
            await RequireAgreementAsync(cluster, "2 of 3");
            ClusterStatus held = await cluster.StatusAsync();
            Assert.Equal([3u], held.Raft.DivergedNodes);
            Assert.Equal(1, (long)held.Maintenance.GarbageBacklog);

            cluster.StartNode(3);
            await UntilAsync(cluster,
                status => status is { FeatureLevel: not null, Raft.DivergedNodes: null, Maintenance.GarbageBacklog: 0 });
            await cluster.WaitReadyAsync();
            await UntilMetricAsync(cluster, 0, nodes: 3);
        });
    }

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Diverged_leader_should_hand_over_and_be_replaced()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            await cluster[3].TerminateAsync();
            Plant(cluster.Files.DbFolder(3));
            await cluster.KillAsync(2);
            cluster.StartNode(3);
            await cluster.WaitReadyAsync(1, 3);

            // Node 2 lacks what node 3 has written since, so only node 3 can win.
            await cluster.KillAsync(1);
            cluster.StartNode(2);
            await cluster.WaitReadyAsync(2, 3);
            await cluster.StartAllAsync();
            Assert.Equal(3u, (await cluster.StatusAsync()).Raft.Leader);

            await RequireAgreementAsync(cluster);
            Assert.True(File.Exists(Path.Combine(cluster.Files.DbFolder(3), "quarantine/1/identity")));
        });
    }

    [Fact]
    public Task Replica_that_cannot_apply_a_command_should_be_replaced()
        => ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            cluster.Logs.Expect(Unparsable);
            await cluster[3].TerminateAsync();
            Plant(cluster.Files.DbFolder(3), KeySchema.Bucket("later"), [0xFF]);
            await cluster.Client().PutBucketAsync("later");
            cluster.StartNode(3);

            await cluster.UntilAsync(
                () => File.Exists(Path.Combine(cluster.Files.DbFolder(3), "quarantine/1/identity")), "the quarantine");
            Assert.True(cluster.HasLogged(3, "cannot apply the log"), cluster.Tails);
            await cluster.StatusAsync(3, status => status.Raft is { Voters: 3, VotersReachable: 3 }, Limit);
            await RequireAgreementAsync(cluster);
        });

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Command_that_no_replica_can_apply_should_replace_none()
    {
        await ServerHosts.RunAsync(ClusterShape.Three, output, async cluster =>
        {
            cluster.Logs.Expect(Unparsable);
            foreach (int node in cluster.Nodes)
            {
                await cluster[node].TerminateAsync();
                Plant(cluster.Files.DbFolder(node), KeySchema.Bucket("later"), [0xFF]);
                await cluster.StartAllAsync();
            }

            await Assert.ThrowsAnyAsync<Exception>(() => cluster.OnceClient().PutBucketAsync("later"));

            await cluster.UntilAsync(
                () => cluster.Nodes.All(node => cluster.HasLogged(node, "cannot apply the log")), "the fault of each replica");
            await UntilAsync(cluster, status => status.Warns("cannot apply the log"));
            Assert.DoesNotContain(cluster.Nodes, node => Path.Exists(Path.Combine(cluster.Files.DbFolder(node), "quarantine")));
            await cluster.KillAsync(1, 2, 3);
        });
    }

    /// <summary>Starts a scrub, and waits until a new comparison has so many equal hashes.</summary>
    internal static async Task RequireAgreementAsync(ServerHosts cluster, string count = "3 of 3")
    {
        ulong before = (await cluster.StatusAsync()).Raft.CommitIndex;
        string agree = $"{count} replicas agree at log index ";

        // The exit code says whether the disks of a stopped node were left out.
        Assert.Equal(count == "3 of 3" ? 0 : 6, (await cluster.Admin.TryAdminAsync("disk", "scrub")).ExitCode);
        await UntilAsync(cluster, status => status.Nodes.SelectMany(node => node.Jobs ?? []).Any(job
            => job.Progress?.Split(agree) is ["", var text] && ulong.TryParse(text, out ulong index) && index > before));
    }

    private static Task UntilAsync(ServerHosts cluster, Func<ClusterStatus, bool> holds) => cluster.StatusAsync(1, holds, Limit);

    private static Task UntilMetricAsync(ServerHosts cluster, int value, int nodes) => Wait.UntilAsync(
        async () => (await Task.WhenAll(cluster.Nodes.Take(nodes).Select(cluster.MetricsAsync)))
            .All(page => Regex.IsMatch(page, $@"\npredastore_metadata_diverged_replicas(\{{.*\}})? {value}\b")),
        Limit, $"{nodes} nodes show {value} diverged replicas");

    // No command writes this row, so the replay of the log cannot undo it.
    private static void Plant(string replica)
    {
        var row = new VersionRow { BucketId = 99, Key = "stray", Position = new Position { Index = 1 } };
        Plant(replica, KeySchema.VersionAt(99, row.Key, row.Position), row.ToByteArray());
    }

    private static void Plant(string replica, byte[] key, byte[] value) => Plant(replica, _ => key, value);

    internal static void Plant(string replica, Func<MetadataStore, byte[]> keyOf, byte[] value)
    {
        string state = Assert.Single(Directory.GetDirectories(ReplicaFolder.StateOf(replica)));
        using IOrderedKv database = new RocksKvFactory().Open(state, new OrderedKvOptions(WriteAheadLog: false));

        // A node may stop before its first flush. Its state is then empty, and needs the schema version that a store writes.
        using var store = new MetadataStore(database);
        database.Write(new KvBatch().Put(keyOf(store), value), sync: false);
        database.Flush();
    }
}
