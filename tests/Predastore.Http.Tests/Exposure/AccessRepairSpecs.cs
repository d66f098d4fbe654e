using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Exposure;

/// <summary>The repair of what version 0.3.0 left open, on rows as that version wrote them.</summary>
public sealed class AccessRepairSpecs : ExposureDoor
{
    // After 'mc anonymous set public' in MinIO, a migration, and 'mc anonymous set private'.
    private const string HalfClosed = """{"Version":"2012-10-17","Statement":["""
        + """{"Action":["s3:GetBucketLocation","s3:ListBucketVersions"],"Effect":"Allow","Principal":{"AWS":["*"]},"""
        + "\"Resource\":[\"arn:aws:s3:::b\"],\"Sid\":\"\"},"
        + """{"Action":["s3:DeleteObjectVersion","s3:GetObjectVersion"],"Effect":"Allow","Principal":{"AWS":["*"]},"""
        + "\"Resource\":[\"arn:aws:s3:::b/*\"],\"Sid\":\"\"}]}";

    // After 'mc anonymous set download' in MinIO, and a migration.
    private const string Download = """{"Version":"2012-10-17","Statement":["""
        + """{"Effect":"Allow","Action":["s3:GetBucketLocation","s3:ListBucket","s3:ListBucketVersions"],"""
        + "\"Resource\":[\"arn:aws:s3:::b\"],\"Principal\":\"*\"},"
        + """{"Effect":"Allow","Action":["s3:GetObject","s3:GetObjectVersion"],"""
        + "\"Resource\":[\"arn:aws:s3:::b/*\"],\"Principal\":\"*\"}]}";

    private const string AllButPolicies = """{"Version":"2012-10-17","Statement":["""
        + """{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]},"""
        + """{"Effect":"Deny","Action":["s3:PutBucketPolicy"],"Resource":["arn:aws:s3:::*"]}]}""";

    [Fact]
    public async Task Bucket_migrated_from_MinIO_should_be_closed_once_and_only_with_apply()
    {
        IsMinio = true;
        await MigratedAsync("moved");
        await DoneAsync("PUT", "/native");
        await DoneAsync("PUT", "/native/k", "x", PublicRead);

        Assert.Equal(["public-acls moved repairable"], await RepairAsync(new()));
        Assert.Equal(200, await AnonymousAsync("/moved/k"));

        Assert.Equal(["public-acls moved repaired"], await RepairAsync(new(Apply: true)));
        Assert.Equal((403, 200), (await AnonymousAsync("/moved/k"), await AnonymousAsync("/native/k")));
        Assert.Contains("IgnorePublicAcls bucket moved", await AuditAsync());
        Assert.Empty(await RepairAsync(new(Apply: true)));

        await DoneAsync("DELETE", "/moved?publicAccessBlock");
        Assert.Empty(await RepairAsync(new(Apply: true)));
        Assert.Equal(200, await AnonymousAsync("/moved/k"));
    }

    [Fact]
    public async Task Bucket_that_may_be_public_on_purpose_should_be_closed_only_by_name()
    {
        await MigratedAsync("moved");
        await MigratedAsync("site");
        await DoneAsync("PUT", "/site?acl", "", PublicRead);
        await DoneAsync("PUT", "/imported");
        await DoneAsync("PUT", "/imported/k", "x", PublicRead);

        IsMinio = false;
        Assert.Empty(await RepairAsync(new(Apply: true)));
        IsMinio = null;
        Assert.Equal(["public-acls moved unconfirmed", "public-acls site unconfirmed"], await RepairAsync(new(Apply: true)));
        await Assert.ThrowsAsync<AdminException>(() => RepairAsync(new(Apply: true, Buckets: ["imported", "typo"])));
        await Assert.ThrowsAsync<AdminException>(() => RepairAsync(new(Apply: true, Buckets: ["imported"], Remotes: ["typo"])));
        Assert.Equal((200, 200), (await AnonymousAsync("/moved/k"), await AnonymousAsync("/imported/k")));

        Assert.Equal(
            ["public-acls moved repaired", "public-acls site unconfirmed"],
            await RepairAsync(new(Apply: true, Remotes: ["old"])));
        Assert.Equal((403, 200), (await AnonymousAsync("/moved/k"), await AnonymousAsync("/site/k")));
        Assert.Equal(
            ["public-acls imported repaired", "public-acls site repaired"],
            await RepairAsync(new(Apply: true, Buckets: ["site", "imported"])));
        Assert.Equal((403, 403), (await AnonymousAsync("/site/k"), await AnonymousAsync("/imported/k")));
    }

