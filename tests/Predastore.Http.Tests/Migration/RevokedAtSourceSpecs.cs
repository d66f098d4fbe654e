using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Users;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Minio;

namespace Predastore.Http.Tests.Migration;

/// <summary>Access that was taken away at the source is gone after the cutover, and so is what was taken away here.</summary>
public sealed class RevokedAtSourceSpecs : IAsyncLifetime
{
    private const uint FormerLevel = Feature.SafeMigrations - 1;
    private const string Lifecycle = "<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Prefix></Prefix>"
        + "</Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>";

    private static readonly string Narrow = Policy("Allow", "s3:GetObject"), Denial = Policy("Deny", "s3:*");

    // Each names a key that works before, and a change of MinIO after which it does not.
    private static readonly Dictionary<string, (string Key, Action<Dictionary<string, string>> Change)> Revocations = new()
    {
        ["removed user"] = ("ann", iam => iam["users.json"] = Users(("bob", "enabled"))),
        ["disabled user"] = ("ann", iam => iam["users.json"] = Users(("ann", "disabled"), ("bob", "enabled"))),
        ["new secret"] = ("ann", iam => iam["users.json"] = iam["users.json"].Replace("secret-of-ann", "another-secret")),
        ["detached policy"] = ("ann", iam => iam["user_mappings.json"] = "{}"),
        ["removed policy"] = ("ann", iam => iam["policies.json"] = "{}"),
        ["narrowed policy"] = ("ann", iam => iam["policies.json"] = $$"""{"wide":{{Narrow}}}"""),
        ["attached denial"] = ("ann", iam => (iam["policies.json"], iam["user_mappings.json"])
            = ($$"""{"wide":{{MinioExport.ReadWrite}},"stop":{{Denial}}}""", """{"ann":{"policy":"wide,stop"}}""")),
        ["left group"] = ("bob", iam => iam["groups.json"] = """{"team":{"status":"enabled","members":[]}}"""),
        ["removed group"] = ("bob", iam => (iam["groups.json"], iam["group_mappings.json"]) = ("{}", "{}")),
        ["disabled group"] = ("bob", iam => iam["groups.json"] = """{"team":{"status":"disabled","members":["bob"]}}"""),
        ["removed key"] = ("app", iam => iam["svcaccts.json"] = "{}"),
        ["disabled key"] = ("app", iam => iam["svcaccts.json"] = Accounts(app: "'status':'off'")),
        ["expired key"] = ("app", iam => iam["svcaccts.json"] = Accounts(app: "'expiration':'2001-01-01T00:00:00Z'")),
        ["narrowed key"] = ("app", iam => iam["svcaccts.json"] = Accounts(app: $"'sessionPolicy':{Narrow}")),
        ["disabled root key"] = ("tool", iam => iam["svcaccts.json"] = Accounts(tool: "'status':'off'")),
    };

    private ScriptedMinio _minio = null!;

    public static TheoryData<string, bool, uint> Cases
    {
        get
        {
            TheoryData<string, bool, uint> cases = [];
            foreach (string name in Revocations.Keys)
            {
                cases.Add(name, false, FeatureLevels.Max);
                cases.Add(name, true, FeatureLevels.Max);
                cases.Add(name, false, FormerLevel);
            }

            return cases;
        }
    }

    public async Task InitializeAsync()
    {
        _minio = await ScriptedMinio.StartAsync();
        _minio.Iam["policies.json"] = $$"""{"wide":{{MinioExport.ReadWrite}}}""";
        _minio.Iam["users.json"] = Users(("ann", "enabled"), ("bob", "enabled"));
        _minio.Iam["groups.json"] = """{"team":{"status":"enabled","members":["bob"]}}""";
        _minio.Iam["user_mappings.json"] = """{"ann":{"policy":"wide"}}""";
        _minio.Iam["group_mappings.json"] = """{"team":{"policy":"wide"}}""";
        _minio.Iam["svcaccts.json"] = Accounts();
        (_minio.Settings["policy.json"], _minio.Settings["lifecycle.xml"]) = (Public("s3:ListBucket"), Lifecycle);
    }

    public async Task DisposeAsync() => await _minio.DisposeAsync();

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Revocation_should_carry_over(string revocation, bool replaces, uint level)
    {
        (string key, Action<Dictionary<string, string>> change) = Revocations[revocation];
        _minio.Door.Store.FeatureLevel = level;
        _minio.Settings.Remove("policy.json");
        await _minio.MigrateAsync(root: "minioadmin");
        Assert.Equal(200, await _minio.ListAsync(key));

        change(_minio.Iam);
        if (replaces)
            await _minio.MigrateAsync(replace: true);
        await _minio.CutOverAsync();

        Assert.Equal(403, await _minio.ListAsync(key));
        if (revocation is not ("disabled root key" or "removed key"))
            Assert.Equal(200, await _minio.ListAsync("tool"));
    }

