using System.Collections.Concurrent;
using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>A server with the default rewind window and metadata copies fills its only disk. The client never retries.</summary>
public sealed class RefillSpecs(ITestOutputHelper output)
{
    private const string Bucket = "full";
    private const int Clients = 16, Rounds = 3;

    private readonly ConcurrentDictionary<int, int> _sizes = [];
    private int _lastKey;

    [SkippableFact]
    public Task Deleting_inline_objects_should_free_a_full_disk() => RefillAsync(4000, diskBytes: 64 << 20, rounds: 1);

    [SkippableTheory]
    [InlineData(1 << 10)]
    [InlineData(12 << 10)]
    [InlineData(1 << 20)]
    [Trait("Tier", "Long")]
    public Task Deleting_half_should_make_room_again_and_again(int size)
    {
        return RefillAsync(size, diskBytes: 64 << 20, Rounds);
    }

    [SkippableFact]
    public async Task Upload_should_be_refused_for_the_configured_reserve_and_for_inodes()
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer { Variables = { ["S3D_DISK_RESERVE"] = "40MiB" } };
        SmallDisk disk = server.Mount("d", DiskCluster.DiskBytes, inodes: 500);
        await server.StartAsync(server["d"]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync(Bucket);

        disk.FillUp(leftBytes: 30 << 20);
        Assert.Matches(@"disk 1 has .* and 4\d(\.\d)? MiB is reserved", await FillAsync(s3, 1 << 20));
        Assert.Null(await PutAsync(s3, 100));

        disk.Free();
        DirectoryInfo others = Directory.CreateDirectory(server["d/.others"]);
        Assert.Throws<IOException>(
            () => Enumerable.Range(0, 500).ToList().ForEach(file => File.WriteAllBytes($"{others.FullName}/{file}", [])));
        await server.WaitForAsync("status", "inodes");
        Assert.Contains("run out of inodes", await PutAsync(s3, 1 << 20));
        await ReadAsync(s3, _sizes.Keys);

        others.Delete(recursive: true);
        await Wait.UntilAsync(async () => await PutAsync(s3, 1 << 20) is null, OneServer.Limit, "an upload");
    }

    private async Task RefillAsync(int size, long diskBytes, int rounds)
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer();
        server.Mount("d", diskBytes);
        await server.StartAsync(server["d"]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync(Bucket);
        output.WriteLine(await FillAsync(s3, size));
        int first = _sizes.Count;

        // An inline object is also in two metadata copies, and needs room to be deleted and compacted.
        Assert.InRange((long)first * size, size <= 4096 ? diskBytes / 20 : diskBytes / 2, diskBytes);
        for (int round = 1; round <= rounds; round++)
        {
            foreach (int[] keys in _sizes.Keys.Order().Where((_, index) => index % 2 == 0).Chunk(1000))
            {
                await s3.DeleteObjectsAsync(
                    new() { BucketName = Bucket, Objects = [.. keys.Select(key => new KeyVersion { Key = $"{key}" })] });
                Array.ForEach(keys, key => _sizes.TryRemove(key, out _));
            }

            // Space returns in the background, and in steps.
            await Wait.UntilAsync(
                async () =>
                {
                    await ReadAsync(s3, _sizes.Keys.Take(2));
                    if (await PutAsync(s3, size) is null)
                        await FillAsync(s3, size);
                    return _sizes.Count >= first * 0.9;
                },
                2 * OneServer.Limit, $"room for nine tenths of {first} objects in round {round}");
            output.WriteLine($"round {round}: {_sizes.Count} objects of {size} bytes fit, and {first} did at first");
        }

        await ReadAsync(s3, _sizes.Keys);
        Assert.DoesNotContain("No space left", server.Process.Tail);
    }

    private async Task<string> FillAsync(AmazonS3Client s3, int size)
    {
        string[] refusals = await Task.WhenAll(Enumerable.Range(0, size < 1 << 20 ? Clients : 2).Select(async _ =>
        {
            string? refusal = null;
            while (refusal is null)
                refusal = await PutAsync(s3, size);
            return refusal;
        }));
        return refusals[0];
    }

    // Returns the message of a 507, and null for success.
    private async Task<string?> PutAsync(AmazonS3Client s3, int size)
    {
        int key = Interlocked.Increment(ref _lastKey);
        try
        {
            using var body = new MemoryStream(Content.Of(1, key, size));
            await s3.PutObjectAsync(new() { BucketName = Bucket, Key = $"{key}", InputStream = body, UseChunkEncoding = false });
            _sizes[key] = size;
            return null;
        }
        catch (AmazonS3Exception refusal) when (refusal.StatusCode == HttpStatusCode.InsufficientStorage)
        {
            return refusal.Message;
        }
    }

    private Task ReadAsync(AmazonS3Client s3, IEnumerable<int> keys) => Parallel.ForEachAsync(
        keys, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (key, cancel) =>
        {
            using GetObjectResponse read = await s3.GetObjectAsync(Bucket, $"{key}", cancel);
            Assert.Equal(Content.Name(Content.Of(1, key, _sizes[key])), await Content.NameAsync(read.ResponseStream, cancel));
        });
}