    [Fact]
    public async Task Public_replicas_should_be_closed_where_the_bucket_blocks_them_and_elsewhere_by_name()
    {
        foreach (string bucket in (string[])["blocking", "plain"])
        {
            await DoneAsync("PUT", $"/{bucket}");
            await DoneAsync("PUT", $"/{bucket}/own", "x", PublicRead);
            await ReplicasAsync(bucket, "replica", "edited");
            await DoneAsync("PUT", $"/{bucket}/edited?acl", "", PublicRead);
        }

        await DoneAsync("PUT", "/blocking?publicAccessBlock", Block("BlockPublicAcls"));
        string[] left = ["replicas blocking unconfirmed", "replicas plain unconfirmed"];
        Assert.Equal(["replicas blocking repairable", .. left], await RepairAsync(new()));
        Assert.Equal("200 200 200", await OpenAsync("blocking"));

        Assert.Equal(["replicas blocking repaired", .. left], await RepairAsync(new(Apply: true)));
        Assert.Equal(("200 403 200", "200 200 200"), (await OpenAsync("blocking"), await OpenAsync("plain")));
        Assert.Contains("RepairReplicaAcl arn:aws:s3:::blocking/replica?versionId=null", await AuditAsync());

        await RepairAsync(new(Apply: true, Replicas: ["blocking", "plain"]));
        Assert.Equal(("200 403 403", "200 403 403"), (await OpenAsync("blocking"), await OpenAsync("plain")));
        Assert.Empty(await RepairAsync(new(Apply: true)));

        async Task<string> OpenAsync(string bucket) => $"{await AnonymousAsync($"/{bucket}/own")} "
            + $"{await AnonymousAsync($"/{bucket}/replica")} {await AnonymousAsync($"/{bucket}/edited")}";
    }

    [Fact]
    public async Task Bucket_policy_that_mc_left_half_closed_should_be_closed_and_a_handwritten_one_kept()
    {
        await PolicyAsync("closed", HalfClosed);
        await PolicyAsync("download", Download);
        await PolicyAsync("own", """
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
            "Action": ["s3:GetObject", "s3:GetObjectVersion"], "Resource": "arn:aws:s3:::b/*"}]}
            """);
        await DoneAsync("PUT", "/download?publicAccessBlock", Block("BlockPublicPolicy"));
        Assert.Equal(["bucket-policy closed repairable", "bucket-policy download unconfirmed"], await RepairAsync(new()));
        Assert.Equal((200, 200), (await AnonymousAsync("/closed?versions"), await AnonymousAsync("/closed/k?versionId=null")));

        Assert.Equal(
            ["bucket-policy closed repaired", "bucket-policy download repaired", "public-acls download repaired"],
            await RepairAsync(new(Apply: true, Buckets: ["download"])));

        Assert.Equal((403, 403), (await AnonymousAsync("/closed?versions"), await AnonymousAsync("/closed/k?versionId=null")));
        Assert.Equal(403, (await Call(null, "DELETE", "/closed/k?versionId=null").SendAsync()).Status);
        Assert.Equal((200, 200), (await AnonymousAsync("/download/k"), await AnonymousAsync("/own/k?versionId=null")));
        Assert.Contains("RepairBucketPolicy bucket closed", await AuditAsync());
        Assert.Empty(await RepairAsync(new(Apply: true, Buckets: ["download"])));

        IsMinio = true;
        await MigratedAsync("moved");
        await PolicyAsync("moved", Download);
        Assert.Contains("bucket-policy moved repaired", await RepairAsync(new(Apply: true)));

        async Task PolicyAsync(string bucket, string text)
        {
            await Call(WireDoor.Main, "PUT", $"/{bucket}").SendAsync();
            await DoneAsync("PUT", $"/{bucket}/k", "x");
            ByteString policy = ByteString.CopyFromUtf8(text.Replace(":::b", $":::{bucket}", StringComparison.Ordinal));
            await ExecuteAsync(new Command { UpdateBucket = new() { Name = bucket, PutDocuments = { ["policy"] = policy } } });
        }
    }

