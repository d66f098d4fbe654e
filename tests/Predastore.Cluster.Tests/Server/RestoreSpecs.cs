using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Restores of a server whose disks have partly survived.</summary>
public sealed class RestoreSpecs : IDisposable
{
    private const string Replace = "--replace-metadata";

    private readonly OneServer _server = new() { Variables = { ["S3D_BUCKETS"] = ObjectSet.Bucket } };
    private readonly ObjectSet _objects = new(10, 300_000, isMixed: true);

    private string[] Words => [_server["d{1...3}"]];

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task Restore_should_refill_lost_and_damaged_shards_and_be_repeatable()
    {
        await FillAsync();
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --out {_server["monday"]}");
        Assert.Contains("already exists", await _server.TypeAsync($"admin backup --out {_server["monday"]}", 2));
        await _server.TypeAsync($"admin backup --repository {_server["repository"]}");
        using (AmazonS3Client s3 = _server.Client())
            await _objects.PutAsync(s3, 15);
        await HealedAsync();
        await _server.TypeAsync($"admin backup --out {_server["friday"]} --metadata-only");
        Assert.Contains("is in use", await RestoreAsync("monday", 3, Replace));
        await _server.Process.KillAsync();

        // A restore of the wrong backup costs neither the newer metadata nor the newer shards.
        Assert.Contains("overwrites nothing", await RestoreAsync("monday", 2));
        string[] journal = Contents(_server["d1/_predastore/node-1/db/journal"]);
        Assert.Contains(" verified, 0 written", await RestoreAsync("monday", 0, Replace));
        string aside = Assert.Single(Directory.GetDirectories(_server["d1/_predastore/node-1/db"], "set-aside-*"));
        Assert.DoesNotContain("missing", await RestoreAsync("friday", 0, Replace));
        await ReadAllAsync(15);
        Assert.Equal(journal, Contents(Path.Combine(aside, "journal")));

        Directory.Delete(_server["d1"], recursive: true);
        Directory.Delete(_server["d2"], recursive: true);
        SegmentDamage.Apply(_server["d3"], bytesMin: 500_000);
        Assert.Contains($"Unreadable: bucket {ObjectSet.Bucket}, version null, key {ObjectSet.Key(9)}",
            await RestoreAsync("friday", 1, Replace));
        Array.ForEach(Directory.GetFiles(_server["monday"], "data*"), File.Delete);
        Assert.Contains("run the command again", await RestoreAsync("monday", 3, Replace));
        Assert.Contains("recovery release-shards", await RestoreAsync("repository", 0, Replace));
        Assert.Contains(" verified, 0 written", await RestoreAsync("repository", 0, Replace));

        // The largest object needs the shard that was damaged now.
        SegmentDamage.Apply(_server["d1"]);
        await ReadAllAsync(9);
    }

    [Fact]
    public async Task Restore_of_metadata_from_before_a_change_of_the_scheme_should_list_the_lost_objects()
    {
        await FillAsync();
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --out {_server["before"]} --metadata-only");
        Assert.Contains("metadata-only backups become useless", await _server.TypeAsync("admin code set --data 1 --parity 2"));
        await _server.WaitForAsync("admin code show", "All objects use this scheme");
        await _server.WaitForAsync("admin census --json", "\"garbageBacklog\": 0");
        await _server.Process.KillAsync();
        await File.WriteAllTextAsync(_server["d1/_predastore/master.key"], "damaged");
        Assert.Matches($"(?s)key {ObjectSet.Key(9)}.* verified", await RestoreAsync("before", 1, Replace));
        Assert.Contains("NOT checked", await RestoreAsync("before", 1, Replace, "--skip-verify"));

        string[] alone = ["restore", "metadata", "--from", _server["before"], "--node", "1", "--accept-loss", Replace, "--out"];
        Assert.Matches("NOT checked.*admin disk scrub", await _server.RunAsync([.. alone, _server["db"]]));
        Assert.Contains("nor a metadata directory", await _server.RunAsync([.. alone, _server["d1"]], 2));
    }

    private static string[] Contents(string folder)
        => [.. new DirectoryInfo(folder).GetFiles().Select(file => $"{file.Name} {file.Length}").Order()];

    private Task<string> RestoreAsync(string backup, int exit, params string[] more)
        => _server.RunAsync(["restore", "server", .. Words, "--from", _server[backup], "--accept-loss", .. more], exit);

    private Task HealedAsync() => _server.WaitForAsync("admin census --json", "\"healBacklog\": 0");

    private async Task FillAsync()
    {
        await _server.StartAsync(Words);
        using AmazonS3Client s3 = _server.Client();
        await _objects.PutAllAsync([s3]);
        await HealedAsync();
    }

    private async Task ReadAllAsync(int andNumber)
    {
        await _server.StartAsync(Words);
        using AmazonS3Client s3 = _server.Client();
        await _objects.ReadAllAsync([s3]);
        await _objects.ReadAsync(s3, andNumber);
        await _server.Process.KillAsync();
    }
}
