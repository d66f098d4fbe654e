using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Migration;
using Predastore.Http.Minio;
using Predastore.Http.Tests.Forms;
using Predastore.Http.Tests.Migration;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Remotes;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Exposure;

/// <summary>Which buckets honour public ACLs, for every way to set one, and what the log says.</summary>
public sealed class PublicAclSpecs : ExposureDoor
{
    private const string Everybody = "http://acs.amazonaws.com/groups/global/AllUsers";

    private static readonly string[] Ways =
        ["upload", "grant", "copy", "multipart", "form", "object-acl", "object-document", "bucket-acl", "bucket-grant"];

    [Fact]
    public async Task Public_ACL_should_open_an_ordinary_bucket_and_be_logged_once()
    {
        foreach (string way in Ways)
        {
            await DoneAsync("PUT", $"/{way}");
            await DoneAsync("PUT", $"/{way}/private", "x", ("x-amz-acl", "bucket-owner-full-control"));
            Assert.Empty(Warnings(way));
            Assert.Equal((way, 200), (way, await AnonymousAsync(await PublishAsync(way, way))));
            Assert.Contains("s3d admin public-access list", Assert.Single(Warnings(way)), StringComparison.Ordinal);
            await PublishAsync(way, "upload");
            Assert.Single(Warnings(way));
        }

        await DoneAsync("PUT", "/created", "", ("x-amz-acl", "authenticated-read"));
        Assert.Single(Warnings("created"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Bucket_from_MinIO_should_take_public_ACLs_and_open_nothing(bool exists)
    {
        if (exists)
            await DoneAsync("PUT", "/photos");
        Assert.True((await ImportAsync(dryRun: true)).IgnoresPublicAcls);
        Assert.Equal(404, (await Call(WireDoor.Main, "GET", "/photos?publicAccessBlock").SendAsync()).Status);

        Assert.True((await ImportAsync()).IgnoresPublicAcls);

        foreach (string way in Ways)
            Assert.Equal((way, 403), (way, await AnonymousAsync(await PublishAsync("photos", way))));
        Assert.Empty(Warnings("photos"));
        Assert.Single(Door.News, line => line.Contains("photos, which ignores public ACLs", StringComparison.Ordinal));
        Assert.Equal(ImportOutcome.Same, (await ImportAsync()).Outcome);
    }

    [Fact]
    public async Task Import_should_close_a_bucket_in_use_only_with_replace_and_keep_its_other_blocks()
    {
        await DoneAsync("PUT", "/photos");
        await DoneAsync("PUT", "/photos?publicAccessBlock", Block("RestrictPublicBuckets"));
        string target = await PublishAsync("photos", "upload");

        ImportResult kept = await ImportAsync();
        Assert.Equal((ImportOutcome.Differs, false, 200), (kept.Outcome, kept.IgnoresPublicAcls, await AnonymousAsync(target)));
        Assert.Contains("public ACLs", kept.Reason, StringComparison.Ordinal);

        Assert.Equal((ImportOutcome.Replaced, 403), ((await ImportAsync(replace: true)).Outcome, await AnonymousAsync(target)));
        Assert.Equal("true", (await DoneAsync("GET", "/photos?publicAccessBlock")).Element("RestrictPublicBuckets"));
    }

    [Fact]
    public async Task Repeated_import_should_leave_public_ACLs_that_the_owner_switched_on()
    {
        await ImportAsync();
        await DoneAsync("DELETE", "/photos?publicAccessBlock");

        Assert.Equal(ImportOutcome.Differs, (await ImportAsync()).Outcome);
        Assert.Equal(200, await AnonymousAsync(await PublishAsync("photos", "upload")));
    }

    /// <summary>The source is scripted, and refuses MinIO's exports. MigrationSpecs has a real MinIO.</summary>
    [Theory]
    [InlineData("MinIO", true)]
    [InlineData("Garage", false)]
    public async Task Migration_should_ignore_public_ACLs_only_from_MinIO_also_without_its_export(string server, bool ignores)
    {
        using var source = new ScriptedStore(head => head.Split(' ')[1] switch
        {
            var path when path.StartsWith("/minio/", StringComparison.Ordinal) => ScriptedStore.Error(403, "AccessDenied"),
            _ when head.StartsWith("HEAD", StringComparison.Ordinal) => ScriptedStore.Answer(404, "", $"Server: {server}"),
            var path when path.Contains("versions", StringComparison.Ordinal)
                => ScriptedStore.Answer(200, "<ListVersionsResult><IsTruncated>false</IsTruncated></ListVersionsResult>"),
            _ => ScriptedStore.Error(404, "NoSuchConfiguration"),
        });
        await ExecuteAsync(new Command { PutRemote = new RemoteRow { Name = "old" } });
        var start = new MigrationStart("old") { Buckets = ["photos"], NoUsers = true };
        using (ChangeScope.Begin(_ => new AuditRow()))
        {
            MigrationNode node = MigrationAdmins.NodeOf(Door.Gate);
            var starter = new MigrationStarter(Door.Gate, node, start, WireDoor.Main.Account.Id, source.Client);
            MigrationStarted started = await starter.RunAsync(new AdminCaller("admin", "", ""), default);
            Assert.Equal(["photos"], started.Started);
            Assert.Equal(ignores, started.Imported[0].IgnoresPublicAcls);
        }

        await DoneAsync("PUT", "/photos?acl", "", ("x-amz-grant-read-acp", $"uri={Everybody}"));
        Assert.Equal(ignores ? 403 : 200, await AnonymousAsync("/photos?acl"));
    }

    [Fact]
    public async Task Store_setting_should_close_the_buckets_of_all_accounts_on_all_nodes_until_it_is_lifted()
    {
        await DoneAsync("PUT", "/mine");
        Assert.Equal(200, (await (Call(WireDoor.Other, "PUT", "/theirs") with { Headers = [PublicRead] }).SendAsync()).Status);
        Assert.Equal(200, await AnonymousAsync("/theirs", Iam.Other));

        await SetAsync("ignore");
        await SetAsync("ignore");

        Assert.Equal(403, await AnonymousAsync("/theirs", Iam.Other));
        foreach (string way in Ways)
            Assert.Equal((way, 403), (way, await AnonymousAsync(await PublishAsync("mine", way))));
        Assert.Contains(
            "cannot override", (await Assert.ThrowsAsync<AdminException>(() => SetAsync("honour", "mine"))).Message);
        Assert.Single(await AuditAsync(), "IgnorePublicAcls all buckets");

        await SetAsync("honour");
        Assert.Equal(200, await AnonymousAsync("/theirs", Iam.Other));
        await SetAsync("ignore", "theirs");
        Assert.Equal((403, 200), (await AnonymousAsync("/theirs"), await AnonymousAsync("/mine/upload")));
    }

    [Fact]
    public async Task Setting_should_be_refused_for_bad_input_and_below_its_feature_level()
    {
        Assert.Equal(AdminFault.Invalid, (await Assert.ThrowsAsync<AdminException>(() => SetAsync("off"))).Fault);
        Assert.Equal(AdminFault.NotFound, (await Assert.ThrowsAsync<AdminException>(() => SetAsync("ignore", ""))).Fault);
        Door.Store.FeatureLevel = Feature.StoreAcls - 1;
        Assert.Equal(AdminFault.Refused, (await Assert.ThrowsAsync<AdminException>(() => SetAsync("ignore"))).Fault);

        // An import needs nothing that is new.
        Assert.True((await ImportAsync()).IgnoresPublicAcls);
        QueryResult found = await Door.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = "photos" } }, default);
        Assert.Equal(["publicAccessBlock"], found.Bucket.Documents.Keys);
    }