    [Theory]
    [InlineData(false, FeatureLevels.Max, FeatureLevels.Max)]
    [InlineData(true, FeatureLevels.Max, FeatureLevels.Max)]
    [InlineData(false, FormerLevel, FeatureLevels.Max)]
    [InlineData(false, FormerLevel, FormerLevel)]
    public async Task Removed_settings_and_users_should_be_gone_whenever_the_migration_began(bool replaces, uint began, uint ends)
    {
        _minio.Door.Store.FeatureLevel = began;
        await _minio.MigrateAsync();
        Assert.Equal((200, true), (await _minio.ListAsync(null), await HasLifecycleAsync()));

        _minio.Door.Store.FeatureLevel = ends;
        _minio.Settings.Remove("policy.json");
        _minio.Settings.Remove("lifecycle.xml");
        Revocations["removed user"].Change(_minio.Iam);
        if (replaces)
            await _minio.MigrateAsync(replace: true);
        string said = string.Concat((await _minio.CutOverAsync()).Warnings);

        Assert.Equal((403, false, 403), (await _minio.ListAsync(null), await HasLifecycleAsync(), await _minio.ListAsync("ann")));
        Assert.Equal(!replaces, said.Contains("policy was removed") && said.Contains("user ann: It was removed"));
    }

    [Fact]
    public async Task Narrowed_bucket_policy_should_carry_over()
    {
        await _minio.MigrateAsync();
        _minio.Settings["policy.json"] = Public("s3:GetBucketLocation");

        await _minio.CutOverAsync();

        Assert.Equal(403, await _minio.ListAsync(null));
    }

