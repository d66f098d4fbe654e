using System.Text.RegularExpressions;
using Amazon.S3;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Maintenance;
using Predastore.Cluster.Tests.Server;
using Predastore.Testing.Disk;

namespace Predastore.Cluster.Tests.Disks;

/// <summary><c>s3d restore --from-disks --server</c>, with the master key in the directories.</summary>
public sealed class ServerFromDisksSpecs : OneServerSpecs
{
    private readonly ObjectSet _objects = new(6, 100_000, isMixed: true);

    private string Data => _server["data"];

    private string Db => Path.Combine(Data, "_predastore/node-1/db");

    private string[] Copies => Directory.GetDirectories(Path.Combine(Data, "_predastore/disk/metadata-copy"));

    [Fact]
    public async Task Restore_should_use_what_is_readable_and_list_what_is_not()
    {
        await StartAsync();
        string scrubbed = Copies[0];
        Flip(Path.Combine(scrubbed, "rows-000001"));
        await _server.TypeAsync("admin storage scrub");
        await Wait.UntilAsync(() => !Directory.Exists(scrubbed), OneServer.Limit, "the copy is replaced");
        await PutAndStopAsync();

        // Both logs are damaged, so only the journal has the objects, also after the first run has set it aside.
        string[] logs = [.. Copies.Select(copy => Path.Combine(copy, "log-000001"))];
        Array.ForEach(logs, Flip);
        Directory.Delete(Path.Combine(Db, "state"), recursive: true);
        await ExpectAsync(0, "(?s)The journal in .* adds.* 6 verified.*");
        await ExpectAsync(0, @"(?s)The journal in \S+set-aside.* 6 verified");
        Directory.Delete(Db, recursive: true);
        await ExpectAsync(1, "Not recovered: the changes in the damaged end");

        // One intact copy is complete after the orderly stop.
        Flip(logs[1]);
        await ExpectAsync(0, @"(?s)recovered up to \S+ \S+ UTC.* 6 verified");
        await _server.RunAsync(["keygen", "--out", _server["other.key"]]);
        await ExpectAsync(3, "needs the master key", "--encryption-key-file", _server["other.key"]);
        SegmentDamage.Apply(Data, bytesMax: 30_000);
        await ExpectAsync(1, "Unreadable: bucket maintenance");
    }

    [Fact]
    public async Task Restore_without_a_copy_should_use_the_replica()
    {
        await StartAsync();
        await PutAndStopAsync();
        Array.ForEach(Copies, copy => Directory.Delete(copy, recursive: true));
        await ExpectAsync(0, "(?s)Restoring from the metadata replica in .* 6 verified");
    }

    [Fact]
    public async Task Server_that_has_gained_a_disk_should_start_after_the_recovery_of_its_metadata_directory()
    {
        string[] grown = [_server["d{1...5}"], "--metadata-dir", _server["ssd"]];
        foreach (int disks in (int[])[4, 5])
        {
            await _server.StartAsync(_server[$"d{{1...{disks}}}"]);
            await Wait.UntilAsync(
                () => File.Exists(_server[$"d{disks}/_predastore/member"]), OneServer.Limit, "the last disk is in use");
            await _server.Process.TerminateAsync();
        }

        await _server.StartAsync(grown);
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync("grown");
        await s3.PutObjectAsync(new() { BucketName = "grown", Key = "key", ContentBody = "text" });
        await _server.Process.TerminateAsync();
        Directory.Delete(_server["ssd/_predastore"], recursive: true);

        await _server.RunAsync(["recover", .. grown, "--yes"]);

        await _server.StartAsync(grown);
        using AmazonS3Client after = _server.Client();
        Assert.Equal("text", await after.TextAsync("grown", "key"));
    }

    [Fact]
    public async Task Recover_should_prefer_the_copy_to_a_replica_that_was_rolled_back()
    {
        await StartAsync();
        await _server.Process.TerminateAsync();
        TemporaryFolder.Copy(Db, _server["older"]);
        await StartAsync();
        await PutAndStopAsync();
        Directory.Delete(Db, recursive: true);
        Directory.Move(_server["older"], Db);

        Assert.Matches(
            "(?s)replica: .*It lacks changes that .*Recommended: [0-9a-f]{16}.* 6 verified",
            await _server.RunAsync(["recover", Data, "--yes"]));
    }

    [Theory]
    [InlineData("node-1/db")]
    [InlineData("disk/metadata")]
    public async Task Recover_should_offer_set_aside_metadata_but_not_take_it_for_a_skipped_replica(string place)
    {
        await SetAsideOlderMetadataAsync(place);

        // The replica is intact, but one of its files cannot be opened.
        File.CreateSymbolicLink(Path.Combine(Db, "unreadable"), _server["missing"]);

        Assert.Contains(
            $"{Db} was skipped and may be newer than set-aside-1", await _server.RunAsync(["recover", Data, "--yes"], exit: 2));
    }

