using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Minio;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam.Imports;

/// <summary>An installation of MinIO comes over: its keys work and may do what they could, and a repeat changes nothing.</summary>
public sealed class ImportSpecs(IamDoor door) : IClassFixture<IamDoor>, IDisposable
{
    private const string Tags = "<Tagging><TagSet><Tag><Key>team</Key><Value>a</Value></Tag></TagSet></Tagging>";

    private readonly MinioExport _export = new();

    public void Dispose() => _export.Dispose();

    [Fact]
    public async Task Users_should_work_with_the_keys_and_rights_they_had()
    {
        Fill("one-");
        string bucket = "one-photos";
        Assert.All(await ImportAsync(dryRun: true), result => Assert.Equal(ImportOutcome.Made, result.Outcome));
        Assert.Equal("403 InvalidAccessKeyId", await S3Async("one-alice", "GET", $"/{bucket}"));

        Assert.All(await ImportAsync(), result => Assert.Equal(ImportOutcome.Made, result.Outcome));
        Assert.All(await ImportAsync(), result => Assert.Equal(ImportOutcome.Same, result.Outcome));
        Assert.All(await ImportAsync(replace: true, dryRun: true), result => Assert.Equal(ImportOutcome.Same, result.Outcome));

        Assert.Equal("200", await S3Async("one-alice", "PUT", $"/{bucket}/a"));
        Assert.Equal("200", await S3Async("one-alice", "GET", $"/{bucket}"));
        Assert.Equal("403 AccessDenied", await S3Async("one-alice", "PUT", $"/{bucket}/secret/a"));
        Assert.Equal("200", await S3Async("one-reader", "GET", $"/{bucket}/a"));
        Assert.Equal("403 AccessDenied", await S3Async("one-reader", "PUT", $"/{bucket}/b"));
        Assert.Equal("200", await S3Async("one-root-key", "PUT", $"/{bucket}/secret/a"));
        Assert.Equal("200", await S3Async("one-root-reader", "GET", $"/{bucket}/secret/a"));
        Assert.Equal("403 AccessDenied", await S3Async("one-root-reader", "PUT", $"/{bucket}/a"));
        Assert.Equal("403 InvalidAccessKeyId", await S3Async("one-bob", "GET", $"/{bucket}"));
        await door.Door.McAsync("PUT set-user-status?accessKey=one-bob&status=enabled");
        Assert.Equal("403 AccessDenied", await S3Async("one-bob", "GET", $"/{bucket}"));
        RawAnswer unsigned = await (door.Door.Call("GET", $"/{bucket}/a") with { Proof = Proof.None }).SendAsync();
        Assert.Equal(200, unsigned.Status);
    }

    [Fact]
    public async Task What_differs_should_stay_until_it_is_to_be_replaced()
    {
        Fill("two-");
        await ImportAsync();
        _export.Iam["users.json"] = _export.Iam["users.json"].Replace("secret of two-alice", "another secret of hers", StringComparison.Ordinal);
        _export.Iam["policies.json"] = _export.Iam["policies.json"].Replace("/secret/*", "/top-secret/*", StringComparison.Ordinal);
        _export.Iam["user_mappings.json"] = "{}";

        IReadOnlyList<ImportResult> told = await ImportAsync();
        Assert.Equal(["key two-alice", "policy two-rw", "user two-alice"], Differing(told, ImportOutcome.Differs));
        Assert.Equal("The existing entry has a different secret.", told.Single(result => result is { Kind: "key", Name: "two-alice" }).Reason);
        Assert.Equal("Its policies are two-all in this store, and none in the archive.", told.Single(result => result is { Kind: "user", Name: "two-alice" }).Reason);
        Assert.Equal("200", await S3Async("two-alice", "PUT", "/two-photos/a"));

        Assert.Equal(["key two-alice", "policy two-rw", "user two-alice"], Differing(await ImportAsync(replace: true), ImportOutcome.Replaced));
        Assert.Equal("403 SignatureDoesNotMatch", await S3Async("two-alice", "PUT", "/two-photos/a"));
        Assert.All(await ImportAsync(), result => Assert.Equal(ImportOutcome.Same, result.Outcome));

        static string[] Differing(IReadOnlyList<ImportResult> results, ImportOutcome outcome)
            => [.. results.Where(result => result.Outcome == outcome).Select(result => $"{result.Kind} {result.Name}").Order(StringComparer.Ordinal)];
    }