    [Fact]
    public async Task Changes_on_this_cluster_should_stay_beside_those_of_the_source()
    {
        await _minio.MigrateAsync(root: "minioadmin");
        await _minio.Door.AsMain().DeleteBucketPolicyAsync("photos");
        await _minio.Door.McAsync("PUT set-user-status?accessKey=bob&status=disabled");
        await ChangeAsync("RemoveKey", new() { ["AccessKeyId"] = "tool" });
        await ChangeAsync("SetUser", new()
        {
            ["UserName"] = "eve",
            ["AccessKeyId"] = "eve",
            ["SecretAccessKey"] = "secret-of-eve",
            ["Policies.member.1"] = "wide",
        });
        Revocations["detached policy"].Change(_minio.Iam);

        await _minio.CutOverAsync();

        int[] statuses = await Task.WhenAll(new[] { null, "bob", "tool", "ann", "eve" }.Select(key => _minio.ListAsync(key)));
        Assert.Equal([403, 403, 403, 403, 200], statuses);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Change_in_both_stores_should_stop_the_cutover_until_an_administrator_decides(bool keeps)
    {
        _minio.Settings.Remove("policy.json");
        await _minio.MigrateAsync();
        await ImportAsync(new ImportedPolicy { Name = "wide", Text = Policy("Allow", "s3:List*") });
        Revocations["narrowed policy"].Change(_minio.Iam);

        Assert.Contains("The policy wide", await RefusalAsync());
        Assert.Contains("The policy wide", await RefusalAsync());
        if (!keeps)
            await _minio.MigrateAsync(replace: true);
        await _minio.CutOverAsync(keeps);

        Assert.Equal(keeps ? 200 : 403, await _minio.ListAsync("ann"));
    }

    [Theory]
    [InlineData("export-iam", "admin:ExportIAM")]
    [InlineData("export-bucket-metadata policy", "policy cannot be read")]
    public async Task Cutover_should_refuse_what_it_cannot_check(string denied, string reason)
    {
        await _minio.MigrateAsync();
        _minio.Denied = denied.Split(' ');

        Assert.Contains(reason, await RefusalAsync());
    }

    [Fact]
    public async Task Migration_without_users_should_need_no_export()
    {
        _minio.Denied = ["export-iam"];
        await _minio.Actions.AskAsync(MigrationActions.Start, new MigrationStart("old") { NoUsers = true });

        await _minio.CutOverAsync();

        Assert.Equal(MigrationPhase.CutOver, (await _minio.BucketAsync()).Move.Phase);
    }

    [Fact]
    public async Task Key_of_an_archive_that_the_source_lacks_should_need_a_decision()
    {
        await ImportAsync(new ImportedKey { Name = "eve", Secret = "secret-of-eve" });
        await _minio.MigrateAsync();

        Assert.Contains("The key eve", await RefusalAsync());
        await _minio.CutOverAsync(keepsDifferences: true);

        Assert.Equal(200, await _minio.ListAsync("eve"));
    }

    [Fact]
    public async Task Policy_from_before_the_migration_that_the_source_lacks_should_need_a_decision()
    {
        await _minio.Door.AsMain().PutBucketAsync("photos");
        await _minio.Door.AsMain().PutBucketPolicyAsync("photos", _minio.Settings["policy.json"]);
        _minio.Settings.Remove("policy.json");
        await _minio.MigrateAsync();

        Assert.Contains("Its setting policy differs", await RefusalAsync());
        await _minio.MigrateAsync(replace: true);
        await _minio.CutOverAsync();

        Assert.Equal(403, await _minio.ListAsync(null));
    }

    [Fact]
    public async Task Disabled_user_should_lose_the_keys_of_this_cluster_too()
    {
        await _minio.MigrateAsync();
        await ChangeAsync(
            "ImportAccessKey", new() { ["UserName"] = "ann", ["AccessKeyId"] = "own", ["SecretAccessKey"] = "secret-of-own" });
        Assert.Equal(200, await _minio.ListAsync("own"));
        Revocations["disabled user"].Change(_minio.Iam);

        await _minio.CutOverAsync();

        Assert.Equal(403, await _minio.ListAsync("own"));
    }

    [Fact]
    public async Task Source_that_has_lost_its_volume_should_take_no_user_away()
    {
        await _minio.MigrateAsync();
        (_minio.Created, _minio.Iam["users.json"]) = ("2026-01-01T00:00:00.000Z", "{}");
        _minio.Settings.Remove("lifecycle.xml");

        Assert.Contains(MigrationRow.SourceChanged, await RefusalAsync());
        await Assert.ThrowsAsync<AdminException>(() => _minio.MigrateAsync(replace: true));
        await Assert.ThrowsAsync<AdminException>(
            () => _minio.Actions.AskAsync(MigrationActions.Cut, new MigrationCutover("old", Force: true)));
        Assert.Equal((200, true), (await _minio.ListAsync("ann"), await HasLifecycleAsync()));

        await _minio.Actions.AskAsync(MigrationActions.Follow, new MigrationChoice("old"));
        await _minio.CutOverAsync();
        Assert.Equal(403, await _minio.ListAsync("ann"));
    }

    private static string Policy(string effect, string action)
        => $$"""{"Version":"2012-10-17","Statement":[{"Effect":"{{effect}}","Action":["{{action}}"],"""
            + "\"Resource\":[\"arn:aws:s3:::*\"]}]}";

    private static string Public(string action) => Policy("Allow", action)
        .Replace("\"Action\"", "\"Principal\":{\"AWS\":[\"*\"]},\"Action\"").Replace(":::*", ":::photos");

    private static string Users(params (string Name, string Status)[] users) => Json(
        users.Select(user => $"'{user.Name}':{{'secretKey':'secret-of-{user.Name}','status':'{user.Status}'}}"));

    private static string Accounts(string app = "'status':'on'", string tool = "'status':'on'") => Json(
    [
        $"'app':{{'parent':'ann','secretKey':'secret-of-app',{app}}}",
        $"'tool':{{'parent':'minioadmin','secretKey':'secret-of-tool',{tool}}}",
    ]);

    private static string Json(IEnumerable<string> members) => $"{{{string.Join(',', members)}}}".Replace('\'', '"');

    private async Task<bool> HasLifecycleAsync()
        => (await _minio.BucketAsync()).Documents.Keys.Any(name => name.StartsWith("lifecycle", StringComparison.Ordinal));

    private async Task<string> RefusalAsync()
    {
        AdminException refusal = await Assert.ThrowsAsync<AdminException>(() => _minio.CutOverAsync());
        Assert.Equal((AdminFault.Refused, MigrationPhase.Copying), (refusal.Fault, (await _minio.BucketAsync()).Move.Phase));
        return refusal.Message;
    }

    private Task<ImportAnswer> ImportAsync(params ImportedItem[] items)
        => _minio.Actions.AskAsync(IdentityActions.Import, new ImportRequest { Replace = true, Items = items });

    private Task<IdentityAnswer> ChangeAsync(string action, Dictionary<string, string> parameters)
        => _minio.Actions.AskAsync(IdentityActions.Change, new IdentityCall { Action = action, Parameters = parameters });
}
