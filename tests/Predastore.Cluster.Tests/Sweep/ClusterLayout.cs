using Amazon.S3;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>A cluster whose nodes each have a replica and one disk.</summary>
internal sealed class ClusterLayout(S3Cluster cluster) : StoreLayout
{
    public override IReadOnlyList<string> Directories { get; } = [.. cluster.Nodes.Select(cluster.Files.NodeFolder)];

    public override IReadOnlyList<S3dProcess> Processes => [.. cluster.Nodes.Select(cluster.Process)];

    protected override StatusTarget Target => StatusTarget.Resolve(
        ClusterFile.Load(cluster.Files.ConfigFile), $"{cluster.Endpoint(2)}", cluster.Files.CaFile, _ => null);

    public static ClusterLayout Of(S3Cluster cluster)
    {
        cluster.Logs.ExpectDiskErrors();
        return new ClusterLayout(cluster);
    }

    public override async Task<bool> TryStartAsync()
    {
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node);
        await cluster.WaitReadyAsync(2, 3);

        // A replica that has forgotten entries looks like a voter until the leader reaches it, but it never catches up.
        ulong committed = (await WaitForAsync(status => status.Raft.Leader is not null, "a leader")).Raft.CommitIndex;
        await WaitForAsync(
            status => !cluster.IsRunning(1) || (status.Nodes[0].Replica is { } replica && ReplicaRoles.Votes(replica.Role)
                && replica.AppliedIndex >= committed && status.Storages[0].Scrub is not null),
            "node 1 votes or ends");
        if (!cluster.IsRunning(1))
            return false;
        await cluster.WaitReadyAsync(1);
        return true;
    }

    public override AmazonS3Client Client() => cluster.Client(1, config => config.MaxErrorRetry = 0);

    public override ValueTask DisposeAsync() => cluster.DisposeAsync();
}
