using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Predastore.Shards.Disk;
using Predastore.Testing;
using Predastore.Testing.Disk;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Maintenance;

/// <summary>
/// An old image of a node's data, taken while it ran, is put back as a machine is set back: shards of overwritten and deleted objects are
/// never served and go, those written since are rebuilt at once; an old metadata replica is refused.
/// </summary>
[Collection(Alone.Name)]
public sealed class OldImageSpecs(ITestOutputHelper output)
{
    private const string Bucket = "image";
    private const int Node = 3;
    private const int Objects = 24;

    private static readonly TimeSpan CountLimit = TimeSpan.FromSeconds(30);

    private readonly ChaosOptions _options = new();
    private readonly Dictionary<string, string?> _expected = [];

    [SkippableFact]
    [Trait("Tier", "Long")]
    public async Task Old_disk_should_serve_nothing_stale_and_be_healed_and_an_old_replica_be_refused()
    {
        using ChaosCluster chaos = await ChaosCluster.StartAsync(
            ClusterShape.Three with { Hocon = "predastore.count-interval = 1s" }, _options, output);
        ServerHosts cluster = chaos.Nodes;
        ClusterFolder files = cluster.Files;
        await cluster.RunAsync(async () =>
        {
            AmazonS3Client s3 = cluster.Client(1);
            await cluster.Admin.SetRewindAsync(keepSeconds: 0);
            await s3.PutBucketAsync(Bucket);
            for (int i = 0; i < Objects; i++)
                await PutAsync(s3, i);
            await chaos.Nodes.WaitExactAsync(_options.OrphanLimit, IsWhole);

            await cluster[Node].SnapshotAsync(files.NodeFolder(Node), files["image"]);
            (ulong boots, ulong dbBoots) = (Boots(files.StorageFolder(Node)), Boots(files.DbFolder(Node)));
            for (int i = 0; i < Objects; i++)
            {
                if (i % 3 == 0)
                    await PutAsync(s3, i);
                else if (i % 3 == 1)
                    await DeleteAsync(s3, i);
                await PutAsync(s3, Objects + i);
            }

            // The count after the next is written when the next one is recorded. That of a disk grows only after a change.
            await Wait.UntilAsync(
                async () =>
                {
                    await PutAsync(s3, 0);
                    return Boots(files.StorageFolder(Node)) >= boots + 2 && Boots(files.DbFolder(Node)) >= dbBoots + 2;
                },
                CountLimit, "boot counts do not grow");
            await chaos.Nodes.WaitExactAsync(_options.OrphanLimit, IsWhole);
            await cluster.StopAsync(Node);
            PutBack(files, files.StorageFolder(Node));
            await cluster.StartAllAsync();

            await ReadAllAsync(cluster, cluster.Nodes);
            TimeSpan exact = await chaos.Nodes.WaitExactAsync(_options.OrphanLimit, IsWhole);
            // With another node dead the healed shards are needed.
            await cluster.KillAsync(2);
            await ReadAllAsync(cluster, [1, Node]);
            await cluster.StartAllAsync();

            await cluster.StopAsync(Node);
            PutBack(files, files.DbFolder(Node));
            cluster.StartNode(Node);
            await cluster.StatusAsync(
                1, status => File.Exists($"{files.DbFolder(Node)}/quarantine/1/identity") && status.Raft.VotersReachable == 3, _options.OrphanLimit);
            Assert.True(await ChaosCluster.TakesWriteAsync(s3), "the others stopped with the refused node");
            chaos.Say($"old image: {_expected.Count} keys read right over every gate, census exact {exact.TotalSeconds:0} s after the reads; an old replica is refused");
        });
    }

    private static ulong Boots(string folder) => IdentityFile.TryRead(new FileDisk(), folder)!.Boots;

    // Objects are in shards, not inline, and every shard has its place.
    private static bool IsWhole(Predastore.Actors.Maintenance.CensusResult census) => census is { Narrow: 0, HealBacklog: 0, GarbageBacklog: 0 };

    private async Task PutAsync(AmazonS3Client s3, int number)
    {
        byte[] body = Noise.Next(20_000 + (number * 7000));
        await s3.PutObjectAsync(new PutObjectRequest { BucketName = Bucket, Key = $"{number}", InputStream = new MemoryStream(body) });
        _expected[$"{number}"] = Content.Name(body);
    }

    private async Task DeleteAsync(AmazonS3Client s3, int number)
    {
        await s3.DeleteObjectAsync(Bucket, $"{number}");
        _expected[$"{number}"] = null;
    }

    private async Task ReadAllAsync(ServerHosts cluster, IEnumerable<int> gates)
    {
        foreach (int gate in gates)
        {
            AmazonS3Client s3 = cluster.Client(gate);
            foreach ((string key, string? content) in _expected)
                Assert.True(await ReadAsync(s3, key) == content, $"{key}, read from node {gate}, is not what was written last");
        }
    }

    private static async Task<string?> ReadAsync(AmazonS3Client s3, string key)
    {
        try
        {
            using GetObjectResponse response = await s3.GetObjectAsync(Bucket, key);
            return await Content.NameAsync(response.ResponseStream);
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    private static void PutBack(ClusterFolder files, string folder)
    {
        Directory.Delete(folder, recursive: true);
        TemporaryFolder.Copy(folder.Replace(files.NodeFolder(Node), files["image"], StringComparison.Ordinal), folder);
    }
}
