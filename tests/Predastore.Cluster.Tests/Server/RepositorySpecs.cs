using System.Security.Cryptography;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Cluster.Tests.Events;
using Predastore.Cluster.Tests.Harness;
using Predastore.Cluster.Tests.Migration;

namespace Predastore.Cluster.Tests.Server;

/// <summary>A store that backs itself up, gives single objects back, and is restored whole.</summary>
public sealed class RepositorySpecs : OneServerSpecs
{
    private static readonly string CustomerKey = Convert.ToBase64String(new byte[32]);

    [Fact]
    public async Task Repository_should_bring_back_objects_and_then_the_store_with_its_events_paused()
    {
        await using Receiver hook = await Receiver.StartAsync("webhook");
        _server.Hosts.PutOnOtherDrive("repository");
        await File.WriteAllTextAsync(_server["more.toml"],
            "[s3]\ncustomer_keys_over_http = true\n[backup]\nrepository = 'repository'\nevery = '31d'\nkeep_last = 9\n");
        _server.Variables["S3D_BUCKETS"] = "kept,plain,other";
        await _server.StartAsync(_server["d{1...3}"], "--config", _server["more.toml"]);
        await _server.Hosts.ConfirmKeyAsync();
        using AmazonS3Client s3 = _server.Client();
        await FillAsync(s3, hook);
        string[] before = await PictureAsync(s3, "kept");
        await _server.WaitForAsync("admin backup status", "The last good backup is from");
        await AskAsync($"admin backup --repository {_server["repository"]}");

        string restore = $"restore object --from {_server["repository"]} --bucket";
        foreach (S3ObjectVersion version in (await s3.ListVersionsAsync("kept")).Versions)
            await s3.DeleteObjectAsync("kept", version.Key, version.VersionId);
        Assert.Contains("restored with their original IDs and times: 7.", await AskAsync($"{restore} kept --prefix a/"));
        Assert.Equal(before, await PictureAsync(s3, "kept"));
        Assert.Contains("already present: 7.", await AskAsync($"{restore} kept --prefix a/ --make-current"));
        Assert.Contains("admin backup/restore", await AskAsync("admin audit"));

        // A removed delete marker stays away. A later write stays current until the operator says otherwise.
        await s3.DeleteObjectAsync("kept", "a/marked", (await s3.ListVersionsAsync("kept", "a/marked")).Versions[0].VersionId);
        Assert.Contains("would hide an object: 1.", await AskAsync($"{restore} kept --key a/marked"));
        foreach ((string bucket, string key) in ((string, string)[])[("kept", "a/parts"), ("plain", "one")])
        {
            string was = await HashAsync(s3, bucket, key);
            await s3.PutObjectAsync(new() { BucketName = bucket, Key = key, ContentBody = "a mistake" });
            Assert.Contains("not current", await AskAsync($"{restore} {bucket} --key {key}", bucket == "plain" ? 1 : 0));
            Assert.NotEqual(was, await HashAsync(s3, bucket, key));
            Assert.Contains("current again", await AskAsync($"{restore} {bucket} --key {key} --make-current"));
            Assert.Equal(was, await HashAsync(s3, bucket, key));
        }

        await AskAsync($"{restore} kept --key a/parts --to other --make-current");
        Assert.Equal(await HashAsync(s3, "kept", "a/parts"), await HashAsync(s3, "other", "a/parts"));
        Assert.Contains("Bucket nowhere does not exist", await AskAsync($"{restore} kept --key a/parts --to nowhere", 6));
        Assert.Contains("has no key 'a/'", await AskAsync($"{restore} kept --key a/", 6));

        await _server.Process.KillAsync();
        string[] words = [_server["new{1...3}"], "--encryption-key-file", _server["d1/_predastore/master.key"]];
        await _server.RunAsync(["restore", "--from", _server["repository"], "--accept-loss", "--server", .. words]);
        await _server.StartAsync([.. words, "--config", _server["more.toml"]]);
        using AmazonS3Client restored = _server.Client();
        Assert.Equal(before, await PictureAsync(restored, "kept"));
        await restored.PutObjectAsync(new() { BucketName = "other", Key = "later", ContentBody = "x" });
        Assert.Contains("paused since the restore", await AskAsync("admin backup status", 1));
        Assert.Contains("is paused", await AskAsync("admin backup accept", 6));
        Assert.Contains("The event targets hook have been paused", await AskAsync("status"));
        Assert.DoesNotContain(await hook.ReadAsync(), arrival => arrival.Key == "later");

        await AskAsync("admin events resume");
        await Wait.UntilAsync(async () => (await hook.ReadAsync()).Any(one => one.Key == "later"), OneServer.Limit, "the event");
        Assert.DoesNotContain("paused", await AskAsync("admin backup resume"));
        Assert.Matches("(?s)admin backup/resume.*ResumeEvents|ResumeEvents.*admin backup/resume", await AskAsync("admin audit"));
    }

