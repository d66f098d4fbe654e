using Predastore.Http.Admin;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Admin.Reviews;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Minio;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using Predastore.Testing;

namespace Predastore.Http.Tests.Minio;

/// <summary>Unusual imports of LDAP mappings and admin policies, and what an imported directory user may do.</summary>
[Trait("Tier", "Full")]
public sealed class LdapImportSpecs : IAsyncLifetime, IDisposable
{
    private static readonly AccessKey Alice = new("alice-key", "a-long-secret", WireDoor.Main.Account);

    private readonly IamDoor _iam = new();
    private readonly MinioExport _export = new();
    private Slapd? _slapd;

    public Task InitializeAsync()
    {
        string dn = Slapd.DnOf("alice");
        Set("stsuser_mappings", dn, "{'policy':'readwrite'}");
        Set("svcaccts", Alice.Id,
            $"{{'parent':'{dn}','secretKey':'{Alice.Secret}','claims':{{'ldapUser':'{dn}','ldapUsername':'ALICE'}}}}");
        return _iam.InitializeAsync();
    }

    public Task DisposeAsync() => _iam.DisposeAsync();

    public void Dispose()
    {
        _export.Dispose();
        _slapd?.Dispose();
    }

    [Fact]
    public async Task Key_should_work_only_after_the_directory_has_confirmed_its_user()
    {
        Assert.Matches("has no access.*LDAP is not configured", await ImportAsync());
        Assert.StartsWith("403", await _iam.S3Async(Alice, "GET", "/"), StringComparison.Ordinal);

        await ConfigureAsync();

        Assert.Equal("200", await _iam.S3Async(Alice, "GET", "/"));
    }

    [Fact]
    public async Task Review_of_a_bucket_should_list_the_group_and_its_known_member()
    {
        await ConfigureAsync();
        Set("group_mappings", Slapd.Developers, "{'policy':'readwrite'}");
        await ImportAsync();
        Assert.Equal("200", await _iam.S3Async(Alice, "PUT", "/shared"));
        IEnumerable<AdminAction> reviews = new ReviewAdmin(_iam.Door.Gate, Alice.Account.Id).Actions();

        BucketReview bucket = await reviews.AskAsync(ReviewActions.Bucket, new("shared"));
        UserReview alice = await reviews.AskAsync(ReviewActions.User, new("ldap:alice"));

        Assert.Equal(
            ["root yes", "user yes", "group yes"], bucket.Callers.Select(one => $"{one.Kind} {one.Permissions.Write.Allowed}"));
        Assert.Equal((bucket.Callers[1].Name, bucket.Callers[2].Name), (alice.Name, alice.Groups.Single()));
        Assert.Equal("shared", alice.Buckets.Single().Name);
    }

    [Fact]
    public async Task Local_user_of_a_MinIO_with_LDAP_should_stay_behind()
    {
        await ConfigureAsync();
        Set("users", "old", "{'secretKey':'a-long-secret','policy':'readwrite'}");

        Assert.Matches("user old Lost A MinIO with LDAP", await ImportAsync());
        Assert.Equal("403 InvalidAccessKeyId", await _iam.S3Async(Alice with { Id = "old" }, "GET", "/"));
    }

