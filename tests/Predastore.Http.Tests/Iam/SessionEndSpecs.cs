using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>All the ways in which a session ends before its time.</summary>
public sealed class SessionEndSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Theory]
    [InlineData("RemoveKey")]
    [InlineData("SetKeyStatus")]
    [InlineData("UpdateAccessKey")]
    [InlineData("EndSessions")]
    public async Task Sessions_should_end_with_the_key_or_user_that_they_came_from(string action)
    {
        (string user, AccessKey key) = await door.UserWithAsync(Statement("Allow", "*"));
        AccessKey[] sessions = await ChainAsync(key);
        AccessKey stranger = await door.SessionAsync(WireDoor.Main, "GetSessionToken");

        await CallAsync(action, $"AccessKeyId={key.Id}", $"UserName={user}", "Status=Inactive");
        await AllAsync(Ended, sessions);
        Assert.Equal("InvalidClientTokenId", await door.TryAsync(sessions[0], "AssumeRole"));
        await AllAsync("200", stranger);

        // The key comes back, and its old sessions do not.
        await CallAsync(action == "RemoveKey" ? "ImportAccessKey" : "SetKeyStatus",
            $"AccessKeyId={key.Id}", $"SecretAccessKey={key.Secret}", $"UserName={user}", "Status=Active");
        await AllAsync(Ended, sessions);
        await AllAsync("200", await door.SessionAsync(key, "GetSessionToken"));

        Task CallAsync(string name, params string[] pairs) => door.AdminInAsync(
            MainAccount, name, [.. pairs.Where(pair => IdentityParameters.All[name].Contains(pair.Split('=')[0]))]);
    }

    [Fact]
    public async Task Sessions_of_a_root_should_be_ended_on_command()
    {
        AccessKey old = await door.GroundlessSessionAsync(WireDoor.Main);
        AccessKey[] sessions = [old, .. await ChainAsync(WireDoor.Main)];
        await door.AdminInAsync(MainAccount, "EndSessions", "Root=true");
        await AllAsync(Ended, sessions);
        await AllAsync("200", WireDoor.Main, await door.SessionAsync(WireDoor.Main, "GetSessionToken"));
        await Assert.ThrowsAsync<AdminException>(() => door.AdminInAsync(MainAccount, "EndSessions"));
    }

    [Fact]
    public async Task Sessions_of_a_role_should_be_ended_on_command_with_those_that_they_made()
    {
        (string name, string arn) = await door.RoleAsync();
        (_, string next) = await door.RoleAsync();
        AccessKey session = await door.AssumeAsync(WireDoor.Main, arn);
        AccessKey chained = await door.AssumeAsync(session, next), direct = await door.AssumeAsync(WireDoor.Main, next);
        await door.AdminInAsync(MainAccount, "EndSessions", $"RoleName={name}");
        await AllAsync(Ended, session, chained);
        await AllAsync("200", direct, await door.AssumeAsync(WireDoor.Main, arn));
    }

    [Fact]
    public async Task Deny_on_the_time_of_issue_should_stop_older_sessions_alone()
    {
        (string name, string arn) = await door.RoleAsync();
        AccessKey older = await door.AssumeAsync(WireDoor.Main, arn);
        await AllAsync("200", older);
        string before =
            $"'DateLessThan': {{'aws:TokenIssueTime': '{DateTime.UtcNow.AddMilliseconds(1):yyyy-MM-dd'T'HH:mm:ss.fff}Z'}}";
        await door.DoneAsync(
            "PutRolePolicy", ("RoleName", name), ("PolicyName", "revoke"),
            ("PolicyDocument", PolicyOf(Statement("Deny", "*", "*", before))));
        await AllAsync(Denied, older);
        await AllAsync("200", await door.AssumeAsync(WireDoor.Main, arn));
    }

    [Fact]
    public async Task Session_should_end_when_the_cluster_file_loses_or_changes_its_key()
    {
        IamReply reply = await door.DoneAsync("GetSessionToken");
        Gate now = door.Door.Gate;
        AccessKey[] files =
        [
            WireDoor.Main, WireDoor.Main with { Secret = "another secret" }, WireDoor.Main with { Id = "AKIANEW" },
        ];
        var found = new List<bool>();
        foreach (AccessKey key in files)
        {
            var restarted = new Identities(new FixedAccounts([key]), now.Store, now.Masters, now.Time);
            found.Add(
                await restarted.FindCallerAsync(reply["AccessKeyId"], reply["SessionToken"], CancellationToken.None) is not null);
        }

        Assert.Equal([true, false, false], found);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Root_access_should_cover_the_sessions_and_other_keys_of_the_root_and_no_user(bool allowsRoot)
    {
        IamReply session = await door.DoneAsync("GetSessionToken");
        string second = (string)(await door.AdminAsync("AddKey"))["AccessKeyId"]!;
        AccessKey user = await door.UserAsync($"stays-{allowsRoot}");
        Gate now = door.Door.Gate;

        var restarted = new Identities(
            new FixedAccounts([WireDoor.Main, WireDoor.Other], allowsRoot: allowsRoot), now.Store, now.Masters, now.Time);

        Assert.Equal(allowsRoot, restarted.File.FindKey(WireDoor.Main.Id) is not null);
        Assert.Equal(allowsRoot, await restarted.FindCallerAsync(second, null, default) is not null);
        Assert.Equal(
            allowsRoot, await restarted.FindCallerAsync(session["AccessKeyId"], session["SessionToken"], default) is not null);
        Assert.NotNull(await restarted.FindCallerAsync(user.Id, null, default));
        Assert.NotNull(restarted.File.FindKey(WireDoor.Other.Id));
    }

    [Fact]
    public async Task Session_should_not_outlast_the_session_or_key_that_asks_for_it()
    {
        (_, string role) = await door.RoleAsync();
        IamReply first = await door.DoneAsync("GetSessionToken", ("DurationSeconds", "900"));
        IamReply own = await door.SendAsync(door.Session(first), "AssumeRole", ("DurationSeconds", "43200"));
        IamReply assumed = await door.SendAsync(door.Session(own), "AssumeRole", ("RoleArn", role), ("RoleSessionName", "work"));
        IamReply again = await door.SendAsync(
            door.Session(assumed), "AssumeRole", ("RoleArn", role), ("RoleSessionName", "work"));
        Assert.All([own, assumed, again], reply => Assert.Equal(first["Expiration"], reply["Expiration"]));

        string end = $"{DateTime.UtcNow.AddMinutes(20):s}Z";
        Assert.Equal(end, (await door.SendAsync(await door.KeyAsync($"Expires={end}"), "GetSessionToken"))["Expiration"]);
    }

    // Each kind of session that a key leads to. The other node has seen them all.
    private async Task<AccessKey[]> ChainAsync(AccessKey key)
    {
        (_, string role) = await door.RoleAsync();
        AccessKey token = await door.SessionAsync(key, "GetSessionToken"), assumed = await door.AssumeAsync(token, role);
        AccessKey[] sessions =
        [
            token, assumed, await door.AssumeAsync(assumed, role), await door.SessionAsync(key, "AssumeRole"),
        ];
        await AllAsync("200", sessions);
        return sessions;
    }

    private async Task AllAsync(string expected, params AccessKey[] callers)
        => Assert.Equal(callers.Select(_ => expected), await Task.WhenAll(callers.Select(door.ListAsync)));
}