    [Fact]
    public async Task Translated_policies_of_users_and_keys_should_be_narrowed_only_by_name()
    {
        await DoneAsync("PUT", "/photos");
        ImportedItem[] items =
        [
            new ImportedPolicy { Name = "wide", Text = AllButPolicies },
            new ImportedUser { Name = "ann", Policies = ["wide"] },
            new ImportedKey { Name = "of-ann", User = "ann", Secret = "long enough" },
            new ImportedKey { Name = "of-root", Secret = "long enough", Policy = AllButPolicies },
        ];
        await AskAsync(IdentityActions.Import, new ImportRequest { Items = items });

        Assert.Equal(["policy wide unconfirmed", "key of-root unconfirmed"], await RepairAsync(new(Apply: true)));
        await Assert.ThrowsAsync<AdminException>(() => RepairAsync(new(Apply: true, Policies: ["wide", "typo"])));
        Assert.Equal(["policy wide repairable", "key of-root repairable"], await RepairAsync(new(Policies: ["*"])));
        Assert.Equal((200, 200), (await OpenAsync("of-ann"), await OpenAsync("of-root")));

        Assert.Equal(
            ["policy wide repaired", "key of-root unconfirmed"], await RepairAsync(new(Apply: true, Policies: ["wide"])));
        Assert.Equal(["key of-root repaired"], await RepairAsync(new(Apply: true, Policies: ["*"])));

        Assert.Equal((403, 403), (await OpenAsync("of-ann"), await OpenAsync("of-root")));
        Assert.Equal(200, (await Call(KeyOf("of-ann"), "PUT", "/photos/k", "x").SendAsync()).Status);
        Assert.Equal(2, (await AuditAsync()).Count(row => row.StartsWith("RepairPolicy", StringComparison.Ordinal)));
        Assert.Empty(await RepairAsync(new(Apply: true)));

        static AccessKey KeyOf(string id) => new(id, "long enough", WireDoor.Main.Account);

        async Task<int> OpenAsync(string id)
            => (await (Call(KeyOf(id), "PUT", "/photos?acl") with { Headers = [PublicRead] }).SendAsync()).Status;
    }

    private async Task<List<string>> RepairAsync(AccessRepairRequest request)
    {
        AccessRepairReport report = await AskAsync(PublicAccessActions.Repair, request);
        Assert.Null(report.Next);
        return [.. report.Findings.Select(one => $"{one.Kind} {one.Name} {one.State}")];
    }

    // Version 0.3.0 gave the bucket no public access block. A program uploaded with its usual header after the migration.
    private async Task MigratedAsync(string bucket)
    {
        await DoneAsync("PUT", $"/{bucket}");
        await ExecuteAsync(new Command { PutRemote = new RemoteRow { Name = "old" } });
        foreach (ChangeMove step in (ChangeMove[])[new() { Start = "old" }, new() { Cut = true }, new() { Cancel = true }])
            await ExecuteAsync(new Command { ChangeMove = new ChangeMove(step) { Bucket = bucket } });
        for (int round = 0; round < 3; round++)
            await Door.Store.ExecuteAsync(new Command { ChangeMove = new ChangeMove { Bucket = bucket, Sweep = 100 } }, default);
        await DoneAsync("PUT", $"/{bucket}/k", "x", PublicRead);
    }

    // They arrive through a replication stream with their public ACL.
    private async Task ReplicasAsync(string bucket, params string[] keys)
    {
        var key = new ReplicationKeyRow { Id = "LINK-AAAAAAAAAAAAAAAAAAAA", Name = "main", Buckets = { "*" }, Deletes = true };
        await ExecuteAsync(new Command { PutLinkKey = key });
        var head = new ReplicationHeader
        {
            KeyId = key.Id,
            Target = bucket,
            Source = "source",
            ClusterId = ByteString.CopyFrom(new byte[16]),
            Origin = 77,
            ReadIndex = 1,
        };
        ulong stamp = (await PlantAsync(bucket, "stamp", "")).Version.Position.Index;
        IEnumerable<OfferedVersion> items = keys.Select((name, number) => new OfferedVersion
        {
            Key = name,
            Version = new VersionRow
            {
                Key = name,
                IsNull = true,
                Position = new Position { Index = stamp + (ulong)number, Place = head.Origin },
                Attributes = new Attributes { Acl = "public-read" },
            },
        });
        CommandResult merged = await ExecuteAsync(new Command { MergeOffer = new LinkOffer { Head = head, Items = { items } } });
        Assert.All(merged.Links.Outcomes, outcome => Assert.Equal(Merged.Done, outcome.Merged));
    }
}
