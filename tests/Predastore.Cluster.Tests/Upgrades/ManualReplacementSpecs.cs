using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Growing;
using Predastore.Cluster.Tests.Harness;
using Predastore.Http.Admin;
using Predastore.Testing.Disk;
using Xunit.Abstractions;
using Feature = Predastore.Actors.Metadata.Feature;

namespace Predastore.Cluster.Tests.Upgrades;

/// <summary>Until <c>upgrade finish</c> brings the reconciler, only the operator replaces a metadata replica.</summary>
[Collection(Alone.Name)]
public sealed class ManualReplacementSpecs(ITestOutputHelper output)
{
    private const int Victim = 3;

    [SkippableFact]
    public async Task Bad_replica_should_wait_for_the_operator_while_the_cluster_serves()
    {
        string old = OlderPrograms.RequireLong(OlderPrograms.LevelFour);
        await using S3Cluster cluster = await S3Cluster.StartAsync(ClusterShape.Three with { Program = old }, output);
        cluster.Logs.ExpectDiskErrors();
        await cluster.RunAsync(async () =>
        {
            string db = cluster.Files.DbFolder(Victim);
            await UpgradeProgramsAsync(cluster);
            await cluster.Client().PutBucketAsync(Workload.Bucket);
            using var load = new LedgerLoad(cluster.Files["ledger"], output);
            await ServeAsync("before the damage", 1, 2, Victim);

            await cluster.KillAsync(Victim);
            JournalDamageSpecs.Damage(cluster.Files, Victim, "flipped in the middle");
            cluster.StartNode(Victim);
            await UntilAsync(cluster, "the advice", status => status.Warnings.Any(line
                => line.Contains("The Raft journal is damaged") && line.Contains($"replica replace --node {Victim}")));
            await ServeAsync("beside the damaged replica", 1, 2, Victim);
            Assert.Equal(2, (await cluster.StatusAsync()).Raft.VotersReachable);
            Assert.False(File.Exists(Path.Combine(db, "quarantine/1/identity")));

            await cluster.KillAsync(Victim);
            Directory.Move(db, cluster.Files["damaged"]);
            await RefusedAsync(cluster, "start the node with --new-replica");
            cluster.StartNode(Victim, "--new-replica");
            await ServeAsync("beside the empty replica", Victim);
            await UntilAsync(cluster, "the new replica waits", status => status.Nodes[Victim - 1].Replica?.Role == "waiting");
            await load.DuringAsync(async () => Assert.Contains(
                "is now a voter", await new Administrator(cluster).AdminAsync("replica", "replace", "--node", $"{Victim}")));

            await cluster.KillAsync(2, Victim);
            TemporaryFolder.Copy(db, cluster.Files["image"]);
            cluster.StartNode(Victim);
            await cluster.WaitReadyAsync(1, Victim);
            await cluster.Client(Victim).PutBucketAsync("with-the-new-vote");
            cluster.StartNode(2);
            await ServeAsync("after the replacement", 2, Victim);

            await cluster.KillAsync(Victim);
            Directory.Delete(db, recursive: true);
            Directory.Move(cluster.Files["image"], db);

            // The first message of the leader shows the rollback, and so does the boot count.
            await RefusedAsync(cluster, "it is an older copy|its folder is a copy or a restored backup");

            async Task ServeAsync(string when, params int[] nodes)
            {
                await cluster.WaitReadyAsync();
                foreach (int node in nodes)
                {
                    load.Use(cluster.Client(node));
                    await load.DuringAsync(() => load.AckedAsync(10));
                    await load.CheckAsync($"{when}, at node {node}");
                }
            }
        });
    }

    private static async Task UpgradeProgramsAsync(S3Cluster cluster)
    {
        await cluster.WaitLevelAsync();
        await cluster.KillAsync([.. cluster.Nodes]);
        foreach (int node in cluster.Nodes)
        {
            cluster.UseProgram(node, null);
            cluster.StartNode(node);
        }

        await cluster.WaitReadyAsync();
        await UntilAsync(cluster, "a feature level without the reconciler", status => status.FeatureLevel < Feature.Reconciler);
    }

    private static async Task RefusedAsync(S3Cluster cluster, string reason)
    {
        CommandResult refused = await S3dProcess.RunAsync(cluster.Files.NodeArgs(Victim, cluster.Shape));
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Matches(reason, refused.OnlyError());
    }

    private static Task UntilAsync(S3Cluster cluster, string what, Func<ClusterStatus, bool> holds) => S3Cluster.WaitUntilAsync(
        async () => await cluster.TryStatusAsync() is { } status && holds(status), TimeSpan.FromMinutes(1), what);
}