    private Task<PublicAclState> SetAsync(string acls, string? bucket = null)
        => AskAsync(PublicAccessActions.Set, new PublicAclChange(acls, bucket));

    private string[] Warnings(string bucket)
        => [.. Door.Complaints.Where(line => line.Contains($"public ACL in bucket {bucket},", StringComparison.Ordinal))];

    private async Task<ImportResult> ImportAsync(bool dryRun = false, bool replace = false)
    {
        using var export = new MinioExport();
        byte[] archive = await File.ReadAllBytesAsync(export.Write("buckets.zip", ("photos/quota.json", "{}"u8.ToArray())));
        MinioImport import = MinioImport.Read(ArchiveKind.Buckets, archive, null, DateTimeOffset.UtcNow);
        var request = new ImportRequest { Items = [.. import.Items], DryRun = dryRun, Replace = replace };
        return Assert.Single((await AskAsync(IdentityActions.Import, request)).Results);
    }

    // Returns what the ACL would open.
    private async Task<string> PublishAsync(string bucket, string way)
    {
        string path = $"/{bucket}/{way}";
        (string, string) grant = ("x-amz-grant-read", $"uri={Everybody}");
        await DoneAsync("PUT", path, "private");
        switch (way)
        {
            case "upload" or "grant":
                await DoneAsync("PUT", path, "x", way == "grant" ? grant : PublicRead);
                break;
            case "copy":
                await DoneAsync("PUT", $"{path}-source", "x");
                await DoneAsync("PUT", path, "", PublicRead, ("x-amz-copy-source", $"{path}-source"));
                break;
            case "multipart":
                RawAnswer begun = await DoneAsync("POST", $"{path}?uploads", "", PublicRead);
                string upload = $"{path}?uploadId={begun.Element("UploadId")}";
                await DoneAsync("PUT", $"{upload}&partNumber=1", "");
                await DoneAsync("POST", upload, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>"
                    + "<ETag>d41d8cd98f00b204e9800998ecf8427e</ETag></Part></CompleteMultipartUpload>");
                break;
            case "form":
                FormCall form = new FormCall(Door, bucket, [("key", way), ("acl", "public-read")]).Sign(
                    WireDoor.Main, $$"""{"bucket": "{{bucket}}"}""", """{"key": "form"}""", """{"acl": "public-read"}""");
                Assert.Equal(204, (await form.SendAsync()).Status);
                break;
            case "object-acl":
                await DoneAsync("PUT", $"{path}?acl", "", PublicRead);
                break;
            case "object-document":
                await DoneAsync("PUT", $"{path}?acl", $"""
                    <AccessControlPolicy><Owner><ID>{WireDoor.Main.Account.CanonicalId}</ID></Owner><AccessControlList><Grant>
                    <Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="Group">
                    <URI>{Everybody}</URI></Grantee>
                    <Permission>READ</Permission></Grant></AccessControlList></AccessControlPolicy>
                    """);
                break;
            default:
                await DoneAsync("PUT", $"/{bucket}?acl", "", way == "bucket-grant" ? grant : ("x-amz-acl", "public-read-write"));
                return $"/{bucket}";
        }

        return path;
    }
}
