using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.Disks;

/// <summary>A server with default settings on four file systems of their own, and so with the scheme 2+2.</summary>
public sealed class SplitKeyDriveSpecs : OneServerSpecs
{
    private const long DiskBytes = 300 << 20;

    private static readonly int[] Disks = [1, 2, 3, 4];
    private static readonly byte[] Body = Noise.Bytes(400_000);

    private string All => _server["d{1...4}"];

    [SkippableFact]
    public async Task Store_should_start_and_recover_without_any_two_drives_and_open_from_no_single_one()
    {
        await FillAsync();
        foreach (int disk in Disks)
            await CopyAsync($"d{disk}", $"saved{disk}");

        foreach (int[] kept in from first in Disks from second in Disks[first..] select new[] { first, second })
        {
            string[] newDisks = [.. Disks.Except(kept).SelectMany(disk => new[] { "--new-disk", $"{disk}" })];
            await KeepOnlyAsync(kept);
            await ReadAsync(newDisks);
            await KeepOnlyAsync(kept);
            await _server.RunAsync(["recover", All, "--yes"]);
            await ReadAsync(newDisks);
        }

        foreach (int disk in Disks)
        {
            await KeepOnlyAsync([disk]);
            await _server.RunAsync(["recover", All, "--yes"], exit: null);
            Assert.Matches("master key|none has the metadata", await _server.RunAsync(["server", All], exit: 3));
        }
    }

    [SkippableFact]
    public async Task Commands_should_find_the_keys_from_one_directory()
    {
        _server.Variables.Remove("MINIO_ROOT_USER");
        _server.Variables.Remove("MINIO_ROOT_PASSWORD");
        _server.Variables["S3D_ENDPOINT_FILE"] = _server["endpoint"];
        Mount();
        await _server.StartAsync(All);

        string secret = (await _server.RunAsync(["root-secret", _server["d3"]])).Trim();
        await _server.RunAsync(["admin", "master-key", "export", "--out", _server["saved.key"], "--data-dir", _server["d2"]]);
        await _server.RunAsync(["admin", "master-key", "rotate", "--save-to", _server["new.key"], "--data-dir", _server["d4"]]);
        await _server.Process.TerminateAsync();
        await _server.StartAsync(All);

        Assert.Matches("^[0-9a-f]{40}$", secret);
        byte[][] secrets = [.. File.ReadAllBytes(_server["new.key"]).Chunk(32), System.Text.Encoding.UTF8.GetBytes(secret)];
        Assert.All(
            Disks.SelectMany(disk => Directory.GetFiles(_server[$"d{disk}/_predastore"])),
            file => Assert.DoesNotContain(secrets, one => File.ReadAllBytes(file).AsSpan().IndexOf(one) >= 0));
    }

    [SkippableFact]
    public async Task Recovery_into_new_directories_should_write_no_plain_key()
    {
        await FillAsync();
        await _server.StartAsync(All);
        await _server.TypeAsync($"admin master-key export --out {_server["saved.key"]} --data-dir {_server["d1"]}");
        await _server.TypeAsync($"admin master-key confirm-saved --file {_server["saved.key"]}");
        await _server.TypeAsync($"admin backup --repository {_server["repository"]}");
        await _server.Process.TerminateAsync();
        await KeepOnlyAsync([]);

        string[] key = ["--encryption-key-file", _server["saved.key"], "--install-key"];
        await _server.RunAsync(["recover", All, "--from", _server["repository"], .. key, "--yes"]);

        Assert.All(Disks, disk => Assert.False(File.Exists(_server[$"d{disk}/_predastore/master.key"])));
        await ReadAsync([]);
    }

    [SkippableFact]
    public async Task Bare_mount_points_should_not_become_a_new_store()
    {
        _server.Variables["XDG_STATE_HOME"] = _server["state"];
        Array.ForEach(await FillAsync(), disk => disk.Dispose());
        Array.ForEach(Disks, disk => Directory.CreateDirectory(_server[$"d{disk}"]));

        Assert.Contains("no longer mounted", await _server.RunAsync(["server", All], exit: 3));

        Assert.Empty(Disks.SelectMany(disk => Directory.GetFileSystemEntries(_server[$"d{disk}"])));
    }

    private SmallDisk[] Mount()
    {
        DiskCluster.RequireMounts();
        return Array.ConvertAll(Disks, disk => _server.Mount($"d{disk}", DiskBytes));
    }

    private async Task<SmallDisk[]> FillAsync()
    {
        SmallDisk[] disks = Mount();
        await _server.StartAsync(All);
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("data");
        await s3.PutObjectAsync(new() { BucketName = "data", Key = "key", InputStream = new MemoryStream(Body) });
        await _server.WaitForAsync("status", "3 of 3 copies on its disks");
        await Wait.UntilAsync(
            () => Disks.Count(disk => Directory.Exists(_server[$"d{disk}/_predastore/disk/metadata-copy"])) == 3,
            OneServer.Limit, "the metadata has its copies");
        await _server.Process.TerminateAsync();
        return disks;
    }

    private async Task KeepOnlyAsync(int[] kept)
    {
        foreach (int disk in Disks)
        {
            if (Directory.Exists(_server[$"d{disk}/_predastore"]))
                Directory.Delete(_server[$"d{disk}/_predastore"], recursive: true);
            if (kept.Contains(disk))
                await CopyAsync($"saved{disk}", $"d{disk}");
        }
    }

    private async Task CopyAsync(string from, string to)
    {
        using var copy = System.Diagnostics.Process.Start("cp", ["-aT", _server[from], _server[to]]);
        await copy.WaitForExitAsync().WaitAsync(OneServer.Limit);
        Assert.Equal(0, copy.ExitCode);
    }

    private async Task ReadAsync(string[] flags)
    {
        await _server.StartAsync([All, .. flags]);
        using AmazonS3Client s3 = _server.Client();
        using GetObjectResponse read = await s3.GetObjectAsync("data", "key");
        using var bytes = new MemoryStream();
        await read.ResponseStream.CopyToAsync(bytes);
        Assert.Equal(Body, bytes.ToArray());
        await _server.Process.TerminateAsync();
    }
}