    [Fact]
    public async Task Restore_of_objects_should_repair_unreadable_versions_from_the_snapshot_that_a_prune_has_spared()
    {
        await using Receiver hook = await Receiver.StartAsync("webhook");
        await File.WriteAllTextAsync(_server["more.toml"], "[s3]\ncustomer_keys_over_http = true\n");
        _server.Variables["S3D_BUCKETS"] = "kept,plain,other";
        await _server.StartAsync(_server["d"], "--config", _server["more.toml"]);
        using AmazonS3Client s3 = _server.Client();
        await FillAsync(s3, hook, lastPartBytes: 9_000);
        await s3.PutBucketAsync(new PutBucketRequest { BucketName = "locked", ObjectLockEnabledForBucket = true });
        string id = (await s3.CopyObjectAsync("plain", "one", "locked", "one")).VersionId;
        await s3.PutObjectLegalHoldAsync(new() { BucketName = "locked", Key = "one", LegalHold = new() { Status = "ON" } });
        string[] before = await AllAsync(), place = ["--repository", _server["repository"]];
        await _server.Hosts.ConfirmKeyAsync();
        await AskAsync($"admin backup --repository {place[1]}");

        // All but the first part, which the repair must skip.
        SegmentDamage.Apply(_server["d"], bytesMax: 2 << 20);
        await AskAsync($"admin backup --repository {place[1]} --copy-all", 1);
        Assert.Contains(
            "Snapshot 1 is kept", await _server.RunAsync(["admin", "backup", "prune", .. place, "--keep-daily", "1"]));
        Assert.Contains("is incomplete", await _server.RunAsync(["admin", "backup", "verify", .. place], 1));
        Assert.Contains("newest complete one is 1", await _server.RunAsync(["admin", "backup", "list", .. place]));
        Assert.Matches("Unreadable: bucket kept, version .*, key a/parts", await _server.RunAsync(
            ["admin", "backup", "verify", .. place, "--encryption-key-file", _server["d/_predastore/master.key"]], 1));

        string restore = $"restore object --from {place[1]} --bucket";
        Assert.Contains("a/twice in bucket kept was not restored", await AskAsync($"{restore} kept --prefix a/", 1));
        Assert.Contains("versions repaired", await AskAsync($"{restore} kept --prefix a/ --at 1"));
        Assert.Contains("versions repaired: 1.", await AskAsync($"{restore} locked --key one --at 1"));
        Assert.Equal(before, await AllAsync());
        await Assert.ThrowsAsync<AmazonS3Exception>(() => s3.DeleteObjectAsync("locked", "one", id));

        // The current version has the same ETag, but is another write.
        string hash = await HashAsync(s3, "plain", "one");
        await AskAsync($"{restore} locked --key one --at 1 --to other --make-current");
        SegmentDamage.Apply(_server["d"]);
        await AskAsync($"{restore} locked --key one --at 1 --to other --make-current");
        Assert.Equal(hash, await HashAsync(s3, "other", "one"));

        async Task<string[]> AllAsync()
            => [.. await PictureAsync(s3, "kept"), .. await PictureAsync(s3, "plain"), .. await PictureAsync(s3, "locked")];
    }

