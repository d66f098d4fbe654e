using Amazon.S3;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Bootstrap;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Cluster.Tests.Administrators;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Holds;
using Predastore.Cluster.Tests.Migration;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Settings;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>
/// Two nodes of this program serve beside one of the last release, and write nothing that it does not know. Level 7 changes
/// migrations, so one runs meanwhile, and ends only after the upgrade.
/// </summary>
internal sealed class MixedCluster : IDisposable
{
    public const int OldNode = 3;

    private const uint OldLevel = 6;
    private const string Bucket = "migrated";

    private readonly OneServer _source = new();

    public async Task CheckAsync(ChaosCluster chaos)
    {
        ServerHosts cluster = chaos.Nodes;

        // The leader runs the jobs of a migration, and only this program could propose something new.
        if (await cluster.LeaderAsync() == OldNode)
        {
            await cluster.StopAsync(OldNode);
            await cluster.StatusAsync(1, status => status.Raft.Leader is 1 or 2);
            await cluster.StartAllAsync();
        }

        await UpgradeSpecs.LoadAsync(chaos, "during a migration beside the last release", () => MigrateAsync(cluster));
        await RequireMigratedAsync(cluster);
        await RequireNewPermissionIgnoredAsync(cluster);
        await cluster.StopAsync(OldNode);
        await RequireOldLevelAsync(cluster.Files.DbFolder(OldNode));
        await cluster.StartAllAsync();
        await DivergedReplicaSpecs.RequireAgreementAsync(cluster);

        Assert.Contains("s3d admin upgrade finish", await RefusedAsync(cluster, "migrate reclaim --remote old --all --yes"));
        Assert.Contains(
            $"node {OldNode} supports feature levels up to {OldLevel}", await RefusedAsync(cluster, "upgrade finish"));
        Assert.Equal(OldLevel, (await cluster.StatusAsync()).FeatureLevel);
    }

    public async Task FinishMigrationAsync(ServerHosts cluster)
    {
        await AdminAsync(cluster, "migrate finish --remote old --wait");
        await RequireMigratedAsync(cluster);
    }

    public void Dispose() => _source.Dispose();

    private static Task<string> AdminAsync(ServerHosts cluster, string line) => cluster.AdminAsync(1, line.Split(' '));

    private static async Task<string> RefusedAsync(ServerHosts cluster, string line)
    {
        Harness.CommandResult result = await cluster.TryAsync(1, ["admin", .. line.Split(' ')]);
        Assert.True(result.ExitCode != 0, $"'{line}' has succeeded: {result.Output}");
        return result.Error;
    }

    // A policy is stored as text at any level. The old node must still enforce the rest of it.
    private static async Task RequireNewPermissionIgnoredAsync(ServerHosts cluster)
    {
        var root = new Person(ClusterFolder.AccessKeyId, ClusterFolder.SecretAccessKey);
        string document = AdminMatrix.Allow("admin:DeleteMigrationSource admin:ServerInfo");
        await root.RunAsync(cluster.Http(1), "SetPolicy", "PolicyName=new", $"PolicyDocument={document}");
        Person user = await root.RunAsync(cluster.Http(1), "AddUser", "UserName=ann", "Policies.member.1=new");
        Assert.Equal(200, (await user.SendAsync(cluster.Http(OldNode), "GET", "/_/status")).Status);
        Assert.Equal(403, (await user.SendAsync(cluster.Http(OldNode), "POST", "/_/admin/storage/list", "{}")).Status);
    }

    // This program applies the log that the old one has stored. The comparison of the replicas shows that the rows are equal.
    private static async Task RequireOldLevelAsync(string replica)
    {
        using var journal = new JournalStore(new RocksKvFactory(), ReplicaFolder.JournalOf(replica));
        List<JournalRecord> events = await journal.ReadAsync(reader => reader.Events("raft"));
        RaftLog log = RaftState.Replay(events.Select(saved => JournalEvent.Parser.ParseFrom(saved.Payload))).Log;
        Assert.Equal(0UL, log.BaseIndex);
        MetadataEntry[] entries = [.. log.Slice(1, log.LastIndex, long.MaxValue).Select(entry
            => new MetadataEntry(entry.Index, entry.Term, entry.Kind is EntryKind.EntryCommand ? entry.Data.Memory : default))];
        Command[] commands =
            [.. entries.Where(entry => !entry.Data.IsEmpty).Select(one => Command.Parser.ParseFrom(one.Data.Span))];
        Assert.Contains(commands, command => command.PutVersion?.Fill is { HasBytes: true });
        Assert.DoesNotContain(
            commands, one => Math.Max(one.FeatureLevel, CommandLevel.Of(one, BucketSettings.Levels)) > OldLevel);

        using var rows = new MetadataStore(new MemoryKvFactory().Open("/state", new OrderedKvOptions(WriteAheadLog: false)));
        rows.Apply(entries);
        MigrationRow migration = Assert.Single(rows.Answer(new Query { ListMoves = new() }).Moves.Moves);
        Assert.Equal((null, null), (migration.Sizes, migration.Reclaim));
    }

    private async Task MigrateAsync(ServerHosts cluster)
    {
        await _source.StartAsync(_source["data"]);
        using AmazonS3Client old = _source.Client();
        await SourceObjects.HistoryAsync(old, Bucket, versions: 30);
        await old.WriteAsync(Bucket, "large", new string('x', 3 << 20));
        await File.WriteAllTextAsync(_source["secret"], OneServer.Password);
        string key = $"--key-id {OneServer.User} --secret-file {_source["secret"]}";
        await AdminAsync(cluster, $"remote set --name old --address {_source.Url} --plain-http {key}");
        await AdminAsync(cluster, "migrate start --remote old --no-users");
        await AdminAsync(cluster, "migrate cutover --remote old --force");
        await Wait.UntilAsync(
            async () => (await cluster.Admin.CallAsync(MigrationActions.Status, new MigrationChoice())).Buckets
                is [{ Listed: true, Verifying: false, VersionsLeft: 0, Unchecked: 0 }],
            ServerHosts.Limit, "the bucket is copied and verified");
    }

    private async Task RequireMigratedAsync(ServerHosts cluster)
    {
        using AmazonS3Client old = _source.Client();
        List<string> expected = await StoreComparison.DescribeAsync(old, Bucket);
        foreach (int node in cluster.Nodes)
            StoreComparison.RequireSame(expected, await StoreComparison.DescribeAsync(cluster.Client(node), Bucket));
    }
}