    [SkippableFact]
    public async Task Recover_should_name_a_full_temporary_directory_and_not_take_older_metadata()
    {
        string temporary = _server["small"];
        string[] mounted = await SmallDisk.OfOneProcessAsync(temporary, 256 << 20);
        await SetAsideOlderMetadataAsync("node-1/db");
        using (FileStream large = File.Create(Path.Combine(Db, "large")))
            large.SetLength(257 << 20);
        _server.Variables["TMPDIR"] = temporary;

        CommandResult result = await S3dProcess.RunAsync(["recover", Data, "--yes"], _server.Variables, mounted);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains("replica was skipped and may be newer than set-aside-1", result.Error);
        Assert.Matches($"No space left.*{Regex.Escape(temporary)}", result.Output);
    }

    [Fact]
    public async Task Recover_should_offer_the_mirror_of_a_replica_that_cannot_be_opened()
    {
        string second = _server["second"];
        await _server.StartAsync(Data, second);
        await PutAndStopAsync();
        foreach (string copies in Directory.GetDirectories(_server["."], "metadata-copy", SearchOption.AllDirectories))
            Directory.Delete(copies, recursive: true);
        File.CreateSymbolicLink(Path.Combine(Db, "unreadable"), _server["missing"]);

        string[] recover = ["recover", Data, second, "--yes"];
        Assert.Contains($"{Db} was skipped and may be newer than replica", await _server.RunAsync(recover, exit: 2));
        Assert.Contains("12 shards: 12 verified", await _server.RunAsync([.. recover, "--source", "replica"]));
    }

    [Fact]
    public async Task Mistaken_restore_of_a_backup_should_be_undone()
    {
        await StartAsync();
        await _server.Hosts.ConfirmKeyAsync();
        await _server.TypeAsync($"admin backup --metadata-only --out {_server["monday"]}");
        await PutAndStopAsync();
        string[] original = Copies;
        string friday = Path.GetFileName(original[0]);
        Directory.Delete(Db, recursive: true);
        Assert.Contains(
            "s3d recover", await _server.RunAsync(["server", Data, "--address", $"{_server.Host}:9000"], exit: 3));

        await _server.RunAsync(["restore", "--from", _server["monday"], "--accept-loss", "--server", Data]);
        await StartAsync(copies: 4);
        Assert.Equal(0, await _server.Process.TerminateAsync());
        await ExpectAsync(2, $"--copy {friday}");
        await ExpectAsync(0, " 6 verified", "--copy", friday);

        // If the later history has no copy, the earlier one must not pass for all that there was.
        foreach (string copy in Copies.Except(original))
            Directory.Delete(copy, recursive: true);
        await ExpectAsync(1, "Not recovered: the entries up to");
        await StartAsync(copies: 4);
        using AmazonS3Client s3 = _server.Client();
        await _objects.ReadAllAsync([s3]);
        await _server.TypeAsync("admin recovery resume");
        await _server.TypeAsync("admin recovery release-shards --yes");
        await Wait.UntilAsync(() => Copies.Length == 2, OneServer.Limit, "the other histories are gone");
    }

    [Theory]
    [InlineData("", "either --from LOCATION or --from-disks")]
    [InlineData("--from-disks --from backup", "either --from LOCATION or --from-disks")]
    [InlineData("--from backup --list", "need --from-disks")]
    [InlineData("--from-disks --at 3", "neither --out nor --at")]
    [InlineData("--from-disks --copy unknown", "neither a name from 's3d restore list-copies' nor a directory")]
    [InlineData("--from-disks", "no usable copy", 3)]
    public async Task Restore_should_refuse_and_change_nothing(string flags, string error, int exitCode = 2)
    {
        string[] words = ["restore", .. flags.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--server", Data];
        Assert.Contains(error, await _server.RunAsync(words, exitCode));
        Assert.False(Path.Exists(Data));
    }

    private static void Flip(string path)
    {
        // In the first block of a file.
        const int Offset = 70;
        using FileStream file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        file.Position = Offset;
        int value = file.ReadByte();
        file.Position = Offset;
        file.WriteByte((byte)(value ^ 1));
    }

    private async Task StartAsync(int copies = 2)
    {
        await _server.StartAsync(Data);
        await Wait.UntilAsync(
            () => Directory.GetFiles(Data, "manifest", SearchOption.AllDirectories).Length == copies,
            OneServer.Limit, $"the disk has {copies} copies");
    }

    private async Task SetAsideOlderMetadataAsync(string place)
    {
        await StartAsync();
        await _server.Process.TerminateAsync();
        TemporaryFolder.Copy(Db, _server["older"]);
        TemporaryFolder.Copy(_server["older"], Path.Combine(Data, "_predastore", place, "set-aside-1"));
        Array.ForEach(Copies, copy => Directory.Delete(copy, recursive: true));
    }

    private async Task PutAndStopAsync()
    {
        using AmazonS3Client s3 = _server.Client();
        await s3.PutBucketAsync(ObjectSet.Bucket);
        await _objects.PutAllAsync([s3], atOnce: 1);
        Assert.Equal(0, await _server.Process.TerminateAsync());
    }

    private async Task ExpectAsync(int exitCode, string pattern, params string[] flags) => Assert.Matches(
        pattern, await _server.RunAsync(["restore", "from-disks", "--accept-loss", .. flags, "--server", Data], exitCode));
}
