using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Disks;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Rewind;

/// <summary>Two buckets of equal size fill the only disk of a server with default settings. The client never retries.</summary>
public sealed class NearlyFullDiskSpecs(ITestOutputHelper output)
{
    private const int Mebibyte = 1 << 20, ObjectBytes = 2 * Mebibyte, DiskBytes = 400 * Mebibyte;
    private const string Kept = "kept", Wiped = "wiped";
    private const string Undelete = $"admin rewind restore --bucket {Wiped} --deleted --yes";

    [SkippableFact]
    public Task Deleted_bucket_should_come_back_whole_however_full_the_disk_is() => UndeleteAfterAsync(seconds: 11);

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Deleted_bucket_should_come_back_whole_after_a_minute() => UndeleteAfterAsync(seconds: 60);

    [SkippableFact]
    public Task Uploads_after_a_deletion_should_succeed_and_evict_only_part_of_it()
        => WithFilledAsync(95, async (server, s3, objects) =>
        {
            await WipeAsync(s3, objects);
            var clock = Stopwatch.StartNew();
            await PutAsync(s3, Kept, objects, 30 * Mebibyte);
            output.WriteLine($"the first upload took {clock.Elapsed.TotalSeconds:0.0} s");
            await Task.WhenAll(Enumerable.Range(objects + 1, 4).Select(key => PutAsync(s3, Kept, key, 8 * Mebibyte)));

            string said = await server.TypeAsync(Undelete, exit: 6);
            Assert.Contains("evicted", said);

            // The uploads took the room of 31 objects, and as much again may be made ready for the next ones.
            int restored = await ReadAllAsync(s3);
            output.WriteLine($"{restored} of {objects} objects came back");
            Assert.InRange(objects - restored, 25, 68);
        });

    [SkippableFact]
    public Task Upload_that_is_aborted_should_evict_nothing_for_bytes_that_never_came()
        => WithFilledAsync(85, async (server, s3, objects) =>
        {
            await WipeAsync(s3, objects);
            using (var client = new TcpClient())
            {
                var url = new Uri(await s3.GetPreSignedURLAsync(new()
                {
                    BucketName = Kept,
                    Key = "aborted",
                    Verb = HttpVerb.PUT,
                    Protocol = Protocol.HTTP,
                    Expires = DateTime.UtcNow.AddHours(1),
                }));
                using var limit = new CancellationTokenSource(OneServer.Limit);
                await client.ConnectAsync(url.Host, url.Port, limit.Token);
                string head = $"PUT {url.PathAndQuery} HTTP/1.1\r\nHost: {url.Authority}\r\n"
                    + $"Content-Length: {150 * Mebibyte}\r\n\r\n";
                await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head), limit.Token);

                // More than all buffers hold, so the write ends only after the disk has taken the shard.
                await client.GetStream().WriteAsync(Noise.Bytes(24 * Mebibyte), limit.Token);
            }

