using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Hardware;

/// <summary>A server on real file systems whose figures cannot be taken at face value.</summary>
public sealed class FileSystemSpecs : OneServerSpecs
{
    private readonly byte[] _body = Noise.Bytes(500_000);

    public FileSystemSpecs() => _server.Variables["S3D_BUCKETS"] = "files";

    [SkippableFact]
    public async Task Deleted_objects_should_free_their_space_on_btrfs()
    {
        const int Objects = 120;
        using var drives = new Drives(Directory.CreateDirectory(_server["drives"]).FullName, "btrfs", 1);
        string? why = await drives.MountAsync();
        Skip.If(why is not null, $"It needs root, loop devices and btrfs-progs: {why}");
        _server.Prefix = drives.Enter;
        await _server.StartAsync(drives.PathOf(1));
        await _server.AskAsync("admin", "rewind", "set", "--default", "--keep", "0", "--yes");
        using AmazonS3Client s3 = _server.Client();
        for (int key = 0; key < Objects; key++)
            await PutAsync(s3, $"{key}");
        long before = await drives.FreeBytesAsync(1);

        foreach (int key in Enumerable.Range(0, Objects).Where(key => key % 3 != 0))
            await s3.DeleteObjectAsync("files", $"{key}");

        await Wait.UntilAsync(
            async () => await drives.FreeBytesAsync(1) - before > Objects / 2L * _body.Length, OneServer.Limit, "space is free");
        await _server.Process.TerminateAsync();
    }

    // No size at all, 8 EiB less 1 MiB, and exactly 8 EiB.
    [SkippableFact]
    public async Task File_systems_without_a_real_size_should_take_uploads()
    {
        long blocks = (1L << 62) / Environment.SystemPageSize * 2;
        string[] disks = [.. Enumerable.Range(0, 3).Select(disk => Directory.CreateDirectory(_server[$"d{disk}"]).FullName)];
        string mounts = string.Concat(disks.Zip(
            [0, blocks - 256, blocks], (disk, count) => $"mount -t tmpfs -o nr_blocks={count} tmpfs '{disk}' && "));
        _server.Prefix = ["unshare", "--mount", "sh", "-c", mounts + "exec \"$@\"", "sh"];
        Skip.IfNot(await S3dProcess.CanRunAsync([.. _server.Prefix, "true"]), "this machine lets nobody mount in a namespace");
        await _server.StartAsync(disks);
        using AmazonS3Client s3 = _server.Client();

        await PutAsync(s3, "key");

        Assert.Matches(@"of 3(\.0)? PiB on disk|of 3,?072(\.0)? TiB on disk", await _server.AskAsync("status"));
    }

    private async Task PutAsync(AmazonS3Client s3, string key)
        => await s3.PutObjectAsync(new() { BucketName = "files", Key = key, InputStream = new MemoryStream(_body) });
}
