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
    [Trait("Tier", "Long")]
    public async Task Bad_replica_should_wait_for_the_operator_while_the_cluster_serves()
    {
        string old = OlderPrograms.Require(OlderPrograms.LevelFour);
        await ServerHosts.RunAsync(ClusterShape.ThreeOfFile with { Program = old }, output, async cluster =>
        {
            cluster.Logs.ExpectDiskErrors();
            string db = cluster.Files.DbFolder(Victim);
            await UpgradeProgramsAsync(cluster);
            await cluster.Client().PutBucketAsync(Workload.Bucket);
            using var load = new LedgerLoad(cluster.Files["ledger"], output);
            await ServeAsync("before the damage", 1, 2, Victim);

            await cluster.KillAsync(Victim);
            JournalDamageSpecs.Damage(cluster.Files, Victim, "flipped in the middle");
            cluster.StartNode(Victim);
            await UntilAsync(cluster, status => status.Warnings.Any(line
                => line.Contains("The Raft journal is damaged") && line.Contains($"replica replace --node {Victim}")));
            await ServeAsync("beside the damaged replica", 1, 2, Victim);
            Assert.Equal(2, (await cluster.StatusAsync()).Raft.VotersReachable);
            Assert.False(File.Exists(Path.Combine(db, "quarantine/1/identity")));

            await cluster.KillAsync(Victim);
            Directory.Move(db, cluster.Files["damaged"]);
            await RefusedAsync(cluster, "start the node with --new-replica");
            cluster.StartNode(Victim, "--new-replica");
            await ServeAsync("beside the empty replica", Victim);
            await UntilAsync(cluster, status => status.Nodes[Victim - 1].Replica?.Role == "waiting");
            await load.DuringAsync(async () => Assert.Contains(
                "is now a voter", await cluster.Admin.AdminAsync("replica", "replace", "--node", $"{Victim}")));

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
                    await load.WriteAndCheckAsync(cluster.Client(node), $"{when}, at node {node}");
            }
        });
    }

    private static async Task UpgradeProgramsAsync(ServerHosts cluster)
    {
        await cluster.WaitLevelAsync();
        await cluster.KillAllAsync();
        foreach (int node in cluster.Nodes)
        {
            cluster.UseProgram(node, null);
            cluster.StartNode(node);
        }

        await cluster.WaitReadyAsync();
        await UntilAsync(cluster, status => status.FeatureLevel < Feature.Reconciler);
    }

    private static async Task RefusedAsync(ServerHosts cluster, string reason)
    {
        CommandResult refused = await S3dProcess.RunAsync(cluster.Files.NodeArgs(Victim));
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Matches(reason, refused.OnlyError());
    }

    private static Task UntilAsync(ServerHosts cluster, Func<ClusterStatus, bool> holds)
        => cluster.StatusAsync(1, holds, TimeSpan.FromMinutes(1));
}
