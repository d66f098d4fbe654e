using Amazon.S3;
using Predastore.Actors.Nodes;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>A cluster whose nodes each have a replica and one disk.</summary>
internal sealed class ClusterLayout(S3Cluster cluster) : StoreLayout
{
    private int _gate;

    public override IReadOnlyList<string> Directories { get; } = [.. cluster.Nodes.Select(cluster.Files.NodeFolder)];

    public override IReadOnlyList<S3dProcess> Processes => [.. cluster.Nodes.Select(cluster.Process)];

    protected override StatusTarget Target => StatusTarget.Resolve(
        ClusterFile.Load(cluster.Files.ConfigFile), $"{cluster.Endpoint(2)}", cluster.Files.CaFile, _ => null);

    private bool IsRefused => !cluster.IsRunning(1) || cluster.Process(1).Tail.Contains("--new-replica");

    public static ClusterLayout Of(S3Cluster cluster)
    {
        cluster.Logs.ExpectDiskErrors();
        return new ClusterLayout(cluster);
    }

    public override async Task<bool> TryStartAsync()
    {
        _gate = 2;
        foreach (int node in cluster.Nodes)
            cluster.StartNode(node);
        await cluster.WaitReadyAsync(2, 3);
        await WaitForAsync(
            status => IsRefused || (ReplicaRoles.Votes(status.Nodes[0].Replica?.Role) && status.Storages[0].Scrub is not null),
            "node 1 joins or is refused");
        if (IsRefused)
            return false;
        await cluster.WaitReadyAsync(_gate = 1);
        return true;
    }

    /// <summary>Does what node 1 has asked for. A replica that may have forgotten a vote must not rejoin by itself.</summary>
    public async Task ReplaceReplicaAsync()
    {
        await cluster.KillAsync(1);
        Assert.Contains("replica replace", cluster.Process(1).Tail);
        Directory.Move(cluster.Files.DbFolder(1), cluster.Files.DbFolder(1) + "-damaged");
        cluster.StartNode(1, "--new-replica");
        await WaitForAsync(status => status.Nodes[0].Replica?.Role == ReplicaRoles.Waiting, "the new replica waits");
        await new Administrator(cluster).AdminAsync("replica", "replace", "--node", "1");
        await cluster.WaitReadyAsync(_gate = 1);
    }

    public override AmazonS3Client Client() => cluster.Client(_gate, config => config.MaxErrorRetry = 0);

    public override ValueTask DisposeAsync() => cluster.DisposeAsync();
}