    private static async Task<string> HashAsync(AmazonS3Client s3, string bucket, string key, string? version = null)
    {
        var request = new GetObjectRequest { BucketName = bucket, Key = key, VersionId = version };
        if (key == "a/sealed")
            (request.ServerSideEncryptionCustomerMethod, request.ServerSideEncryptionCustomerProvidedKey) = (
                "AES256", CustomerKey);
        using GetObjectResponse got = await s3.GetObjectAsync(request);
        byte[] hash = await SHA256.HashDataAsync(got.ResponseStream);
        return $"{got.ETag} {got.Headers.ContentType} {got.TagCount} {Convert.ToHexString(hash)}";
    }

    private static async Task<string[]> PictureAsync(AmazonS3Client s3, string bucket)
    {
        List<string> lines = [];
        foreach (S3ObjectVersion one in (await s3.ListVersionsAsync(bucket)).Versions)
        {
            string content = one.IsDeleteMarker == true ? "marker" : await HashAsync(s3, bucket, one.Key, one.VersionId);
            lines.Add($"{one.Key} {one.VersionId} {one.LastModified:O} {one.IsLatest} {content}");
        }

        return [.. lines];
    }

    private static MemoryStream Noise(int bytes) => new(Testing.Noise.Next(bytes));

    private async Task FillAsync(AmazonS3Client s3, Receiver hook, int lastPartBytes = 100)
    {
        await s3.VersioningAsync("kept", VersionStatus.Enabled);
        foreach ((string key, int bytes) in ((string, int)[])[("a/twice", 0), ("a/twice", 1_300_000), ("a/marked", 10)])
        {
            await s3.PutObjectAsync(new()
            {
                BucketName = "kept",
                Key = key,
                InputStream = Noise(bytes),
                ContentType = "text/x",
                TagSet = [new() { Key = "k", Value = "v" }],
            });
        }

        await s3.DeleteObjectAsync("kept", "a/marked");
        await s3.CopyObjectAsync("kept", "a/twice", "kept", "a/copy");
        await s3.PutObjectAsync(new() { BucketName = "plain", Key = "one", InputStream = Noise(20_000) });
        await s3.PutObjectAsync(new()
        {
            BucketName = "kept",
            Key = "a/sealed",
            InputStream = Noise(70_000),
            ServerSideEncryptionCustomerMethod = "AES256",
            ServerSideEncryptionCustomerProvidedKey = CustomerKey,
        });
        string id = (await s3.InitiateMultipartUploadAsync("kept", "a/parts")).UploadId;
        var complete = new CompleteMultipartUploadRequest { BucketName = "kept", Key = "a/parts", UploadId = id };
        foreach ((int number, int bytes) in ((int, int)[])[(1, 5 << 20), (4, lastPartBytes)])
        {
            complete.AddPartETags(await s3.UploadPartAsync(
                new() { BucketName = "kept", Key = "a/parts", UploadId = id, PartNumber = number, InputStream = Noise(bytes) }));
        }

        await s3.CompleteMultipartUploadAsync(complete);
        await File.WriteAllTextAsync(_server["token"], hook.Target.Secret);
        await File.WriteAllTextAsync(_server["signing"], hook.Target.SigningKey);
        await AskAsync($"admin events set --name hook --kind webhook --address {hook.Target.Address} "
            + $"--secret-file {_server["token"]} --signing-key-file {_server["signing"]}");
        await s3.PutBucketNotificationAsync(new()
        {
            BucketName = "other",
            QueueConfigurations = [new() { Queue = "arn:aws:sqs:::hook", Events = [EventType.ObjectCreatedAll] }],
        });
    }

    private Task<string> AskAsync(string line, int exit = 0) => _server.TypeAsync(line, exit);
}
