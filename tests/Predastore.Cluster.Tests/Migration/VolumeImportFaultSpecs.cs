using System.Net;
using System.Text.Json.Nodes;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Takeover;
using Predastore.Cluster.Tests.Upgrades;
using static Predastore.Cluster.Tests.Takeover.MinioDrives;

namespace Predastore.Cluster.Tests.Migration;

/// <summary><c>s3d server --import-minio</c> with damaged or unsupported volumes, and with an operator's mistakes.</summary>
public sealed class VolumeImportFaultSpecs : VolumeImportBench
{
    private const string Flag = "--import-minio";

    // The damaged object keeps the import from finishing, so each step happens in its middle.
    [SkippableFact]
    public async Task Unfinished_import_should_serve_clients_and_report_what_is_wrong()
    {
        string large = string.Join(' ', Enumerable.Range(0, 400_000)), data = Server["data"];
        string part = await WriteDamagedObjectAsync(large);
        await Server.StartAsync(data, Flag, Volume);
        Assert.Matches("Rewind +deleted and overwritten objects are kept", Server.Hosts.LogOf(1));
        Assert.DoesNotContain("rewind: suspended", await Server.TypeAsync("status", exit: null));
        using (AmazonS3Client s3 = Server.Client())
        {
            await s3.DeleteObjectAsync("files", "deleted");
            await s3.WriteAsync("files", "new", "text");
            using GetObjectResponse range = await s3.GetObjectAsync(
                new GetObjectRequest { BucketName = "files", Key = "large", ByteRange = new(2_000_000, 2_199_999) });
            using var reader = new StreamReader(range.ResponseStream);
            Assert.Equal(large[2_000_000..2_200_000], await reader.ReadToEndAsync());
        }

        await RequireUnavailableAsync();
        await Server.WaitForAsync("admin migrate report", "block 1 does not match its bitrot checksum");
        await Server.Hosts.ConfirmKeyAsync();
        Assert.Contains("incomplete", await Server.TypeAsync($"admin backup --out {Server["backup"]}"));
        Assert.Contains(Flag, await Server.TypeAsync("admin migrate start --remote minio-volume", exit: null));
        Assert.Contains(Flag, await Server.TypeAsync("admin remote set --name minio-volume --deletes", exit: null));
        await Server.Process.KillAsync();

        FlipBit(part, 100);
        await Server.StartAsync(data);
        await RequireUnavailableAsync();
        await Server.TypeAsync("admin migrate finish --remote minio-volume");
        await Server.WaitForAsync("admin migrate status --json", Flag);
        await Server.Process.KillAsync();

        JsonNode format = JsonNode.Parse(await File.ReadAllTextAsync(Path.Join(Volume, ".minio.sys/format.json")))!;
        format["id"] = $"{Guid.NewGuid()}";
        Directory.CreateDirectory(Server["other/.minio.sys"]);
        await File.WriteAllTextAsync(Server["other/.minio.sys/format.json"], format.ToJsonString());
        Assert.Contains("is not the volume", await FailedStartAsync(data, Flag, Server["other"]));

        await WithMinioAsync((_, old) => old.WriteAsync("files", "late", "text"));
        await Server.StartAsync(data, Flag, Volume);
        await WaitForLogAsync("may be incomplete");
        await Server.WaitForAsync("status --json", "has changed during its import");
        Directory.Delete(Volume, recursive: true);
        using AmazonS3Client after = Server.Client();
        Assert.Equal(large, await after.TextAsync("files", "large"));
        Assert.Equal(["large", "late", "new"], (await StoreComparison.ListAsync(after, "files")).Select(one => one.Key));
    }

    [SkippableFact]
    public async Task Import_should_not_merge_permissions_or_overlook_a_bucket()
    {
        await WithMinioAsync((minio, _) => minio.McAsync($"mc mb old/files old/gone; mc admin user add old ann {Secret}"));
        string[] line = [Server["data"], Flag, Volume];
        await Server.StartAsync(line[0]);
        await Server.TypeAsync("admin user add ann --may-read payroll");
        await Server.Process.KillAsync();
        Assert.Contains("both this store and MinIO have a user ann", await FailedStartAsync(line));

        line[0] = Server["new"];
        Directory.Delete(Path.Join(Volume, "gone"));
        FileSystemInfo link = File.CreateSymbolicLink(Path.Join(Volume, "gone"), Server["unmounted"]);
        Assert.Contains("gone is a symbolic link", await FailedStartAsync(line));
        link.Delete();
        await Server.StartAsync(line);
        await Server.WaitForAsync("admin migrate report", "gone");
    }