    [Fact]
    public async Task Group_whose_mapping_does_not_fit_should_lock_its_members_out()
    {
        await ConfigureAsync();
        string[] names = ["readwrite", .. Enumerable.Range(0, 20).Select(number => $"p{number}")];
        _export.Iam["policies.json"] = $"{{{string.Join(',', names.Select(name => $"\"{name}\":{MinioExport.ReadWrite}"))}}}";
        Set("group_mappings", Slapd.Developers, $"{{'policy':'{string.Join(',', names)}'}}");

        Assert.Matches("imported as disabled", await ImportAsync());
        Assert.StartsWith("403", await _iam.S3Async(Alice, "GET", "/"), StringComparison.Ordinal);
        await _iam.Door.McAsync($"PUT set-group-status?status=enabled&group={Uri.EscapeDataString(Slapd.Developers)}");
        Assert.Equal("200", await _iam.S3Async(Alice, "GET", "/"));
    }

    [Fact]
    public async Task Mapping_with_a_second_spelling_should_not_apply()
    {
        await ConfigureAsync();
        Set("stsuser_mappings", $"UID=Alice, {Slapd.People}", $"{{'policy':'readwrite'}},'{Slapd.DnOf("alice")}':{{}}");

        Assert.Matches("UID=Alice.*another spelling", await ImportAsync());
        Assert.Equal("403 AccessDenied", await _iam.S3Async(Alice, "PUT", "/bucket"));
    }

    [Theory]
    [InlineData("iam:CreateAccessKey")]
    [InlineData("admin:CreateServiceAccount")]
    public async Task Directory_user_should_create_own_keys_through_both_APIs_unless_denied(string denied)
    {
        await ConfigureAsync();
        await ImportAsync();
        await _iam.UserAsync("other");
        Assert.Equal((200, 200), await CreateKeysAsync());
        Assert.Equal(3, (await _iam.SendAsync(Alice, "ListAccessKeys")).All("AccessKeyId").Length);
        Assert.Equal(403, (await _iam.SendAsync(Alice, "CreateAccessKey", ("UserName", "other"))).Status);

        await _iam.DoneAsync("PutUserPolicy",
            ("UserName", "ldap:alice"), ("PolicyName", "no"), ("PolicyDocument", IamDoor.Policy("Deny", denied, "*")));

        Assert.Equal((403, 403), await CreateKeysAsync());

        async Task<(int, int)> CreateKeysAsync() => ((await _iam.SendAsync(Alice, "CreateAccessKey")).Status,
            (await _iam.Door.Mc("PUT add-service-account", "{}", Alice).SendAsync()).Status);
    }

    [Fact]
    public async Task Directory_user_should_reach_only_their_own_keys()
    {
        await ConfigureAsync();
        await ImportAsync();
        await _iam.Door.McAsync("PUT idp/ldap/add-service-account", "{'targetUser':'bob','accessKey':'bob-key'}");
        (string Line, string Body, int Status)[] calls =
        [
            ("GET idp/ldap/list-access-keys?userDN=alice", "", 200), ("GET idp/ldap/list-access-keys?userDN=bob", "", 403),
            ("GET list-access-keys-bulk?listType=all&all=true", "", 403), ("GET info-access-key?accessKey=bob-key", "", 404),
            ("PUT add-service-account", $"{{'targetUser':'{WireDoor.Main.Id}'}}", 403),
            ("DELETE delete-service-account?accessKey=bob-key", "", 404),
            ("POST update-service-account?accessKey=alice-key", "{}", 403),
            ("DELETE delete-service-account?accessKey=alice-key", "", 204),
        ];
        foreach ((string line, string body, int status) in calls)
            Assert.Equal((line, status), (line, (await _iam.Door.Mc(line, body, Alice).SendAsync()).Status));
    }

    [Fact]
    public async Task Policy_should_be_detachable_while_the_directory_is_offline()
    {
        string change = $"{{'group':'{Slapd.Developers.ToUpperInvariant()}','policies':['consoleAdmin']}}";
        await ConfigureAsync();
        await ImportAsync();
        await _iam.Door.McAsync("POST idp/ldap/policy/attach", change);
        Assert.Equal(200, (await _iam.Door.Mc("GET groups", "", Alice).SendAsync()).Status);

        _slapd!.Stop();
        await _iam.Door.McAsync("POST idp/ldap/policy/detach", change);

        Assert.Equal(403, (await _iam.Door.Mc("GET groups", "", Alice).SendAsync()).Status);
    }

    [Fact]
    public async Task Repeated_import_should_restore_a_detached_last_policy_only_with_replace()
    {
        await ImportAsync();
        await ConfigureAsync();
        await _iam.Door.McAsync("POST idp/ldap/policy/detach", $"{{'user':'{Slapd.DnOf("alice")}','policies':['readwrite']}}");

        Assert.Matches("Differs Its policies are none in this store", await ImportAsync());
        Assert.Equal("403 AccessDenied", await _iam.S3Async(Alice, "PUT", "/bucket"));
        await ImportAsync(replace: true);
        Assert.Equal("200", await _iam.S3Async(Alice, "GET", "/"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Repeated_import_should_not_restore_the_mapping_of_a_removed_user(bool hasReturned)
    {
        await ConfigureAsync();
        await ImportAsync();
        await _iam.AdminAsync("RemoveUser", ("UserName", "ldap:alice"));

        // Like a sign-in, this creates a new row without policies.
        if (hasReturned)
            await _iam.Door.McAsync("PUT idp/ldap/add-service-account", "{'targetUser':'alice'}");

        Assert.Matches("user ldap:\\S+ Lost .* was removed", await ImportAsync());
        Assert.Equal("403 InvalidAccessKeyId", await _iam.S3Async(Alice, "GET", "/"));

        // It would work without the policies of the source, which may deny something.
        var newer = new ImportedKey { Name = "newer-key", User = $"ldap:{Slapd.DnOf("alice")}", Secret = Alice.Secret };
        Assert.Contains("was removed", (await SendAsync([newer])).Results.Single().Reason, StringComparison.Ordinal);
        await ImportAsync(replace: true);
        Assert.Equal("200", await _iam.S3Async(Alice, "GET", "/"));
    }

    [Theory]
    [InlineData("'ldap:username':'alice'")]
    [InlineData("'aws:username':'ALICE'")]
    [InlineData("'aws:principaltype':'AssumedRole'")]
    public async Task Deny_should_reach_a_known_directory_user_whose_name_a_local_user_has(string condition)
    {
        await _iam.UserAsync("alice");
        await ConfigureAsync();
        await _iam.Door.McAsync("PUT idp/ldap/add-service-account", "{'targetUser':'alice'}");
        Set("policies", "readwrite", "{'Statement':[{'Effect':'Allow','Action':'s3:*','Resource':'*'},"
            + "{'Effect':'Deny','Action':'s3:CreateBucket','Resource':'*','Condition':{'StringEquals':{" + condition + "}}}]}");

        Assert.Matches("login name ALICE in MinIO, and now see alice", await ImportAsync());

        Assert.Equal("200", await _iam.S3Async(Alice, "GET", "/"));
        Assert.Equal("403 AccessDenied", await _iam.S3Async(Alice, "PUT", "/bucket"));
    }

    [Fact]
    public async Task Directory_user_who_manages_keys_should_not_create_one_of_the_root()
    {
        await ConfigureAsync();
        Set("policies", "readwrite", "{'Statement':[{'Effect':'Allow','Action':'admin:CreateServiceAccount'}]}");
        await ImportAsync();
        await _iam.AdminAsync("EnableAdminPolicy", ("PolicyName", "readwrite"));

        Assert.Equal((200, 403), (await AddAsync("bob"), await AddAsync(WireDoor.Main.Id)));

        async Task<int> AddAsync(string user)
            => (await _iam.Door.Mc("PUT add-service-account", $"{{'targetUser':'{user}'}}", Alice).SendAsync()).Status;
    }

    // The texts that release 0.4.0 stored from an archive and from a volume.
    [Theory]
    [InlineData("admin:* kms:* s3:*", "Same .*To enable them, run 's3d admin policy enable-admin --name consoleAdmin")]
    [InlineData("s3:*", "Differs .*import it with --replace, and run")]
    public async Task Import_should_tell_how_to_enable_the_consoleAdmin_of_an_earlier_import(string actions, string advice)
    {
        IEnumerable<string> statements = actions.Split(' ')
            .Select(action => $$"""{"Effect":"Allow","Action":["{{action}}"],"Resource":["arn:aws:s3:::*"]}""");
        string text = $$"""{"Statement":[{{string.Join(',', statements)}}],"Version":"2012-10-17"}""";
        await SendAsync([new ImportedPolicy { Name = "consoleAdmin", Text = text }]);
        Set("policies", "consoleAdmin", StockPolicies.All["consoleAdmin"]);

        Assert.Matches($"consoleAdmin {advice}", await ImportAsync());
    }

    private void Set(string file, string name, string value)
        => _export.Iam[$"{file}.json"] = $"{{'{name}':{value}}}".Replace('\'', '"');

    private async Task ConfigureAsync()
    {
        _slapd = await Slapd.StartAsync();
        var configuration = new LdapConfiguration
        {
            Url = _slapd.Url,
            Tls = "off",
            UserBases = [Slapd.People],
            UserFilter = "(uid=%s)",
            GroupBases = [Slapd.Groups],
            GroupFilter = "(member=%d)",
        };
        var admin = new LdapAdmin(_iam.Door.Gate, Alice.Account.Id);
        await admin.Actions().AskAsync(LdapActions.Set, new LdapChange { Configuration = configuration });
        await admin.Actions().AskAsync(LdapActions.Sync, new LdapSyncRequest());
    }

    private async Task<string> ImportAsync(bool replace = false)
    {
        MinioImport import = MinioImport.Read(_export.WriteIam(), null, null, DateTimeOffset.UnixEpoch);
        return string.Join('\n', (await SendAsync(import.Items, replace)).Results.Concat(import.Losses)
            .Select(one => $"{one.Kind} {one.Name} {one.Outcome} {one.Reason} {one.Note}"));
    }

    private Task<ImportAnswer> SendAsync(IReadOnlyList<ImportedItem> items, bool replace = false)
        => new IdentityAdmin(_iam.Door.Gate, Alice.Account.Id)
            .Actions().AskAsync(IdentityActions.Import, new ImportRequest { Items = items, Replace = replace });
}
