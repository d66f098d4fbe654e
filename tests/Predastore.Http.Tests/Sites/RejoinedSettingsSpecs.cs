using Amazon.S3;
using Amazon.S3.Model;
using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Auth;
using Predastore.Http.Settings;
using Predastore.Http.Sites;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Sites;

/// <summary>Each test reads a row as the former primary's, and then gives the store another state of it.</summary>
public sealed class RejoinedSettingsSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Works = "200", FullAccess = "arn:aws:iam::aws:policy/AmazonS3FullAccess";

    private static readonly string MayAll = Statement("Allow", "s3:*"), MayList = Statement("Allow", "s3:List*");

    [Theory]
    [InlineData("disabled")]
    [InlineData("removed")]
    [InlineData("new secret")]
    [InlineData("expired")]
    [InlineData("bound")]
    public async Task Revoked_key_should_stop_working(string how)
    {
        (_, AccessKey key) = await door.UserWithAsync(MayAll);
        var theirs = new Setting { Identity = await RowAsync(IdentityType.IdentityKey, key.Id), Gone = how == "removed" };
        theirs.Identity.Inactive = how == "disabled";
        theirs.Identity.ExpiresMs = how == "expired" ? 1 : 0;
        if (how == "new secret")
            theirs.Identity.Secret = door.Door.Gate.Masters.WrapSecret("another secret"u8.ToArray());
        if (how == "bound")
            theirs.Identity.Document = ByteString.CopyFromUtf8(PolicyOf(Statement("Allow", "s3:GetObject")));
        Assert.Equal(Works, await door.ListAsync(key));

        await RestrictAsync(theirs);

        Assert.StartsWith("403", await door.ListAsync(key), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Revocation_should_cover_only_the_keys_that_were_created_since_the_failover()
    {
        (_, AccessKey key) = await door.UserWithAsync(Statement("Allow", "*"));
        AccessKey successor = await CreateAsync();
        long failoverMs = (await RowAsync(IdentityType.IdentityKey, successor.Id)).CreatedMs + 1;
        Assert.True(SpinWait.SpinUntil(() => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() > failoverMs, 10_000));
        AccessKey thief = await CreateAsync();

        var removed = new Setting { Identity = await RowAsync(IdentityType.IdentityKey, key.Id), Gone = true };
        Assert.Contains(thief.Id, await RestrictAsync(removed, failoverMs), StringComparison.Ordinal);

        Assert.Equal((Works, Ended), (await door.ListAsync(successor), await door.ListAsync(thief)));

        async Task<AccessKey> CreateAsync()
        {
            IamReply made = await door.SendAsync(key, "CreateAccessKey");
            return new AccessKey(made["AccessKeyId"], made["SecretAccessKey"], WireDoor.Main.Account);
        }
    }

    [Fact]
    public async Task User_should_keep_only_the_permissions_of_both_sites()
    {
        (string name, AccessKey key) = await door.UserWithAsync(MayList);
        string group = NewName();
        IdentityRow theirs = await NamedAsync(IdentityType.IdentityUser, name);
        await door.DoneAsync("PutUserPolicy", Form($"UserName={name}", "PolicyName=own", $"PolicyDocument={PolicyOf(MayAll)}"));
        await door.DoneAsync("AttachUserPolicy", Form($"UserName={name}", $"PolicyArn={FullAccess}"));
        await door.DoneAsync("CreateGroup", Form($"GroupName={group}"));
        await door.DoneAsync("AttachGroupPolicy", Form($"GroupName={group}", $"PolicyArn={FullAccess}"));
        await door.DoneAsync("AddUserToGroup", Form($"UserName={name}", $"GroupName={group}"));

        await RestrictAsync(new Setting { Identity = theirs });

        Assert.Equal((Works, Denied), (await door.ListAsync(key), await door.S3Async(key, "PUT", $"/{NewName()}")));
    }

    [Theory]
    [InlineData("Deny", true, Denied)]
    [InlineData("Allow", true, Works)]
    [InlineData("Allow", false, Denied)]
    public async Task Policy_of_the_former_primary_should_only_deny(string effect, bool isKnown, string listing)
    {
        (string name, AccessKey key) = await door.UserWithAsync(MayList);
        IdentityRow theirs = await NamedAsync(IdentityType.IdentityUser, name);
        var text = new PolicyVersion { Text = ByteString.CopyFromUtf8(PolicyOf(Statement(effect, "s3:*"))) };
        var policy = new IdentityRow { Kind = IdentityType.IdentityPolicy, Id = "ANPAUNSENT", Name = "new", Versions = { text } };
        theirs.Policies.Add(policy.Id);

        var change = new RejoinedSetting(new() { Identity = theirs }, isKnown ? [new() { Identity = policy }] : [], 0);
        await new RejoinedSettings(door.Door.Gate).RestrictAsync(change, default);

        Assert.Equal((listing, Denied), (await door.ListAsync(key), await door.S3Async(key, "PUT", $"/{NewName()}")));
    }

    [Fact]
    public async Task Detached_policy_should_leave_its_deny_statements()
    {
        (string name, AccessKey key) = await door.UserWithAsync(MayAll);
        IdentityRow theirs = await NamedAsync(IdentityType.IdentityUser, name);
        string text = PolicyOf(Statement("Allow", "iam:ListUsers"), Statement("Deny", "s3:ListAllMyBuckets"));
        string arn = (await door.DoneAsync("CreatePolicy", Form($"PolicyName={name}", $"PolicyDocument={text}")))["Arn"];
        await door.DoneAsync("AttachUserPolicy", Form($"UserName={name}", $"PolicyArn={arn}"));

        await RestrictAsync(new Setting { Identity = theirs });

        Assert.Equal((Denied, "AccessDenied"), (await door.ListAsync(key), await door.TryAsync(key, "ListUsers")));
        Assert.Equal(Works, await door.S3Async(key, "PUT", $"/{NewName()}"));
    }

    [Fact]
    public async Task Narrowed_policy_and_removed_role_should_carry_over()
    {
        string name = NewName();
        AccessKey key = await door.UserAsync(name);
        string text = PolicyOf(MayAll, Statement("Allow", "sts:AssumeRole"));
        string arn = (await door.DoneAsync("CreatePolicy", Form($"PolicyName={name}", $"PolicyDocument={text}")))["Arn"];
        await door.DoneAsync("AttachUserPolicy", Form($"UserName={name}", $"PolicyArn={arn}"));
        (string role, string roleArn) = await door.RoleAsync();
        AccessKey session = await door.AssumeAsync(key, roleArn);
        IdentityRow policy = await NamedAsync(IdentityType.IdentityPolicy, name);
        policy.Versions[0].Text = ByteString.CopyFromUtf8(PolicyOf(MayList, Statement("Allow", "sts:*")));
        IdentityRow old = await NamedAsync(IdentityType.IdentityRole, role);

        await RestrictAsync(new Setting { Identity = policy });
        await RestrictAsync(new() { Identity = new() { Kind = old.Kind, Id = old.Id, Account = old.Account }, Gone = true });

        Assert.Equal((Works, Denied), (await door.ListAsync(key), await door.S3Async(key, "PUT", $"/{NewName()}")));
        Assert.NotEqual(Works, await door.ListAsync(session));
        Assert.Equal("AccessDenied", await door.TryAsync(key, "AssumeRole", $"RoleArn={roleArn}", "RoleSessionName=again"));
    }

    [Fact]
    public async Task Policy_should_lose_its_admin_actions_and_keep_the_resources_of_both_sites()
    {
        string name = NewName();
        await door.DoneAsync("CreatePolicy", Form($"PolicyName={name}", $"PolicyDocument={TextWith("ours")}"));
        await door.AdminAsync("EnableAdminPolicy", ("PolicyName", name));
        IdentityRow theirs = await NamedAsync(IdentityType.IdentityPolicy, name);
        Assert.Equal(PolicyScope.Cluster, theirs.Versions[0].Scope);
        (theirs.Versions[0].Scope, theirs.Versions[0].Text) = (PolicyScope.Account, ByteString.CopyFromUtf8(TextWith("theirs")));

        await RestrictAsync(new Setting { Identity = theirs });

        PolicyVersion now = (await NamedAsync(IdentityType.IdentityPolicy, name)).Versions[^1];
        Assert.Equal(PolicyScope.Account, now.Scope);
        Assert.Contains("""["arn:aws:s3:::both/*"]""", now.Text.ToStringUtf8(), StringComparison.Ordinal);

        static string TextWith(string bucket) => PolicyOf(
            Statement("Allow", "admin:*"),
            $"{{'Effect': 'Allow', 'Action': 's3:*', 'Resource': ['arn:aws:s3:::both/*', 'arn:aws:s3:::{bucket}/*']}}");
    }

    [Fact]
    public async Task Key_that_both_sites_have_created_for_one_name_should_stay()
    {
        (string name, AccessKey key) = await door.UserWithAsync(MayAll);
        IdentityRow user = await NamedAsync(IdentityType.IdentityUser, name);
        IdentityRow theirs = await RowAsync(IdentityType.IdentityKey, key.Id);
        theirs.Owner = user.Id = "AIDAOFTHEFORMERPRIMARY";

        var change = new RejoinedSetting(new() { Identity = theirs }, [new() { Identity = user }], 0);
        Assert.Empty(await new RejoinedSettings(door.Door.Gate).RestrictAsync(change, default));

        Assert.Equal(Works, await door.ListAsync(key));
    }

    [Theory]
    [InlineData("private")]
    [InlineData("deleted")]
    [InlineData("blocked")]
    public async Task Bucket_should_stop_being_public(string state)
    {
        string bucket = await door.Door.BucketAsync();
        AmazonS3Client s3 = door.Door.AsMain();
        await s3.PutObjectAsync(new() { BucketName = bucket, Key = "k", ContentBody = "text" });
        BucketRow theirs = await BucketAsync(bucket);
        await s3.PutBucketPolicyAsync(bucket, PolicyOf(
            $"{{'Effect': 'Allow', 'Principal': '*', 'Action': 's3:GetObject', 'Resource': 'arn:aws:s3:::{bucket}/*'}}"));
        if (state == "blocked")
        {
            theirs = await BucketAsync(bucket);
            theirs.Documents[PublicAccess.Document] = ByteString.CopyFrom(RightsDocuments.BytesOf(PublicAccess.Blocked));
        }

        S3Call read = door.Door.Call("GET", $"/{bucket}/k") with { Key = null };
        Assert.Equal(200, (await read.SendAsync()).Status);

        await RestrictAsync(new Setting { Bucket = theirs, Gone = state == "deleted" }, long.MaxValue);

        Assert.Equal(403, (await read.SendAsync()).Status);
        Assert.Equal(Works, await door.S3Async(WireDoor.Main, "GET", $"/{bucket}/k"));
    }

    [Fact]
    public async Task Bucket_should_lose_the_rules_and_grants_that_the_former_primary_has_removed()
    {
        string bucket = await door.Door.BucketAsync();
        AmazonS3Client s3 = door.Door.AsMain();
        await SetRulesAsync("tmp/");
        BucketRow theirs = await BucketAsync(bucket);
        await SetRulesAsync("archive/", "tmp/");
        await s3.PutBucketAclAsync(new() { BucketName = bucket, ACL = S3CannedACL.AuthenticatedRead });

        await RestrictAsync(new Setting { Bucket = theirs });

        BucketRow now = await BucketAsync(bucket);
        Assert.Equal(("", "tmp/"), (now.Acl, Assert.Single(LifecycleOf.Rules(now)!.Rules).Prefix));
        Assert.Single((await s3.GetLifecycleConfigurationAsync(bucket)).Configuration.Rules);
        CORSRule cors = Assert.Single((await s3.GetCORSConfigurationAsync(bucket)).Configuration.Rules);
        Assert.Equal(["https://tmp"], cors.AllowedOrigins);

        async Task SetRulesAsync(params string[] prefixes)
        {
            await s3.PutLifecycleConfigurationAsync(bucket, new LifecycleConfiguration
            {
                Rules =
                [
                    .. prefixes.Select(prefix => new Amazon.S3.Model.LifecycleRule
                    {
                        Status = LifecycleRuleStatus.Enabled,
                        Filter = new() { LifecycleFilterPredicate = new LifecyclePrefixPredicate { Prefix = prefix } },
                        Expiration = new() { Days = 1 },
                    }),
                ],
            });
            await s3.PutCORSConfigurationAsync(bucket, new CORSConfiguration
            {
                Rules = [.. prefixes.Select(one
                    => new CORSRule { AllowedMethods = ["GET"], AllowedOrigins = [$"https://{one[..^1]}"] })],
            });
        }
    }

    // A repetition must find nothing left to do.
    private async Task<string> RestrictAsync(Setting theirs, long failoverMs = 0)
    {
        var settings = new RejoinedSettings(door.Door.Gate);
        string done = await settings.RestrictAsync(new(theirs, [], failoverMs), default);
        Assert.NotEmpty(done);
        Assert.Empty(await settings.RestrictAsync(new(theirs, [], failoverMs), default));
        return done;
    }

    private Task<IdentityRow> RowAsync(IdentityType kind, string id) => FindAsync(new() { Kind = kind, Id = id });

    private Task<IdentityRow> NamedAsync(IdentityType kind, string name)
        => FindAsync(new() { Kind = kind, Account = MainAccount, Folded = name });

    private async Task<IdentityRow> FindAsync(IdentityName name)
        => (await door.Door.Store.QueryAsync(new Query { FindIdentities = new() { Names = { name } } }, default))
            .Identities[0].Clone();

    private async Task<BucketRow> BucketAsync(string name)
        => (await door.Door.Store.QueryAsync(new Query { GetBucket = new() { Name = name } }, default)).Bucket.Clone();
}