    [SkippableFact]
    public async Task Import_should_wait_for_a_volume_that_was_removed_before_its_end()
    {
        string part = await WriteDamagedObjectAsync(new string('x', 1 << 20));
        await Server.StartAsync(Server["data"], Flag, Volume);
        Directory.Move(Volume, Server["away"]);
        Directory.CreateDirectory(Volume);
        await Server.TypeAsync("admin migrate finish --remote minio-volume", exit: null);

        await Server.WaitForAsync("admin migrate status", "mount");
        Assert.DoesNotContain("is complete", Server.Process.Tail);

        Directory.Delete(Volume);
        Directory.Move(Server["away"], Volume);
        FlipBit(part, 100);
        await Server.TypeAsync("admin migrate finish --remote minio-volume", exit: null);
        await WaitForLogAsync("is complete");
        using AmazonS3Client s3 = Server.Client();
        Assert.Equal(new string('x', 1 << 20), await s3.TextAsync("files", "large"));
    }

    [SkippableFact]
    public async Task Import_of_the_last_release_should_end_before_the_upgrade_is_finished()
    {
        string old = OlderPrograms.Require(OlderPrograms.Last), large = new('x', 1 << 20);
        string part = await WriteDamagedObjectAsync(large);
        string[] line = [Server["data"], Flag, Volume];
        await StartOldAsync(old, line);
        await Server.WaitForAsync("admin migrate report", "bitrot checksum");
        await Server.Process.KillAsync();

        Server.Variables[TakeoverLab.KmsVariable] = OtherStore.KmsSecret;
        await Server.StartAsync(line);
        Assert.Contains($"uses {TakeoverLab.KmsVariable} only after", Server.Hosts.Printed(1));
        FlipBit(part, 100);
        await Server.TypeAsync("admin migrate finish --remote minio-volume", exit: null);
        await WaitForLogAsync("is complete");
        await Server.Process.KillAsync();

        // The level is still that of the last release, so there is a way back.
        await StartOldAsync(old, line);
        using AmazonS3Client s3 = Server.Client();
        Assert.Equal(large, await s3.TextAsync("files", "large"));
    }

    [SkippableFact]
    public async Task Store_of_the_last_release_should_begin_an_import_only_after_the_upgrade_is_finished()
    {
        string old = OlderPrograms.Require(OlderPrograms.Last);
        await WithMinioAsync((minio, _) => minio.McAsync("mc mb old/files; echo text | mc pipe old/files/key"));
        string[] line = [Server["data"], Flag, Volume];
        await StartOldAsync(old, line[0]);
        await Server.Process.KillAsync();

        Assert.Contains("s3d admin upgrade finish", await FailedStartAsync(line));
        await Server.StartAsync(line[0]);
        await Server.TypeAsync("admin upgrade finish");
        await Server.Process.KillAsync();
        await Server.StartAsync(line);
        await WaitForLogAsync("is complete");
        using AmazonS3Client s3 = Server.Client();
        Assert.Equal("text\n", await s3.TextAsync("files", "key"));
    }

    [SkippableFact]
    public async Task Encrypted_and_compressed_volume_should_be_imported_only_with_its_key()
    {
        using (OtherStore minio = await OtherStore.MinioAsync(Volume))
        {
            using AmazonS3Client old = minio.Client();
            await minio.McAsync("mc mb old/files; mc admin config set old compression enable=on");
            await old.WriteAsync("files", "packed.txt", new string('x', 100_000));
            await old.WriteAsync(
                "files", "secret", "x", put => put.ServerSideEncryptionMethod = ServerSideEncryptionMethod.AES256);
        }

        Assert.Matches("MINIO_KMS_SECRET_KEY.*s3d admin migrate", await FailedStartAsync(Volume, Flag, Volume));
        Assert.Matches("cannot import as it is.*MINIO_KMS_SECRET_KEY", await FailedStartAsync(Volume));
        Server.Variables["MINIO_KMS_KES_ENDPOINT"] = "https://127.0.0.1:7373";
        Assert.Matches("MINIO_KMS_KES_ENDPOINT has no effect.*s3d admin migrate", await FailedStartAsync(Volume));
        Server.Variables.Remove("MINIO_KMS_KES_ENDPOINT");
        Assert.False(Path.Exists(Path.Join(Volume, Store)));

        Server.Variables["MINIO_KMS_SECRET_KEY"] = OtherStore.KmsSecret;
        Assert.Contains($"{Flag} {Volume}", await FailedStartAsync(Volume));
        await Server.StartAsync(Volume, Flag, Volume);
        await WaitForLogAsync("is complete");
        using AmazonS3Client s3 = Server.Client();
        Assert.Equal(
            (new string('x', 100_000), "x"), (await s3.TextAsync("files", "packed.txt"), await s3.TextAsync("files", "secret")));
    }

