using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>What a revoked key or user has created.</summary>
public sealed class RevocationSpecs : IAsyncLifetime
{
    private const string Works = "200", DisableAnn = "SetKeyStatus AccessKeyId=ann-key Status=Inactive";

    private const string SetRemote = "remote/set {'name':'far','address':'https://127.0.0.1:1','keyId':'id','secret':'a-secret',"
        + "'skipTest':true,'allow':[{'account':'111111111111','pattern':'*'}]}";

    private static readonly AccessKey Ann = new("ann-key", "the-secret-of-ann", WireDoor.Main.Account);

    private readonly IamDoor _door = new()
    {
        Actions = gate =>
            [.. new IdentityAdmin(gate, MainAccount).Actions(), .. new RemoteAdmin(gate, (_, _) => Task.CompletedTask).Actions()],
    };

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        await _door.RequireAsync(
            $"SetUser UserName=ann AccessKeyId={Ann.Id} SecretAccessKey={Ann.Secret} Policies.member.1=ClusterAdministrator");
    }

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [InlineData(DisableAnn, Ended)]
    [InlineData("RemoveKey AccessKeyId=ann-key", Ended)]
    [InlineData("iam UpdateAccessKey UserName=ann AccessKeyId=ann-key Status=Inactive", Ended)]
    [InlineData("iam DeleteAccessKey UserName=ann AccessKeyId=ann-key", Ended)]
    [InlineData("mc POST update-service-account?accessKey=ann-key {'newStatus':'off'}", Ended)]
    [InlineData("mc DELETE delete-service-account?accessKey=ann-key", Ended)]
    [InlineData(DisableAnn + " Created=keep", Works)]
    [InlineData("RemoveKey AccessKeyId=ann-key Created=keep", Works)]
    public async Task Revocation_should_reach_the_end_of_a_chain_of_keys(string revocation, string outcome)
    {
        AccessKey middle = await CreateAsync(Ann, "AddKey UserName=ann"), last = await CreateAsync(middle, "AddKey UserName=ann");
        AccessKey unrelated = await CreateAsync(WireDoor.Main, "AddKey UserName=ann");
        await MustAsync(last, $"iam DeleteAccessKey AccessKeyId={middle.Id}");

        await _door.RequireAsync(revocation);

        Assert.Equal([Ended, outcome, Works], await TryAsync(Ann, last, unrelated));
    }

    [Theory]
    [InlineData(DisableAnn)]
    [InlineData("SetUserStatus UserName=ann Status=Inactive")]
    [InlineData("mc PUT set-user-status?accessKey=ann&status=disabled")]
    [InlineData("RemoveUser UserName=ann Created=revoke")]
    [InlineData("RemoveKey AccessKeyId=ann-key Created=revoke")]
    public async Task Revocation_should_cover_root_keys_other_accounts_and_remotes(string revocation)
    {
        AccessKey[] keys = await CreateAllAsync();

        await _door.RequireAsync(revocation);

        Assert.Equal([Ended, Ended, Ended], await TryAsync(keys));
        Assert.Equal((0, 0), await OpenRemotesAsync());
    }

    [Theory]
    [InlineData("RemoveUser UserName=ann")]
    [InlineData("RemoveKey AccessKeyId=ann-key")]
    [InlineData("mc DELETE remove-user?accessKey=ann")]
    public async Task Removal_should_list_what_was_created_and_need_a_decision(string removal)
    {
        AccessKey[] keys = await CreateAllAsync();

        RawAnswer refusal = await _door.Request(WireDoor.Main, removal).SendAsync();

        Assert.Equal(409, refusal.Status);
        Assert.All(
            [$"{keys[0].Id} of the root", $"{keys[1].Id} of bob", "remote far at https://127.0.0.1:1", "replication key near"],
            part => Assert.Contains(part, refusal.Body));
        await _door.RequireAsync("RemoveUser UserName=ann Created=keep");
        Assert.Equal([Works, Works, Works], await TryAsync(keys));
        Assert.Equal((1, 1), await OpenRemotesAsync());
    }

    [Fact]
    public async Task Removal_should_be_refused_while_the_key_of_another_site_remains()
    {
        await MustAsync(Ann, "remote/accept {'name':'standby','site':true}");

        RawAnswer refusal = await _door.Request(WireDoor.Main, "RemoveUser UserName=ann Created=revoke").SendAsync();

        Assert.Equal((409, Works), (refusal.Status, await _door.ListAsync(Ann)));
        Assert.Contains("site leave", refusal.Body);
    }

    [Fact]
    public async Task Removal_should_be_refused_while_a_migration_from_the_remote_runs()
    {
        await MustAsync(Ann, SetRemote);
        var start = new ChangeMove { Bucket = await _door.Door.BucketAsync(), Start = "far" };
        Assert.Equal(ResultCode.ResultOk, (await _door.Door.Store.ExecuteAsync(new() { ChangeMove = start }, default)).Code);

        RawAnswer refusal = await _door.Request(WireDoor.Main, "RemoveUser UserName=ann Created=revoke").SendAsync();

        Assert.Equal((409, Works), (refusal.Status, await _door.ListAsync(Ann)));
        Assert.Contains("the migration source far", refusal.Body);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Rotation_should_keep_what_the_old_key_has_created(bool signsWithOld)
    {
        AccessKey ofBob = await CreateAsync(Ann, "AddUser UserName=bob Policies.member.1=AmazonS3FullAccess");
        AccessKey next = await CreateAsync(Ann, "AddKey UserName=ann");

        await MustAsync(signsWithOld ? Ann : next, "iam DeleteAccessKey AccessKeyId=ann-key");

        Assert.Equal([Ended, Works, Works], await TryAsync(Ann, next, ofBob));
        await _door.RequireAsync("RemoveUser UserName=ann Created=revoke");
        Assert.Equal([Ended], await TryAsync(ofBob));
    }

    [Fact]
    public async Task Rotations_should_not_reach_the_limit_of_a_chain()
    {
        AccessKey key = Ann;
        for (int count = 0; count < 55; count++)
        {
            AccessKey next = await CreateAsync(key, "AddKey UserName=ann");
            await MustAsync(next, $"iam DeleteAccessKey AccessKeyId={key.Id}");
            key = next;
        }

        Assert.Equal([Works], await TryAsync(key));
    }

    [Fact]
    public async Task Caller_should_keep_their_own_key_and_what_it_has_created()
    {
        AccessKey ofRoot = await CreateAsync(Ann, "AddKey");
        AccessKey bob = await CreateAsync(Ann, "AddUser UserName=bob Policies.member.1=ClusterAdministrator");
        AccessKey byBob = await CreateAsync(bob, "AddKey");

        string response = await MustAsync(bob, "RemoveUser UserName=ann Created=revoke");

        Assert.Equal([Ended, Works, Works], await TryAsync(ofRoot, bob, byBob));
        Assert.Contains($"Also disabled: the key {ofRoot.Id} of the root.", response);
        Assert.Contains($"Your own key {bob.Id}", response);
    }

    [Fact]
    public async Task Enabling_should_bring_back_only_on_request_and_only_what_went_with_the_key()
    {
        AccessKey[] keys = await CreateAllAsync();
        await _door.RequireAsync($"SetKeyStatus AccessKeyId={keys[0].Id} Status=Inactive");
        await _door.RequireAsync(DisableAnn, "SetKeyStatus AccessKeyId=ann-key Status=Active");
        Assert.Equal([Ended, Ended, Ended], await TryAsync(keys));

        await _door.RequireAsync("SetKeyStatus AccessKeyId=ann-key Status=Active WithCreated=true");

        Assert.Equal([Ended, Works, Works], await TryAsync(keys));
    }

    [Fact]
    public async Task Key_from_a_role_session_should_end_with_the_key_that_assumed_the_role()
    {
        await _door.RequireAsync("AddUser UserName=bob Policies.member.1=AmazonS3FullAccess");
        AccessKey session = await _door.AssumeAsync(Ann, (await _door.RoleAsync()).Arn);
        IamReply made = await _door.SendAsync(session, "CreateAccessKey", ("UserName", "bob"));
        var key = new AccessKey(made["AccessKeyId"], made["SecretAccessKey"], Ann.Account);
        Assert.Equal([Works], await TryAsync(key));

        await _door.RequireAsync(DisableAnn);

        Assert.Equal([Ended], await TryAsync(key));
    }

    // The store of the test fails every command above its level.
    [Fact]
    public async Task Upgrade_that_is_not_finished_should_record_no_creators()
    {
        _door.Door.Store.FeatureLevel = Feature.Creators - 1;

        Assert.Equal([Works, Works, Works], await TryAsync(await CreateAllAsync()));
    }

    private async Task<AccessKey[]> CreateAllAsync()
    {
        await MustAsync(Ann, SetRemote);
        await MustAsync(Ann, "remote/accept {'name':'near','buckets':['*']}");
        return
        [
            await CreateAsync(Ann, "AddKey"), await CreateAsync(Ann, "AddUser UserName=bob Policies.member.1=AmazonS3FullAccess"),
            await CreateAsync(Ann, "identity/change {'account':'222222222222','action':'AddKey','parameters':{}}"),
        ];
    }

    private async Task<(int, int)> OpenRemotesAsync() => (
        (await _door.Door.Store.QueryAsync(new() { ListMoves = new() }, default)).Moves.Remotes.Single().Allows.Count,
        (await _door.Door.Store.QueryAsync(new() { ListLinkKeys = new() }, default)).Links.Keys.Single().Buckets.Count);

    private async Task<string> MustAsync(AccessKey caller, string line)
    {
        RawAnswer response = await _door.Request(caller, line).SendAsync();
        Assert.True(response.Status < 300, $"{line}: {response.Body}");
        return response.Body;
    }

    private async Task<AccessKey> CreateAsync(AccessKey caller, string line)
    {
        JsonNode made = JsonNode.Parse(await MustAsync(caller, line))!["result"]!;
        return new AccessKey($"{made["AccessKeyId"]}", $"{made["SecretAccessKey"]}", Ann.Account);
    }

    private Task<string[]> TryAsync(params AccessKey[] keys) => Task.WhenAll(keys.Select(_door.ListAsync));
}
