using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>What clients see of a bucket while it is being migrated.</summary>
public sealed class MigrationClientSpecs
{
    [Fact]
    public async Task Bucket_before_the_cutover_should_follow_the_source_and_refuse_writes()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("unchanged", isNull: true, "x");
        await gateway.WalkAsync();
        gateway.PutInSource("k", isNull: true, "first");
        Assert.Equal("first", await gateway.GetAsync("k"));
        gateway.PutInSource("k", isNull: true, "second");
        Assert.Equal("second", await gateway.GetAsync("k"));
        gateway.Old.Of(gateway.Bucket, "k").Clear();
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => gateway.GetAsync("k"))).Code);

        Func<Task>[] writes =
        [
            () => gateway.PutAsync("k", "mine"), () => gateway.S3.DeleteObjectAsync(gateway.Bucket, "k"),
            () => gateway.S3.InitiateMultipartUploadAsync(gateway.Bucket, "k"),
        ];
        foreach (Func<Task> write in writes)
        {
            AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(write);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
            Assert.Contains("s3d admin migrate cutover", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal(
            "InvalidBucketState", (await WireDoor.RefusedAsync(() => gateway.S3.DeleteBucketAsync(gateway.Bucket))).Code);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_should_have_the_current_headers_although_the_disks_are_full(bool isCopied)
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry entry = gateway.PutInSource("k", isNull: true, "text");
        await gateway.WalkAsync();
        if (isCopied)
            await gateway.FillAsync();
        entry.Headers.Attributes.ContentType = "text/new";
        await gateway.CutAsync();
        gateway.Door.Store.IsMetadataFull = true;

        Assert.Equal("text/new", (await gateway.S3.GetObjectMetadataAsync(gateway.Bucket, "k")).Headers.ContentType);
        Assert.Equal("text", await gateway.GetAsync("k"));
    }

    [Fact]
    public async Task Rename_should_wait_for_the_cutover_and_fetch_the_data_of_its_source()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("old", isNull: true, "moved");
        gateway.PutInSource("a", isNull: true, "stays");
        Assert.Equal(503, (await RenameAsync("new")).Status);

        await gateway.CutAsync();
        Assert.Equal((412, 200), ((await RenameAsync("a")).Status, (await RenameAsync("new")).Status));
        await gateway.WalkAsync();
        Assert.Equal(["a", "new"], (await gateway.VersionsAsync()).Select(version => version.Key));
        gateway.IsAway = true;
        Assert.Equal("moved", await gateway.GetAsync("new"));

        Task<RawAnswer> RenameAsync(string key) => (gateway.Door.Call("PUT", $"/{gateway.Bucket}/{key}") with
        {
            Query = ["renameObject"],
            Headers = [("x-amz-rename-source", "old"), ("If-None-Match", "*")],
        }).SendAsync();
    }

    [Fact]
    public async Task Unauthorized_caller_should_be_refused_before_the_source_is_contacted()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("open/k", isNull: true, "for all");
        gateway.PutInSource("k", isNull: true, "private");
        await gateway.CutAsync();
        await gateway.S3.PutBucketPolicyAsync(gateway.Bucket, $$"""
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
              "Resource": "arn:aws:s3:::{{gateway.Bucket}}/open/*"}]}
            """);
        using var nobody = new HttpClient { BaseAddress = new Uri(gateway.S3.Config.ServiceURL) };

        foreach (string path in (string[])["k", "never", "k?tagging", "open/k?tagging"])
            Assert.Equal(HttpStatusCode.Forbidden, (await nobody.GetAsync($"/{gateway.Bucket}/{path}")).StatusCode);
        Assert.Equal(0, gateway.Calls);
        Assert.Equal("for all", await nobody.GetStringAsync($"/{gateway.Bucket}/open/k"));
    }

    [Fact]
    public async Task Cutover_before_any_scan_should_serve_ids_ranges_parts_and_copies()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync(objectLock: true);
        SourceEntry older = gateway.PutInSource("k", isNull: false, "older"),
            parts = gateway.PutInSource("k", isNull: false, "one ", "two ", "three");
        gateway.PutInSource("source", isNull: false, "to be copied");
        await gateway.ChangeAsync(new ChangeMove { Cut = true, BytesPerSecond = 1 });

        Assert.Equal("older", await gateway.GetAsync("k", older.Listed.Id));
        Assert.Equal("two", await gateway.GetAsync("k", range: new ByteRange(4, 6)));
        Assert.Equal(2, (await gateway.RowAsync()).RemoteVersions);
        using GetObjectResponse part = await gateway.S3.GetObjectAsync(
            new GetObjectRequest { BucketName = gateway.Bucket, Key = "k", PartNumber = 5 });
        Assert.Equal(
            ("three", parts.Listed.Id, $"\"{parts.Listed.Etag}\"", 3, "text/old"),
            (await new StreamReader(part.ResponseStream).ReadToEndAsync(), part.VersionId, part.ETag, part.PartsCount,
                part.Headers.ContentType));
        await gateway.S3.CopyObjectAsync(gateway.Bucket, "source", gateway.Bucket, "copy");
        Assert.Equal("NoSuchVersion", (await WireDoor.RefusedAsync(() => gateway.GetAsync("k", "an id of the old store"))).Code);

        gateway.IsAway = true;
        Assert.Equal(("to be copied", "one two three"), (await gateway.GetAsync("copy"), await gateway.GetAsync("k")));
    }

    [Fact]
    public async Task Offline_source_should_cause_503_without_its_error_text_and_let_unconditional_writes_pass()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("k", isNull: true, "old");
        await gateway.CutAsync();
        gateway.IsAway = true;

        Func<Task>[] calls =
        [
            () => gateway.GetAsync("k"), ()
                => gateway.GetAsync("never"), gateway.VersionsAsync, () => gateway.PutAsync("k", "mine", ifNoneMatch: "*"),
            () => gateway.S3.DeleteObjectAsync(gateway.Bucket, "k"),
        ];
        foreach (Func<Task> call in calls)
        {
            AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(call);
            Assert.Equal((HttpStatusCode.ServiceUnavailable, false),
                (refusal.StatusCode, refusal.Message.Contains("10.0", StringComparison.Ordinal)));
        }

        await gateway.PutAsync("k", "mine");
        await gateway.WalkAsync();
        Assert.Equal(
            ("mine", "The listing failed. 10.0.0.1 is away."), (await gateway.GetAsync("k"), (await gateway.RowAsync()).Error));
        gateway.IsAway = false;
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, "k");
        Assert.Equal(
            (MigrationPhase.Done, "", 0),
            await gateway.FinishAsync() is var row ? (row.Move.Phase, row.Error, row.Notes) : default);
        Assert.Empty(await gateway.VersionsAsync());
    }

    [Fact]
    public async Task Listing_with_a_delimiter_should_not_scan_inside_common_prefixes()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        foreach (string folder in (string[])["a", "b", "ü"])
        {
            for (int i = 0; i < 1000; i++)
                gateway.PutInSource($"{folder}/{i}", isNull: true, "x");
        }

        await gateway.CutAsync();
        ListObjectsV2Response page = await gateway.S3.ListObjectsV2Async(
            new ListObjectsV2Request { BucketName = gateway.Bucket, Delimiter = "/" });

        Assert.Equal(["a/", "b/", "ü/"], page.CommonPrefixes);
        Assert.InRange((await gateway.RowAsync()).Versions, 3, 600);
        Assert.Equal(3000, (await gateway.VersionsAsync()).Count);
        int calls = gateway.Calls;
        Assert.Equal((3000, calls), ((await gateway.VersionsAsync()).Count, gateway.Calls));
    }

    [Fact]
    public async Task Key_that_no_listing_shows_should_be_found_and_stay_deleted()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        foreach (string key in (string[])["p", "p/read", "p/deleted", "p/taken"])
            gateway.PutInSource(key, isNull: true, key);
        await gateway.CutAsync();
        await gateway.WalkAsync();
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, "p");

        Assert.Equal("p/read", await gateway.GetAsync("p/read"));
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, "p/deleted");
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => gateway.GetAsync("p/deleted"))).Code);
        Assert.Equal(
            "PreconditionFailed",
                (await WireDoor.RefusedAsync(() => gateway.PutAsync("p/taken", "mine", ifNoneMatch: "*"))).Code);
        await gateway.PutAsync("p/new", "mine", ifNoneMatch: "*");
        await gateway.FinishAsync();
        Assert.Equal(["p/new", "p/read", "p/taken"], (await gateway.VersionsAsync()).Select(version => version.Key));
    }

    [Fact]
    public async Task Locks_should_be_those_at_the_cutover_and_neither_default_retention_nor_quota_should_apply()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync(objectLock: true);
        var settings = new UpdateBucket
        {
            Name = gateway.Bucket,
            SetDefaultRetention = true,
            DefaultRetention = new() { Mode = LockMode.LockCompliance, Days = 9 },
            Quota = new Quota { Objects = 1 },
        };
        await gateway.Door.Store.ExecuteAsync(new Command { UpdateBucket = settings }, default);
        SourceEntry held = gateway.PutInSource("held", isNull: false, "x");
        SourceEntry free = gateway.PutInSource("free", isNull: false, "y");
        free.Headers.Retention = new Retention { Mode = LockMode.LockCompliance, UntilMs = MigratingGateway.OldMs };
        await gateway.WalkAsync();
        await gateway.FillAsync();
        Assert.Equal((0, 2), await gateway.RowAsync() is var row ? (row.RemoteVersions, row.Unchecked) : default);
        held.Headers.LegalHold = true;
        await gateway.CutAsync();

        Assert.Equal("AccessDenied",
            (await WireDoor.RefusedAsync(() => gateway.S3.DeleteObjectAsync(gateway.Bucket, "held", held.Listed.Id))).Code);
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, "free", free.Listed.Id);
        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync()).Move.Phase);
        Assert.Equal([held.Listed.Id], (await gateway.VersionsAsync()).Select(version => version.VersionId));
    }

    [Fact]
    public async Task Etag_of_a_kms_key_should_stay_and_not_fail_the_check_of_an_sdk()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry entry = gateway.PutInSource("k", isNull: true, "secret");
        (entry.Listed.Etag, entry.HasOpaqueEtag, entry.Headers.OldKmsKey) = (new string('a', 32), true, "old-key");
        Assert.Equal("secret", await gateway.GetAsync("k"));
        Assert.Equal(1, (await gateway.FinishAsync()).SizeOnly);
        await gateway.S3.CopyObjectAsync(gateway.Bucket, "k", gateway.Bucket, "copy");

        Assert.Equal(("secret", "secret"), (await gateway.GetAsync("k"), await gateway.GetAsync("copy")));
        Assert.All(await gateway.VersionsAsync(), version => Assert.Equal($"\"{entry.Listed.Etag}\"", version.ETag));
    }

    [Fact]
    public async Task Sse_c_version_should_migrate_when_the_client_supplies_its_key_and_stay_encrypted()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry entry = gateway.PutInSource("k", isNull: true, "a secret ", "in parts");
        (entry.Key, entry.HasOpaqueEtag) = ([.. Enumerable.Repeat((byte)7, 32)], true);
        Task<GetObjectResponse> GetAsync(byte[] key) => gateway.S3.GetObjectAsync(new GetObjectRequest
        {
            BucketName = gateway.Bucket,
            Key = "k",
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Convert.ToBase64String(key),
        });
        Assert.Equal(1, (await gateway.FinishAsync()).Failing);
        Assert.Contains("with that key", (await Assert.ThrowsAsync<AmazonS3Exception>(() => gateway.GetAsync("k"))).Message,
            StringComparison.Ordinal);
        Assert.Equal("SlowDown", (await WireDoor.RefusedAsync(() => GetAsync(new byte[32]))).Code);

        using GetObjectResponse answer = await GetAsync(entry.Key);
        Assert.Equal(("a secret in parts", $"\"{entry.Listed.Etag}\""),
            (await new StreamReader(answer.ResponseStream).ReadToEndAsync(), answer.ETag));
        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync()).Move.Phase);
        Assert.Equal("InvalidRequest", (await WireDoor.RefusedAsync(() => gateway.GetAsync("k"))).Code);
        Assert.DoesNotContain(gateway.Door.Store.Stored, bytes => bytes.AsSpan().IndexOf("secret"u8) >= 0);
    }
}
