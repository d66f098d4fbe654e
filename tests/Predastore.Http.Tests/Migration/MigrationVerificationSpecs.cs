using Amazon.S3.Model;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Migration;
using Predastore.Http.Outbound;
using Predastore.Http.Remotes;
using Predastore.Http.Tests.Remotes;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>The second listing of a migration, with a model of a source whose first listing omits keys.</summary>
public sealed class MigrationVerificationSpecs
{
    [Fact]
    public async Task Omitted_keys_should_be_fetched_with_their_history_and_be_counted_once()
    {
        await using MigratingGateway gateway = await LossyAsync(versioned: true);
        gateway.Old.PageMax = 2;
        gateway.Old.Distort = listed => listed.Concat(listed);
        foreach (string key in (string[])["a", "lost", "lost", "lost and deleted", "z"])
            gateway.PutInSource(key, isNull: false, key);
        gateway.PutInSource("lost and deleted", isNull: false);

        MigratedBucket done = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal(("done", new VerifiedCounts(3, 6, 3, 6) { Recovered = 4 }, 0), (done.Phase, done.Verified, done.Notes));
        Assert.Equal(
            gateway.Old.All(gateway.Bucket).Select(one => one.Listed.Id).Order(),
            (await gateway.VersionsAsync()).Select(one => one.VersionId).Order());
        Assert.Equal("NoSuchKey", (await WireDoor.RefusedAsync(() => gateway.GetAsync("lost and deleted"))).Code);
    }

    [Fact]
    public async Task Omitted_key_should_keep_its_bytes_through_later_listings_until_it_is_deleted_in_the_source()
    {
        await using MigratingGateway gateway = await LossyAsync();
        gateway.PutInSource("lost", isNull: true, "x");
        gateway.PutInSource("lost and deleted", isNull: true, "x");
        await gateway.WalkAsync();
        await gateway.WalkAsync();
        await gateway.FillAsync();
        gateway.Old.Of(gateway.Bucket, "lost and deleted").Clear();
        await gateway.WalkAsync();
        Assert.Equal((1, 0), await gateway.RowAsync() is var row ? (row.Versions, row.RemoteVersions) : default);

        await gateway.CutAsync();
        Assert.Equal(["lost"], (await gateway.VersionsAsync()).Select(one => one.Key));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_clients_have_deleted_or_replaced_should_not_come_back(bool versioned)
    {
        await using MigratingGateway gateway = await LossyAsync(versioned);
        string[] keys = ["deleted", "lost and deleted", "lost and replaced", "lost, replaced and deleted"];
        SourceEntry[] entries = [.. keys.Select(key => gateway.PutInSource(key, isNull: !versioned, "old"))];
        await gateway.CutAsync();
        await gateway.VersionsAsync();
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, keys[0]);
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, keys[1], versioned ? entries[1].Listed.Id : null);
        await gateway.PutAsync(keys[2], "mine");
        await gateway.PutAsync(keys[3], "mine");
        await gateway.S3.DeleteObjectAsync(gateway.Bucket, keys[3]);