    [SkippableFact]
    public async Task One_of_several_drives_should_be_refused_before_anything_is_written()
    {
        (await OtherStore.MinioAsync(Server["drive{1...2}"], kms: false)).Dispose();

        Assert.Contains("one of several drives", await FailedStartAsync(Server["drive1"], Flag, Server["drive1"]));
        Assert.False(Path.Exists(Path.Join(Server["drive1"], Store)));
    }

    [SkippableFact]
    public async Task Missing_part_file_should_be_reported_and_keep_the_import_open()
    {
        string part = await WriteDamagedObjectAsync(new string('x', (1 << 20) + 1));
        string[] check = ["server", Volume, Flag, Volume, "--check"];
        await Server.RunAsync(check);
        await File.WriteAllBytesAsync(part, (await File.ReadAllBytesAsync(part))[..^1]);
        Assert.Contains("part.1 is truncated", await Server.RunAsync(check, exit: 3));
        File.Delete(part);
        Assert.Contains("part.1", await Server.RunAsync(check, exit: 3));

        await Server.StartAsync(Volume, Flag, Volume);

        await RequireUnavailableAsync();
        await Server.WaitForAsync("admin migrate report", "part.1");
        await WaitForLogAsync("cannot finish");
    }

    [SkippableFact]
    public async Task Small_objects_whose_metadata_an_old_MinIO_replaced_should_be_imported()
    {
        (string Bucket, int Size)[] objects = [("files", 100), ("files", 20_000), ("files", 300_000), ("versions", 100)];
        using (OtherStore minio = await OtherStore.MinioAsync(Volume, kms: false, name: "minio-2024"))
        {
            using AmazonS3Client old = minio.Client();
            await minio.McAsync("mc mb old/files old/versions; mc version enable old/versions");
            foreach ((string bucket, int size) in objects)
            {
                await old.WriteAsync(bucket, $"{size}", new string('x', size));
                await old.CopyObjectAsync(new CopyObjectRequest
                {
                    SourceBucket = bucket,
                    SourceKey = $"{size}",
                    DestinationBucket = bucket,
                    DestinationKey = $"{size}",
                    SourceVersionId = (await old.GetObjectMetadataAsync(bucket, $"{size}")).VersionId,
                    MetadataDirective = S3MetadataDirective.REPLACE,
                    ContentType = "text/changed",
                });
            }
        }

        Assert.DoesNotContain("inline-data", await File.ReadAllTextAsync(Path.Join(Volume, "files/100/xl.meta")));
        await Server.StartAsync(Server["data"], Flag, Volume);
        using AmazonS3Client s3 = Server.Client();
        foreach ((string bucket, int size) in objects)
            Assert.Equal(new string('x', size), await s3.TextAsync(bucket, $"{size}"));
        await WaitForLogAsync("is complete");
    }

    private async Task<string> WriteDamagedObjectAsync(string large)
    {
        await WithMinioAsync(async (_, old) =>
        {
            await old.PutBucketAsync("files");
            await Task.WhenAll(old.WriteAsync("files", "large", large), old.WriteAsync("files", "deleted", "text"));
        });
        string part = Directory.GetFiles(Path.Join(Volume, "files"), "part.1", SearchOption.AllDirectories).Single();
        FlipBit(part, 100);
        return part;
    }

    private async Task StartOldAsync(string program, params string[] words)
    {
        Server.Hosts.StartLine(1, ["server", .. words, "--address", $"{Server.Host}:9000"], program, prefix: null);
        await Server.Hosts.ReadyAsync(1);
    }

    private async Task RequireUnavailableAsync()
    {
        using AmazonS3Client s3 = Server.Client();
        AmazonS3Exception error = await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.TextAsync("files", "large"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, error.StatusCode);
    }
}