    [Fact]
    public async Task What_was_removed_should_come_back_only_with_replace()
    {
        Fill("gone-");
        await ImportAsync();
        await door.AdminAsync("RemoveKey", ("AccessKeyId", "gone-root-key"));
        await door.Door.McAsync("DELETE remove-user?accessKey=gone-alice");
        await door.AdminAsync("RemoveGroup", ("GroupName", "gone-dev"));
        await door.Door.McAsync("DELETE remove-canned-policy?name=gone-rw");

        foreach (bool dryRun in new[] { true, false })
        {
            ImportResult[] others = [.. (await ImportAsync(dryRun)).Where(result => result.Outcome != ImportOutcome.Same)];
            Assert.Equal(
                ["group gone-dev", "key gone-alice", "key gone-reader", "key gone-root-key", "policy gone-rw", "user gone-alice"],
                others.Select(result => $"{result.Kind} {result.Name}").Order(StringComparer.Ordinal));
            Assert.All(others, result => Assert.Matches("^Lost .* was removed .*--replace", $"{result.Outcome} {result.Reason}"));
        }

        Assert.Equal("403 InvalidAccessKeyId", await S3Async("gone-root-key", "GET", "/gone-photos"));
        await ImportAsync(replace: true);
        Assert.Equal("200", await S3Async("gone-root-key", "GET", "/gone-photos"));
        Assert.Equal("200", await S3Async("gone-alice", "GET", "/gone-photos"));
    }

    // A key with another secret shares only its name, and is removed to make way for the imported one.
    [Theory]
    [InlineData("revoked-key", "secret of revoked-key", ImportOutcome.Lost)]
    [InlineData("namesake-key", "an unrelated secret", ImportOutcome.Made)]
    public async Task Key_that_differed_should_stay_removed_if_it_had_the_same_secret(
        string name, string secret, ImportOutcome outcome)
    {
        var request = new ImportRequest { Items = [new ImportedKey { Name = name, Secret = $"secret of {name}" }] };
        await door.Door.McAsync("PUT add-service-account", $"{{'accessKey':'{name}','secretKey':'{secret}'}}");
        await door.AdminAsync("SetKeyStatus", ("AccessKeyId", name), ("Status", "Inactive"));
        Assert.Equal(ImportOutcome.Differs, (await ImportAsync(request)).Single().Outcome);

        await door.AdminAsync("RemoveKey", ("AccessKeyId", name));

        Assert.Equal(outcome, (await ImportAsync(request)).Single().Outcome);
    }

    [Fact]
    public async Task Import_should_record_nothing_before_the_upgrade_is_finished()
    {
        await using WireDoor older = await WireDoor.StartAsync();
        older.Store.FeatureLevel = Feature.ImportRecords - 1;
        var request = new ImportRequest { Items = [new ImportedUser { Name = "early" }] };

        ImportAnswer answer =
            await new IdentityAdmin(older.Gate, WireDoor.Main.Account.Id).Actions().AskAsync(IdentityActions.Import, request);

        var records = new ListIdentities { Kind = IdentityType.IdentityImportRecord, AllAccounts = true };
        Assert.Equal(ImportOutcome.Made, answer.Results.Single().Outcome);
        Assert.Empty((await older.Store.QueryAsync(new Query { ListIdentities = records }, default)).Identities);
    }

