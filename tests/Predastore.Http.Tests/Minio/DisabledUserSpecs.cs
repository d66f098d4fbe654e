using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Minio;

/// <summary>Users and groups are disabled through one node, and their credentials are tried at another.</summary>
public sealed class DisabledUserSpecs(IamDoor iam) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData("set-user-status?accessKey", Ended)]
    [InlineData("set-group-status?group", "200")]
    public async Task Disabled_user_should_lose_every_credential(string call, string sessionsAfterwards)
    {
        (string user, AccessKey key) = await iam.UserWithAsync(Statement("Allow", "*"));
        await iam.Door.McAsync("PUT update-group-members", $"{{'group': '{user}', 'members': ['{user}']}}");
        AccessKey service = await iam.KeyAsync($"UserName={user}"), leaked = await iam.KeyAsync($"UserName={user}");
        await iam.Door.McAsync($"POST update-service-account?accessKey={leaked.Id}", "{'newStatus': 'off'}");
        (_, string role) = await iam.RoleAsync();
        AccessKey assumed = await iam.AssumeAsync(service, role), stranger = await iam.AssumeAsync(WireDoor.Main, role);
        AccessKey[] sessions = [await iam.SessionAsync(key, "GetSessionToken"), assumed, await iam.AssumeAsync(assumed, role)];
        await AssertAllAsync("200", [key, service, .. sessions]);
        S3Call presigned = iam.Other.Call("PUT", $"/{await iam.Door.BucketAsync()}/k", [1]) with
        {
            Key = key,
            Proof = Proof.Query,
            Expires = "3600",
        };
        Assert.Equal(200, (await presigned.SendAsync()).Status);

        await iam.Door.McAsync($"PUT {call}={user}&status=disabled");

        Assert.Equal(Ended, $"{await presigned.SendAsync()}");
        await AssertAllAsync(Ended, [key, service, .. sessions, await iam.KeyAsync($"UserName={user}")]);
        Assert.Equal("InvalidClientTokenId", await iam.TryAsync(key, "GetSessionToken"));
        Assert.Equal("InvalidClientTokenId", await iam.TryAsync(key, "CreateAccessKey"));
        await AssertAllAsync("200", stranger);
        AccessAnswer explained = await new IdentityAdmin(iam.Door.Gate, MainAccount).Actions()
            .AskAsync(IdentityActions.Explain, new AccessQuestion { User = user, Action = "iam:ListUsers", Resource = "*" });
        Assert.Contains("disabled", explained.Reason, StringComparison.Ordinal);

        await iam.Door.McAsync($"PUT {call}={user}&status=enabled");

        await AssertAllAsync("200", key, service);
        await AssertAllAsync(Ended, leaked);
        await AssertAllAsync(sessionsAfterwards, sessions);
    }

    [Fact]
    public async Task Enabling_a_user_should_never_reactivate_a_revoked_key()
    {
        (string user, _) = await iam.UserWithAsync(Statement("Allow", "*"));
        var key = new AccessKey(user, "the-secret", WireDoor.Main.Account);
        await iam.Door.McAsync($"PUT set-user-status?accessKey={user}&status=disabled");
        await iam.Door.McAsync($"PUT add-user?accessKey={user}", "{'secretKey': 'the-secret', 'status': 'enabled'}");
        await AssertAllAsync(Ended, key);
        await iam.AdminInAsync(MainAccount, "SetKeyStatus", $"AccessKeyId={user}", "Status=Inactive");

        await iam.Door.McAsync($"PUT set-user-status?accessKey={user}&status=enabled");
        await AssertAllAsync(Ended, key);
        RawAnswer repeated = await iam.Door.Mc($"PUT set-user-status?accessKey={user}&status=enabled").SendAsync();

        Assert.Contains("s3d admin key enable", repeated.Body, StringComparison.Ordinal);
        await AssertAllAsync(Ended, key);
    }

    [Fact]
    public async Task Disabling_should_be_refused_while_a_node_or_the_standby_would_ignore_it()
    {
        await using WireDoor door = await WireDoor.StartAsync();
        await door.McAsync("PUT add-user?accessKey=ann", "{'secretKey': 'the-secret'}");
        S3Call disable = door.Mc("PUT set-user-status?accessKey=ann&status=disabled");
        door.Store.FeatureLevel = Feature.DisabledUsers - 1;
        Assert.Contains("needs feature level 4", (await disable.SendAsync()).Body, StringComparison.Ordinal);

        door.Store.FeatureLevel = Feature.DisabledUsers;
        ByteString secret = ByteString.CopyFrom(door.Gate.Masters.Wrap(KeyPurpose.StoredSecret, "secret"u8));
        var standby = new SiteState { ClusterId = ByteString.CopyFromUtf8("dr"), Role = SiteRole.SiteStandby };
        Command[] pairing =
        [
            new() { PutRemote = new() { Name = "dr", Address = "http://127.0.0.1:1", KeyId = "k", Secret = secret } },
            new() { ChangeSite = new() { Lead = new() { Remote = "dr", Peer = standby, SessionKey = secret } } },
        ];
        foreach (Command command in pairing)
            Assert.Equal(ResultCode.ResultOk, (await door.Store.ExecuteAsync(command, default)).Code);
        Assert.Contains("standby site has not reported", (await disable.SendAsync()).Body, StringComparison.Ordinal);
    }

    private async Task AssertAllAsync(string expected, params AccessKey[] keys)
    {
        foreach (AccessKey key in keys)
            Assert.Equal(expected, await iam.ListAsync(key));
    }
}
