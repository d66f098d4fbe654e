using Amazon.S3;
using Predastore.Cluster.Tests.Disks;
using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>A cluster whose nodes each have a replica and one disk.</summary>
internal sealed class ClusterLayout(S3Cluster cluster) : StoreLayout
{
    public override IReadOnlyList<string> Directories { get; } = [.. cluster.Nodes.Select(cluster.Files.NodeFolder)];

    public override IReadOnlyList<S3dProcess> Processes => [.. cluster.Nodes.Select(cluster.Process)];

    protected override StatusTarget Target
        => StatusTarget.Resolve(ClusterFile.Load(cluster.Files.ConfigFile), null, cluster.Files.CaFile, _ => null);

    public override async Task<bool> TryStartAsync()
    {
        try
        {
            await cluster.StartReadyAsync();
            return true;
        }
        catch (InvalidOperationException) when (Processes.Any(process => process.HasExited))
        {
            return false;
        }
    }

    public override AmazonS3Client Client() => cluster.Client(1, config => config.MaxErrorRetry = 0);

    public override ValueTask DisposeAsync() => cluster.DisposeAsync();
}