    [Fact]
    public async Task What_cannot_be_taken_should_be_told_and_stop_nothing_else()
    {
        ImportedItem[] items =
        [
            new ImportedUser { Name = "three-a", Policies = ["three-missing"] },
            new ImportedKey { Name = "three-key", User = "three-a", Secret = "long enough" },
            new ImportedKey { Name = WireDoor.Main.Id, Secret = "long enough" },
            new ImportedKey { Name = "three-short", Secret = "short" },
            new ImportedPolicy { Name = "three-policy", Text = "{}" },
            new ImportedBucket { Name = "Three_Bucket" },
            new ImportedBucket { Name = "three-bucket", Policy = "{}", Settings = new Dictionary<string, string> { ["tagging"] = Tags, ["versioning"] = "<VersioningConfiguration/>", ["no-such-setting"] = "<a/>" } },
            new ImportedGroup { Name = "three-group" },
        ];
        IReadOnlyList<ImportResult> results = await ImportAsync(new ImportRequest { Items = items });
        Assert.Equal(
            [
                "The policy three-missing does not exist.", "The user three-a does not exist.", $"The access key {WireDoor.Main.Id} of the cluster file already exists.",
                "SecretAccessKey must have 8 to 512 characters.", "The policy has no Statement (line 1, column 1)", null,
                "This is not a valid bucket name in Predastore.",
                null, "Its setting policy: The policy has no Statement (line 1, column 1)", "Its setting versioning: " + S3Error.IllegalVersioningConfiguration.Message,
                "Its setting no-such-setting: Predastore does not support this setting.",
            ],
            results.Select(result => result.Reason));
        Assert.Equal(200, (await (door.Door.Call("GET", "/three-bucket") with { Query = ["tagging"] }).SendAsync()).Status);
        Assert.Equal(ImportOutcome.Made, results.Single(result => result.Name == "three-group").Outcome);
    }