        MigratedBucket done = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal(("done", 4, versioned ? 1 : 4, 0),
            (done.Phase, done.Verified!.Objects, done.Verified.Superseded, done.Notes));
        Assert.Equal([keys[2]], (await gateway.S3.ListObjectsAsync(gateway.Bucket)).S3Objects.Select(one => one.Key));
        Assert.Equal("mine", await gateway.GetAsync(keys[2]));
    }

    [Fact]
    public async Task Object_that_is_deleted_in_the_source_should_block_the_end_until_it_is_deleted_locally()
    {
        await using MigratingGateway gateway = await CopiedAsync("unchanged");
        gateway.Old.Of(gateway.Bucket, "k").Clear();

        MigratedBucket stuck = MigrationViews.BucketOf(await gateway.FinishAsync(drop: true), 0);
        Assert.Equal(("finishing", true, 1), (stuck.Phase, stuck.Stuck, stuck.Verified!.Mismatches));
        Assert.Contains(
            "deleted in the source", Assert.Single((await gateway.ReportAsync()).Notes).Text, StringComparison.Ordinal);
        Assert.Equal("x", await gateway.GetAsync("k"));

        await gateway.S3.DeleteObjectAsync(gateway.Bucket, "k");
        Assert.Equal((MigrationPhase.Done, 0), await gateway.FinishAsync() is var row ? (row.Move.Phase, row.Notes) : default);
        Assert.Empty((await gateway.ReportAsync()).Notes);
    }

    [Fact]
    public async Task Object_that_cannot_be_fetched_should_be_reported_also_after_it_is_accepted()
    {
        await using MigratingGateway gateway = await CopiedAsync();
        gateway.Old.Distort = listed => listed.Append(new ListedVersion { Key = "ghost", Id = "null", Size = 7, Etag = "e" });

        MigratedBucket stuck = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal((true, new VerifiedCounts(2, 8, 1, 1) { Mismatches = 1 }), (stuck.Stuck, stuck.Verified));
        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync(accept: true)).Move.Phase);
        Assert.Equal(
            [("ghost", NoteKind.NoteMismatch)], (await gateway.ReportAsync()).Notes.Select(note => (note.Key, note.Kind)));
    }

    [Fact]
    public async Task Listing_with_other_sizes_or_hidden_keys_should_be_no_mismatch_if_the_objects_agree()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("hidden", isNull: true, "x");
        gateway.PutInSource("sealed", isNull: true, "x");
        gateway.Old.Distort = listed =>
            listed.Where(one => one.Key != "hidden").Select(one => new ListedVersion(one) { Size = 33 });

        MigratedBucket done = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal(("done", new VerifiedCounts(1, 1, 1, 1) { Unlisted = 1 }), (done.Phase, done.Verified));
    }

    [Fact]
    public async Task Current_objects_alone_should_migrate_from_a_bucket_with_history()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync(currentOnly: true);
        await using WireDoor source = await WireDoor.StartAsync();
        await source.AsMain().PutBucketAsync(
            new PutBucketRequest { BucketName = gateway.Bucket, ObjectLockEnabledForBucket = true });
        foreach (string call in (string[])["PUT k older", "PUT k newer", "PUT deleted x", "DELETE deleted "])
        {
            string[] words = call.Split(' ');
            await source.Call(
                words[0], $"/{gateway.Bucket}/{words[1]}", System.Text.Encoding.UTF8.GetBytes(words[2])).SendAsync();
        }

        var row = new RemoteRow { Address = $"http://{source.Plain}", Region = WireDoor.Region, KeyId = WireDoor.Main.Id };
        using var store = new RemoteStore(
            new RemoteConnection(row, new RemoteSecrets(WireDoor.Main.Secret), TimeProvider.System, AddressFilter.IsLinkLocal));
        gateway.Source = store;

        MigratedBucket done = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal(("done", new VerifiedCounts(1, 5, 1, 5)), (done.Phase, done.Verified));
        Assert.Equal([("k", "null")], (await gateway.VersionsAsync()).Select(one => (one.Key, one.VersionId)));
        Assert.Equal("newer", await gateway.GetAsync("k"));
    }

    /// <summary>Tested only against a mock of R2 and Storj, which were reported to list in another order.</summary>
    [Fact]
    public async Task Unsorted_listing_should_migrate_completely()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        string[] keys = [.. Enumerable.Range(0, 40).Select(at => $"k{at * 17 % 40}")];
        using var source = new ScriptedStore(head =>
        {
            var query = System.Web.HttpUtility.ParseQueryString(head.Split(' ')[1].Split('?').ElementAtOrDefault(1) ?? "");
            if (query["max-keys"] is null)
                return RemoteStoreSpecs.Usual(
                    _ => ScriptedStore.Answer(200, head.StartsWith('H') ? "" : "x", "ETag: e", "Content-Length: 1"))(head);
            bool isVersions = query["versions"] is not null;
            string[] left = [.. keys.Where(key => key.StartsWith(query["prefix"] ?? "", StringComparison.Ordinal))];
            left = left[(Array.IndexOf(left, query["key-marker"] ?? query["continuation-token"]) + 1)..];
            string next = isVersions ? "NextKeyMarker" : "NextContinuationToken";
            string page = RemoteStoreSpecs.Page([.. left.Take(7)]).Replace(
                "false</IsTruncated>", left.Length > 7 ? $"true</IsTruncated><{next}>{left[6]}</{next}>" : "false</IsTruncated>");
            return ScriptedStore.Answer(
                200, isVersions ? page : page.Replace("ListVersionsResult", "ListBucketResult").Replace("Version>", "Contents>"));
        });
        gateway.Source = source.Client;

        MigratedBucket done = MigrationViews.BucketOf(await gateway.FinishAsync(), 0);
        Assert.Equal(("done", 40, 40, null), (done.Phase, done.Versions, done.Verified?.Same, done.Error));
    }

    private static async Task<MigratingGateway> LossyAsync(bool versioned = false)
    {
        MigratingGateway gateway = await MigratingGateway.StartAsync(objectLock: versioned);
        gateway.Old.Omits = key => key.StartsWith("lost", StringComparison.Ordinal);
        return gateway;
    }

    private static async Task<MigratingGateway> CopiedAsync(params string[] more)
    {
        MigratingGateway gateway = await MigratingGateway.StartAsync();
        foreach (string key in more.Prepend("k"))
            gateway.PutInSource(key, isNull: true, "x");
        await gateway.CutAsync();
        await gateway.WalkAsync();
        await gateway.FillAsync();
        return gateway;
    }
}