            await server.TypeAsync(Undelete);
            Assert.Equal(objects, await ReadAllAsync(s3));
        });

    [SkippableFact]
    public Task Size_limit_should_evict_overwrites_before_deletions() => WithFilledAsync(10, async (server, s3, objects) =>
    {
        await WipeAsync(s3, objects);
        for (int put = 0; put < 5; put++)
            await PutAsync(s3, Kept, 0, ObjectBytes);
        Assert.Contains("either", await server.TypeAsync("admin rewind limit", exit: 2));
        Assert.Contains("Size limit", await server.TypeAsync($"admin rewind limit --bytes {(2 * objects) + 1}MiB --yes"));
        await server.WaitForAsync("admin rewind status", $"History of {Kept} was last evicted");
        Assert.Contains("SetRewindLimit", await server.TypeAsync("admin audit --json"));
        await server.TypeAsync(Undelete);
        Assert.Equal(objects, await ReadAllAsync(s3));
        Assert.DoesNotContain("Size limit", await server.TypeAsync("admin rewind limit --off"));
    });

    [SkippableFact]
    public Task Large_upload_should_get_room_on_directories_that_share_a_file_system() => WithFilledAsync(
        80,
        async (server, s3, objects) =>
        {
            await WipeAsync(s3, objects);
            await PutAsync(s3, Kept, objects, 60 * Mebibyte);
            await server.TypeAsync(Undelete, exit: 6);
            Assert.InRange(await ReadAllAsync(s3), 1, objects - 1);
        },
        directories: 4);

    [SkippableFact]
    public Task Upload_should_get_the_room_of_a_compressed_history_and_no_more() => WithFilledAsync(0, async (server, s3, _) =>
    {
        // Each is stored in half a MiB.
        byte[] body = new byte[ObjectBytes];
        Noise.Bytes(ObjectBytes / 4).CopyTo(body, Mebibyte);
        for (int key = 0; key < 60; key++)
            await s3.PutObjectAsync(new() { BucketName = Wiped, Key = $"{key}", InputStream = new MemoryStream(body) });
        await PutAsync(s3, Kept, 0, 40 * Mebibyte);
        long ballastBytes = new DriveInfo(server["d"]).AvailableFreeSpace - (DiskBytes / 20);
        File.OpenHandle(server["d/ballast"], FileMode.CreateNew, FileAccess.Write, preallocationSize: ballastBytes).Dispose();
        await WipeAsync(s3, 60);

        await PutAsync(s3, Kept, 1, 10 * Mebibyte);

        await server.TypeAsync(Undelete, exit: 6);
        int restored = (await s3.ListObjectsV2Async(new() { BucketName = Wiped })).KeyCount ?? 0;
        output.WriteLine($"{restored} of 60 objects came back");
        Assert.InRange(restored, 10, 50);
    });

    private Task UndeleteAfterAsync(int seconds)
        => Task.WhenAll(((int[])[50, 85, 93]).Select(percent => WithFilledAsync(percent, async (server, s3, objects) =>
        {
            await WipeAsync(s3, objects);
            await s3.DeleteBucketAsync(Wiped);

            // The leader looks at a nearly full disk every five seconds.
            TimeSpan watched = TimeSpan.FromSeconds(seconds);
            using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < watched; await second.WaitForNextTickAsync())
                Assert.DoesNotContain("evicted", await server.TypeAsync("admin rewind status"));
            await server.TypeAsync(Undelete);
            Assert.Equal(objects, await ReadAllAsync(s3));
        })));

    private static Task<PutObjectResponse> PutAsync(AmazonS3Client s3, string bucket, int key, int bytes) => s3.PutObjectAsync(
        new() { BucketName = bucket, Key = $"{key}", InputStream = new MemoryStream(Content.Of(1, key, bytes)) });

    private static Task<DeleteObjectsResponse> WipeAsync(AmazonS3Client s3, int objects) => s3.DeleteObjectsAsync(
        new() { BucketName = Wiped, Objects = [.. Enumerable.Range(0, objects).Select(n => new KeyVersion { Key = $"{n}" })] });

    private static async Task<int> ReadAllAsync(AmazonS3Client s3)
    {
        List<S3Object> listed = (await s3.ListObjectsV2Async(new() { BucketName = Wiped })).S3Objects ?? [];
        foreach (S3Object one in listed)
        {
            using GetObjectResponse read = await s3.GetObjectAsync(Wiped, one.Key);
            int key = int.Parse(one.Key, provider: null);
            Assert.Equal(Content.Name(Content.Of(1, key, ObjectBytes)), await Content.NameAsync(read.ResponseStream));
        }

        return listed.Count;
    }

    private async Task WithFilledAsync(int percent, Func<OneServer, AmazonS3Client, int, Task> test, int directories = 1)
    {
        DiskCluster.RequireMounts();
        using var server = new OneServer();
        SmallDisk disk = server.Mount("d", DiskBytes);
        await server.StartAsync([.. Enumerable.Range(1, directories).Select(number => server[$"d/{number}"])]);
        using AmazonS3Client s3 = server.Client();
        await s3.PutBucketAsync(Kept);
        await s3.PutBucketAsync(Wiped);
        int puts = 0;
        for (; PercentFull() < Math.Min(percent, 94); puts++)
            await PutAsync(s3, puts % 2 == 0 ? Wiped : Kept, puts / 2, ObjectBytes);
        if (PercentFull() < percent)
            disk.FillUp(leftBytes: DiskBytes / 100 * (100 - percent));
        output.WriteLine($"{puts} objects fill {PercentFull():0.0} % of the disk");
        await test(server, s3, (puts + 1) / 2);

        double PercentFull() => 100 - (100.0 * new DriveInfo(server["d"]).AvailableFreeSpace / DiskBytes);
    }
}