    [Fact]
    public async Task Settings_that_exceed_a_log_entry_together_should_all_arrive()
    {
        string rule = "<Rule><ID>a</ID><Filter/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>";
        string tags = string.Concat(Enumerable.Range(0, 50).Select(at => $"<Tag><Key>{at}</Key><Value>{at:D250}</Value></Tag>"));
        var settings = new Dictionary<string, string>
        {
            ["lifecycle"] = $"<LifecycleConfiguration>{rule}{new string(' ', 255_000)}</LifecycleConfiguration>",
            ["tagging"] = $"<Tagging><TagSet>{tags}</TagSet></Tagging>",
        };
        var request = new ImportRequest { Items = [new ImportedBucket { Name = "large-settings", Settings = settings }] };
        Assert.Equal(ImportOutcome.Made, Assert.Single(await ImportAsync(request)).Outcome);
        Assert.Equal(ImportOutcome.Same, Assert.Single(await ImportAsync(request)).Outcome);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Missing_encryption_key_should_be_told(bool dryRun)
    {
        ImportedItem[] items = [Bucket("my-key"), Bucket("")];
        IReadOnlyList<ImportResult> results = await ImportAsync(new ImportRequest { Items = items, DryRun = dryRun });

        Assert.Equal([ImportOutcome.Made, ImportOutcome.Lost, ImportOutcome.Made], results.Select(result => result.Outcome));
        Assert.Contains("encryption-key add --name my-key", results[1].Reason, StringComparison.Ordinal);

        ImportedBucket Bucket(string key) => new()
        {
            Name = $"five-{key}{(dryRun ? 1 : 2)}",
            Settings = new Dictionary<string, string>
            {
                ["encryption"] = "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
                    + $"<SSEAlgorithm>aws:kms</SSEAlgorithm><KMSMasterKeyID>{key}</KMSMasterKeyID>"
                    + "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>",
            },
        };
    }

    [Fact]
    public async Task Key_that_an_import_disabled_should_not_get_its_sessions_back()
    {
        var key = new ImportedKey { Name = "six-key", Secret = "secret of six-key" };
        await ImportAsync(new ImportRequest { Items = [key] });
        var signer = new AccessKey(key.Name, key.Secret, WireDoor.Main.Account);
        AccessKey session = door.Session(await door.SendAsync(signer, "GetSessionToken"));
        Assert.Equal("200", await door.S3Async(session, "GET", "/"));

        await ImportAsync(new ImportRequest { Items = [key with { Inactive = true }], Replace = true });
        await ImportAsync(new ImportRequest { Items = [key], Replace = true });

        Assert.Equal("200", await door.S3Async(signer, "GET", "/"));
        Assert.StartsWith("40", await door.S3Async(session, "GET", "/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_larger_than_a_command_should_be_done_in_parts()
    {
        string text = $$"""{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::{{new string('x', 18_000)}}"}]}""";
        ImportedItem[] items = [.. Enumerable.Range(0, 30).Select(i => new ImportedPolicy { Name = $"four-{i}", Text = text })];
        Assert.All(await ImportAsync(new ImportRequest { Items = items }), result => Assert.Equal(ImportOutcome.Made, result.Outcome));
        Assert.All(await ImportAsync(new ImportRequest { Items = items }), result => Assert.Equal(ImportOutcome.Same, result.Outcome));
    }

    // A user in a group that may write but for secrets, one who is disabled, a reader's service account, and two keys of the root. # is the prefix.
    private void Fill(string prefix)
    {
        foreach ((string file, string text) in new[]
        {
            ("policies.json", """{"#all":ALL,"#rw":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::#photos/*"]},{"Effect":"Deny","Action":["s3:PutObject"],"Resource":["arn:aws:s3:::#photos/secret/*"]}]}}"""),
            ("users.json", """{"#alice":{"secretKey":"secret of #alice","status":"enabled"},"#bob":{"secretKey":"secret of #bob","status":"disabled"}}"""),
            ("groups.json", """{"#dev":{"version":1,"status":"enabled","members":["#alice"]}}"""),
            ("group_mappings.json", """{"#dev":{"version":1,"policy":"#rw"}}"""),
            ("user_mappings.json", """{"#alice":{"version":1,"policy":"#all"}}"""),
            ("svcaccts.json", """
                {"#reader":{"parent":"#alice","secretKey":"secret of #reader","claims":{"sa-policy":"embedded-policy"},"status":"on","name":"r","expiration":"1970-01-01T00:00:00Z",
                  "sessionPolicy":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::*"]}]}},
                "#root-reader":{"parent":"minioadmin","secretKey":"secret of #root-reader","claims":{"sa-policy":"embedded-policy"},"status":"on",
                  "sessionPolicy":{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::*"]}]}},
                "#root-key":{"parent":"minioadmin","secretKey":"secret of #root-key","claims":{"sa-policy":"embedded-policy"},"sessionPolicy":{"Version":"","Statement":null},"status":"on","expiration":"1970-01-01T00:00:00Z"}}
                """),
        })
            _export.Iam[file] = text.Replace("ALL", MinioExport.ReadWrite, StringComparison.Ordinal).Replace("#", prefix, StringComparison.Ordinal);
        string everybody = """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["*"]},"Action":["s3:GetObject"],"Resource":["arn:aws:s3:::#photos/*"]}]}""".Replace("#", prefix, StringComparison.Ordinal);
        _export.Write(
            "buckets.zip", ($"{prefix}photos/policy.json", Encoding.UTF8.GetBytes(everybody)), ($"{prefix}photos/notification.xml", "<NotificationConfiguration/>"u8.ToArray()),
            ($"{prefix}photos/tagging.xml", Encoding.UTF8.GetBytes(Tags)), ($"{prefix}photos/object-lock.xml", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>"u8.ToArray()),
            ($"{prefix}photos/versioning.xml", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"u8.ToArray()));
    }

    private Task<IReadOnlyList<ImportResult>> ImportAsync(bool dryRun = false, bool replace = false)
    {
        string iam = _export.WriteIam();
        var import = MinioImport.Read(iam, Path.Combine(Path.GetDirectoryName(iam)!, "buckets.zip"), "minioadmin", DateTimeOffset.UtcNow);
        Assert.All(import.Losses, loss => Assert.Contains("can access only "
            + "current versions in Predastore", loss.Reason, StringComparison.Ordinal));
        return ImportAsync(new ImportRequest { DryRun = dryRun, Replace = replace, Items = import.Items });
    }

    private async Task<IReadOnlyList<ImportResult>> ImportAsync(ImportRequest request)
    {
        var admin = new IdentityAdmin(door.Door.Gate, WireDoor.Main.Account.Id);
        return (await admin.Actions().AskAsync(IdentityActions.Import, request)).Results;
    }

    private Task<string> S3Async(string key, string method, string path) => door.S3Async(new AccessKey(key, $"secret of {key}", WireDoor.Main.Account), method, path);
}
