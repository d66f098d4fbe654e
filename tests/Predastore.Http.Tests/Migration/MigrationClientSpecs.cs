using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>What clients see of a bucket while it moves in.</summary>
public sealed class MigrationClientSpecs
{
    [Fact]
    public async Task Bucket_before_its_cut_should_follow_the_old_store_and_take_no_write()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("k", isNull: true, "first");
        Assert.Equal("first", await door.GetAsync("k"));
        door.PutOld("k", isNull: true, "second");
        Assert.Equal("second", await door.GetAsync("k"));
        door.Old.Of(door.Bucket, "k").Clear();
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => door.GetAsync("k"))).Code);

        Func<Task>[] writes =
        [
            () => door.PutAsync("k", "mine"), () => door.S3.DeleteObjectAsync(door.Bucket, "k"),
            () => door.S3.InitiateMultipartUploadAsync(door.Bucket, "k"),
        ];
        foreach (Func<Task> write in writes)
        {
            AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(write);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, refusal.StatusCode);
            Assert.Contains("s3d admin move cut", refusal.Message, StringComparison.Ordinal);
        }

        Assert.Equal("InvalidBucketState", (await WireDoor.RefusedAsync(() => door.S3.DeleteBucketAsync(door.Bucket))).Code);
    }

    [Fact]
    public async Task Caller_without_rights_should_be_refused_before_the_old_store_is_asked()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("open/k", isNull: true, "for all");
        door.PutOld("k", isNull: true, "private");
        await door.CutAsync();
        await door.S3.PutBucketPolicyAsync(door.Bucket, $$"""
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
              "Resource": "arn:aws:s3:::{{door.Bucket}}/open/*"}]}
            """);
        using var nobody = new HttpClient { BaseAddress = new Uri(door.S3.Config.ServiceURL) };

        foreach (string path in (string[])["k", "never", "k?tagging", "open/k?tagging"])
            Assert.Equal(HttpStatusCode.Forbidden, (await nobody.GetAsync($"/{door.Bucket}/{path}")).StatusCode);
        Assert.Equal(0, door.Calls);
        Assert.Equal("for all", await nobody.GetStringAsync($"/{door.Bucket}/open/k"));
    }

    [Fact]
    public async Task Cut_without_any_row_should_serve_ids_ranges_parts_and_copies()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync(objectLock: true);
        OldEntry older = door.PutOld("k", isNull: false, "older"),
            parts = door.PutOld("k", isNull: false, "one ", "two ", "three");
        door.PutOld("source", isNull: false, "to be copied");
        await door.ChangeAsync(new ChangeMove { Cut = true, BytesPerSecond = 1 });

        Assert.Equal("older", await door.GetAsync("k", older.Listed.Id));
        Assert.Equal("two", await door.GetAsync("k", range: new ByteRange(4, 6)));
        Assert.Equal(2, (await door.RowAsync()).RemoteVersions);
        using GetObjectResponse part = await door.S3.GetObjectAsync(
            new GetObjectRequest { BucketName = door.Bucket, Key = "k", PartNumber = 5 });
        Assert.Equal(
            ("three", parts.Listed.Id, $"\"{parts.Listed.Etag}\"", 3, "text/old"),
            (await new StreamReader(part.ResponseStream).ReadToEndAsync(), part.VersionId, part.ETag, part.PartsCount,
                part.Headers.ContentType));
        await door.S3.CopyObjectAsync(door.Bucket, "source", door.Bucket, "copy");
        Assert.Equal("NoSuchVersion", (await WireDoor.RefusedAsync(() => door.GetAsync("k", "an id of the old store"))).Code);

        door.IsAway = true;
        Assert.Equal(("to be copied", "one two three"), (await door.GetAsync("copy"), await door.GetAsync("k")));
    }

    [Fact]
    public async Task Old_store_that_is_away_should_give_503_without_its_words_and_let_plain_writes_pass()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("k", isNull: true, "old");
        await door.CutAsync();
        door.IsAway = true;

        Func<Task>[] calls =
        [
            () => door.GetAsync("k"), ()
                => door.GetAsync("never"), door.VersionsAsync, () => door.PutAsync("k", "mine", ifNoneMatch: "*"),
            () => door.S3.DeleteObjectAsync(door.Bucket, "k"),
        ];
        foreach (Func<Task> call in calls)
        {
            AmazonS3Exception refusal = await Assert.ThrowsAsync<AmazonS3Exception>(call);
            Assert.Equal((HttpStatusCode.ServiceUnavailable, false),
                (refusal.StatusCode, refusal.Message.Contains("10.0", StringComparison.Ordinal)));
        }

        await door.PutAsync("k", "mine");
        await door.WalkAsync();
        Assert.Equal(
            ("mine", "The listing failed. 10.0.0.1 is away."), (await door.GetAsync("k"), (await door.RowAsync()).Error));
        door.IsAway = false;
        await door.S3.DeleteObjectAsync(door.Bucket, "k");
        Assert.Equal(
            (MigrationPhase.Done, "", 0), await door.FinishAsync() is var row ? (row.Move.Phase, row.Error, row.Notes) : default);
        Assert.Empty(await door.VersionsAsync());
    }

    [Fact]
    public async Task Listing_of_folders_should_not_walk_what_is_in_them()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        foreach (string folder in (string[])["a", "b", "ü"])
        {
            for (int i = 0; i < 1000; i++)
                door.PutOld($"{folder}/{i}", isNull: true, "x");
        }

        await door.CutAsync();
        ListObjectsV2Response page = await door.S3.ListObjectsV2Async(
            new ListObjectsV2Request { BucketName = door.Bucket, Delimiter = "/" });

        Assert.Equal(["a/", "b/", "ü/"], page.CommonPrefixes);
        Assert.InRange((await door.RowAsync()).Versions, 3, 600);
        Assert.Equal(3000, (await door.VersionsAsync()).Count);
        int calls = door.Calls;
        Assert.Equal((3000, calls), ((await door.VersionsAsync()).Count, door.Calls));
    }

    [Fact]
    public async Task Key_that_no_listing_shows_should_be_found_and_stay_deleted()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        foreach (string key in (string[])["p", "p/read", "p/deleted", "p/taken"])
            door.PutOld(key, isNull: true, key);
        await door.CutAsync();
        await door.WalkAsync();
        await door.S3.DeleteObjectAsync(door.Bucket, "p");

        Assert.Equal("p/read", await door.GetAsync("p/read"));
        await door.S3.DeleteObjectAsync(door.Bucket, "p/deleted");
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => door.GetAsync("p/deleted"))).Code);
        Assert.Equal(
            "PreconditionFailed", (await WireDoor.RefusedAsync(() => door.PutAsync("p/taken", "mine", ifNoneMatch: "*"))).Code);
        await door.PutAsync("p/new", "mine", ifNoneMatch: "*");
        await door.FinishAsync();
        Assert.Equal(["p/new", "p/read", "p/taken"], (await door.VersionsAsync()).Select(version => version.Key));
    }

    [Fact]
    public async Task Locks_should_be_those_of_the_cut_and_neither_default_retention_nor_quota_should_apply()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync(objectLock: true);
        var settings = new UpdateBucket
        {
            Name = door.Bucket,
            SetDefaultRetention = true,
            DefaultRetention = new() { Mode = LockMode.LockCompliance, Days = 9 },
            Quota = new Quota { Objects = 1 },
        };
        await door.Door.Store.ExecuteAsync(new Command { UpdateBucket = settings }, default);
        OldEntry held = door.PutOld("held", isNull: false, "x"), free = door.PutOld("free", isNull: false, "y");
        free.Headers.Retention = new Retention { Mode = LockMode.LockCompliance, UntilMs = MigratingGateway.OldMs };
        await door.WalkAsync();
        await door.FillAsync();
        Assert.Equal((0, 2), await door.RowAsync() is var row ? (row.RemoteVersions, row.Unchecked) : default);
        held.Headers.LegalHold = true;
        await door.CutAsync();

        Assert.Equal("AccessDenied",
            (await WireDoor.RefusedAsync(() => door.S3.DeleteObjectAsync(door.Bucket, "held", held.Listed.Id))).Code);
        await door.S3.DeleteObjectAsync(door.Bucket, "free", free.Listed.Id);
        Assert.Equal(MigrationPhase.Done, (await door.FinishAsync()).Move.Phase);
        Assert.Equal([held.Listed.Id], (await door.VersionsAsync()).Select(version => version.VersionId));
    }

    [Fact]
    public async Task Etag_of_a_kms_key_should_stay_and_not_fail_the_check_of_an_sdk()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        OldEntry entry = door.PutOld("k", isNull: true, "secret");
        (entry.Listed.Etag, entry.HasOpaqueEtag, entry.Headers.OldKmsKey) = (new string('a', 32), true, "old-key");
        Assert.Equal("secret", await door.GetAsync("k"));
        Assert.Equal(1, (await door.FinishAsync()).SizeOnly);
        await door.S3.CopyObjectAsync(door.Bucket, "k", door.Bucket, "copy");

        Assert.Equal(("secret", "secret"), (await door.GetAsync("k"), await door.GetAsync("copy")));
        Assert.All(await door.VersionsAsync(), version => Assert.Equal($"\"{entry.Listed.Etag}\"", version.ETag));
    }

    [Fact]
    public async Task Version_under_a_key_of_a_client_should_move_when_the_client_brings_it_and_stay_sealed()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        OldEntry entry = door.PutOld("k", isNull: true, "a secret ", "in parts");
        (entry.Key, entry.HasOpaqueEtag) = ([.. Enumerable.Repeat((byte)7, 32)], true);
        Task<GetObjectResponse> GetAsync(byte[] key) => door.S3.GetObjectAsync(new GetObjectRequest
        {
            BucketName = door.Bucket,
            Key = "k",
            ServerSideEncryptionCustomerMethod = ServerSideEncryptionCustomerMethod.AES256,
            ServerSideEncryptionCustomerProvidedKey = Convert.ToBase64String(key),
        });
        Assert.Equal(1, (await door.FinishAsync()).Failing);
        Assert.Contains("with that key", (await Assert.ThrowsAsync<AmazonS3Exception>(() => door.GetAsync("k"))).Message,
            StringComparison.Ordinal);
        Assert.Equal("SlowDown", (await WireDoor.RefusedAsync(() => GetAsync(new byte[32]))).Code);

        using GetObjectResponse answer = await GetAsync(entry.Key);
        Assert.Equal(("a secret in parts", $"\"{entry.Listed.Etag}\""),
            (await new StreamReader(answer.ResponseStream).ReadToEndAsync(), answer.ETag));
        Assert.Equal(MigrationPhase.Done, (await door.FinishAsync()).Move.Phase);
        Assert.Equal("InvalidRequest", (await WireDoor.RefusedAsync(() => door.GetAsync("k"))).Code);
        Assert.DoesNotContain(door.Door.Store.Stored, bytes => bytes.AsSpan().IndexOf("secret"u8) >= 0);
    }
}
