using System.Net.NetworkInformation;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests;

/// <summary>The shared settings that change how objects are stored and fetched reach the nodes.</summary>
public sealed class DataPathSpecs(ITestOutputHelper output)
    : ClusterSpecs(output, ClusterShape.Three with { PlainReadsPort = PlainPort, S3Settings = Limits })
{
    private const int PlainPort = 6669;
    private const string Bucket = "data-path", Limits = "copies_up_to_kib = 16\ninline_up_to_kib = 1";

    [Fact]
    public Task Nodes_should_store_copies_up_to_their_limit_and_fetch_over_their_plain_port() => Cluster.RunAsync(async () =>
    {
        await Cluster.Client(1).PutBucketAsync(Bucket);
        foreach (int node in Cluster.Nodes)
            await Cluster.WaitStoppableAsync(node, System.Net.HttpStatusCode.OK);
        byte[][] objects = await Task.WhenAll(new[] { 1024, 1025, 16 << 10, (16 << 10) + 1, 3 << 20 }.Select(PutAsync));

        await ReadAllAsync(objects, Cluster.Nodes);

        int[] dataShards = [.. Cluster.Nodes.SelectMany(node => LiveExtents.Of(Cluster.Files.StorageFolder(node)))
            .Select(extent => (int)extent.Header.Shard.K).Order()];
        Assert.Equal([1, 1, 1, 1, 2, 2, 2, 2, 2, 2], dataShards);
        Assert.Contains(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpConnections(), connection =>
            connection is { State: TcpState.Established, RemoteEndPoint.Port: PlainPort }
            && Cluster.Nodes.Any(node => Cluster.Address(node) == connection.RemoteEndPoint.Address.MapToIPv4().ToString()));

        await Cluster.KillAsync(3);
        await ReadAllAsync(objects, [1, 2]);
    });

    private async Task<byte[]> PutAsync(int size)
    {
        byte[] content = Noise.Next(size);
        await Cluster.Client(1).PutObjectAsync(
            new PutObjectRequest { BucketName = Bucket, Key = $"{size}", InputStream = new MemoryStream(content) });
        return content;
    }

    private async Task ReadAllAsync(byte[][] objects, IEnumerable<int> nodes)
    {
        foreach ((int node, byte[] content) in nodes.SelectMany(node => objects.Select(content => (node, content))))
        {
            byte[] got = await Cluster.Client(node).BytesAsync(Bucket, $"{content.Length}");
            Assert.True(content.AsSpan().SequenceEqual(got), $"{content.Length} bytes through node {node}");
        }
    }
}
