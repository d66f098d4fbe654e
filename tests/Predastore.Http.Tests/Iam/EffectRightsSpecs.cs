using System.Text.RegularExpressions;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.Remotes;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>Permissions follow from what a request changes, whatever its route.</summary>
public sealed partial class EffectRightsSpecs : IAsyncLifetime
{
    private const string Secret = "a-new-secret", Association = "UpdatePolicyAssociation";
    private const string AllAdmin = "{'Statement':[{'Effect':'Allow','Action':['admin:*']}]}";

    private static readonly string[] Drawn = [.. EffectCase.All.Select(one => one.Needs).Distinct(), Association];

    // Each of these would give @ more admin permissions, or a key that has them.
    private static readonly string[] Escalations =
    [
        "GrantRights UserName=@ Policies.member.1=ClusterAdministrator",
        "mc PUT set-user-or-group-policy?userOrGroup=@&policyName=consoleAdmin",
        "AddUserToGroup UserName=@ GroupName=admins", "mc PUT update-group-members {'group':'admins','members':['@']}",
        "RemoveUserFromGroup UserName=@ GroupName=limited", "DeleteUserPermissionsBoundary UserName=@",
        $"PutUserPolicy UserName=@ PolicyName=more PolicyDocument={AllAdmin}",
        $"SetPolicy PolicyName=@ PolicyDocument={AllAdmin}",
        $"mc PUT add-canned-policy?name=@ {AllAdmin}", "EnableAdminPolicy PolicyName=idle-@",
        $"SetUser UserName=@2 AccessKeyId=@-1 SecretAccessKey={Secret} Policies.member.1=ClusterAdministrator",
        $"AddKey UserName=boss AccessKeyId=@-2 SecretAccessKey={Secret}",
        $"ImportAccessKey AccessKeyId=@-3 SecretAccessKey={Secret}",
        $"mc PUT add-service-account {{'targetUser':'boss','accessKey':'@-4','secretKey':'{Secret}'}}",
        $"import {{'kind':'key','name':'@-5','user':'boss','secret':'{Secret}'}}",
        "import {'kind':'user','name':'@','groups':['admins']}",
    ];

    private readonly IamDoor _door = new()
    {
        Actions = gate =>
            [.. new IdentityAdmin(gate, MainAccount).Actions(), .. new RemoteAdmin(gate, (_, _) => Task.CompletedTask).Actions()],
    };

    public enum Credential
    {
        Key,
        Session,
        RestrictedKey,
    }

    public Task InitializeAsync() => _door.InitializeAsync();

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [InlineData(1, Credential.Key, false)]
    [InlineData(2, Credential.Key, false)]
    [InlineData(3, Credential.Key, true)]
    [InlineData(4, Credential.Key, true)]
    [InlineData(5, Credential.Session, true)]
    [InlineData(6, Credential.RestrictedKey, true)]
    public async Task Every_route_to_the_same_rows_should_give_the_same_decision(int seed, Credential credential, bool denies)
    {
        // Two seeds in a row draw opposite halves, so that each action is both present and absent.
        string[] shuffled = [.. Drawn];
        new Random((seed + 1) / 2).Shuffle(shuffled);
        string[] named = credential == Credential.Key ? [.. shuffled.Where((_, at) => at % 2 == seed % 2)] : ["CreatePolicy"];
        bool mayImport = denies || seed % 2 == 0;
        (string name, AccessKey caller) = await _door.UserWithAsync(
        [
            .. named.Select(action => Statement(denies ? "Deny" : "Allow", $"admin:{action}")),
            Statement("Allow", denies ? "admin:*" : mayImport ? "admin:Import*" : "admin:ServerInfo"),
        ]);
        caller = credential switch
        {
            Credential.Session => await _door.SessionAsync(caller, "AssumeRole"),
            Credential.RestrictedKey => await _door.KeyAsync($"UserName={name}", $"PolicyDocument={AllAdmin.Replace('\'', '"')}"),
            _ => caller,
        };
        await _door.RequireAsync(EffectCase.Shared);
        List<string> wrong = [];
        foreach (EffectCase change in EffectCase.All)
        {
            bool isNamed = named.Contains(change.Needs)
                || (change.Needs == "AttachUserOrGroupPolicy" && named.Contains(Association));
            foreach (string route in change.Routes)
            {
                // An import needs its own actions, which then allow whatever is not denied.
                bool isAllowed = !denies && route.StartsWith("import", StringComparison.Ordinal) ? mayImport : isNamed != denies;
                bool expected = isAllowed && (credential == Credential.Key || !change.GivesAccess);
                string user = NewName();
                await _door.RequireAsync(EffectCase.Setup.Replace("@", user));
                ulong before = await IdentityIndexAsync();
                RawAnswer response = await _door.Request(caller, route.Replace("@", user)).SendAsync();

                // mc hides the keys of others from a user who manages only their own.
                bool isRefused = response.Status == 403
                    || (response.Status == 404 && route.StartsWith("mc", StringComparison.Ordinal));
                if ((expected ? response.Status >= 300 : !isRefused) || expected != (await IdentityIndexAsync() > before))
                    wrong.Add($"{route}: {response.Status}, but {change.Needs} is {(expected ? "allowed" : "refused")}");
            }
        }

        Assert.True(wrong.Count == 0, $"{(denies ? "Deny" : "Allow")} {string.Join(' ', named)}\n{string.Join('\n', wrong)}");
    }

    [Fact]
    public async Task Only_full_control_should_lead_to_more_admin_permissions()
    {
        string manual = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "access.md"));
        string[] fullControl = [.. FirstCells().Matches(manual.Split("amount to full control")[1].Split("\n## ")[0])
            .SelectMany(cell => cell.Groups[1].Captures).Select(action => action.Value)];
        await _door.RequireAsync(
            "AddGroup GroupName=admins Policies.member.1=ClusterAdministrator", "AddUser UserName=boss Groups.member.1=admins",
            $"SetPolicy PolicyName=deny PolicyDocument={AllAdmin.Replace("Allow", "Deny").Replace("admin:*", "admin:Heal")}",
            "AddGroup GroupName=limited Policies.member.1=deny");
        List<string> gained = [];

        // The import of the admin API needs both of its actions.
        foreach (string actions in AdminRoutes.Actions.Append("admin:ImportIAM','admin:ImportBucketMetadata"))
        {
            var caller = new AccessKey(NewName(), Secret, WireDoor.Main.Account);
            string name = caller.Id, idle = AllAdmin.Replace("'", "\\\"").Replace("]}]", "],\\\"Resource\\\":\\\"*\\\"}]");
            await _door.RequireAsync(
                $"SetPolicy PolicyName={name} PolicyDocument={AllAdmin.Replace("admin:*", $"admin:Heal','{actions}")}",
                $"import {{'kind':'policy','name':'idle-{name}','text':'{idle}'}}",
                $"SetUser UserName={name} AccessKeyId={name} SecretAccessKey={Secret} Policies.member.1={name}",
                $"GrantRights UserName={name} Policies.member.1=idle-{name}",
                $"AddUserToGroup UserName={name} GroupName=limited");
            string[] before = await ActionsOfAsync(name);
            foreach (string line in Escalations)
                Assert.InRange((await _door.Request(caller, line.Replace("@", name)).SendAsync()).Status, 200, 499);
            string[] keys = [name, .. Enumerable.Range(1, 5).Select(number => $"{name}-{number}")];
            if ((await ActionsOfAsync(keys)).Except(before).Any() || await ChoosesStandbyAsync(caller))
                gained.Add(actions);
        }

        Assert.Contains(AdminRoutes.ManageAdministrators, gained);
        Assert.Empty(gained.Except(fullControl));
    }

    [Fact]
    public async Task Caller_without_the_action_of_a_route_should_learn_nothing_from_it()
    {
        (_, AccessKey caller) = await _door.UserWithAsync(Statement("Allow", "admin:EnableGroup"));
        await _door.RequireAsync([.. EffectCase.Shared, EffectCase.Setup.Replace("@", "bob")]);

        foreach (string line in (string[])
        [
            "RemoveUser UserName=nobody", "mc DELETE remove-user?accessKey=nobody", "AddUserToGroup UserName=bob GroupName=team",
            "SetKeyStatus AccessKeyId=bob Status=Active",
        ])
            Assert.Equal(403, (await _door.Request(caller, line).SendAsync()).Status);
    }

    [Theory]
    [InlineData("mc PUT set-user-or-group-policy?userOrGroup=bob&policyName=readwrite", "AttachUserOrGroupPolicy")]
    [InlineData("import {'kind':'key','name':'new','user':'bob','secret':'a-new-secret'}", "Import*")]
    public async Task Stock_policy_or_import_should_need_no_further_Allow(string line, string action)
    {
        (_, AccessKey caller) = await _door.UserWithAsync(Statement("Allow", $"admin:{action}"));
        await _door.RequireAsync("AddUser UserName=bob");

        Assert.Equal(200, (await _door.Request(caller, line).SendAsync()).Status);
    }

    [Fact]
    public async Task IAM_action_that_asks_no_policy_should_fail_and_change_nothing()
    {
        var caller = new Http.Iam.IamCaller(PolicyPrincipal.Root(MainAccount), MainAccount, "ann", "", "", new RequestKeys());

        await Assert.ThrowsAsync<InvalidOperationException>(() => new Http.Iam.IamApi(_door.Door.Gate).RunAsync(
            caller, "Forgetful", new Dictionary<string, string>(), call =>
            {
                call.Put(call.New(IdentityType.IdentityUser, "eve"));
                return Task.FromResult<object?[]>([]);
            }, default));

        Assert.Equal(0ul, await IdentityIndexAsync());
    }

    [Fact]
    public async Task User_should_manage_their_own_keys_and_no_others()
    {
        await _door.RequireAsync(
            [.. EffectCase.Shared, EffectCase.Setup.Replace("@", "eve"), EffectCase.Setup.Replace("@", "bob")]);
        var eve = new AccessKey("eve", "an-old-secret", WireDoor.Main.Account);
        string[] create = ["mc PUT add-service-account {}", "iam CreateAccessKey"];

        await ExpectAsync(true,
        [
            .. create, "mc GET list-service-accounts", "mc DELETE delete-service-account?accessKey=eve-app",
            "iam DeleteAccessKey AccessKeyId=eve-off",
        ]);
        await ExpectAsync(false,
            "mc PUT add-service-account {'targetUser':'bob'}",
            $"mc PUT add-service-account {{'targetUser':'{WireDoor.Main.Id}'}}",
            "iam CreateAccessKey UserName=bob", "AddKey", "iam DeleteAccessKey AccessKeyId=eve",
            "mc GET list-service-accounts?user=bob");
        await _door.RequireAsync("PutUserPolicy UserName=eve PolicyName=no PolicyDocument="
            + "{'Statement':{'Effect':'Deny','Action':'admin:CreateServiceAccount'}}");
        await ExpectAsync(false, create);

        async Task ExpectAsync(bool isAllowed, params string[] lines)
        {
            foreach (string line in lines)
            {
                RawAnswer response = await _door.Request(eve, line).SendAsync();
                Assert.True(isAllowed ? response.Status < 300 : response.Status == 403, $"{line}: {response.Body}");
            }
        }
    }

    [Theory]
    [InlineData("mc DELETE delete-service-account?accessKey=eve-app")]
    [InlineData("iam DeleteAccessKey AccessKeyId=eve-app")]
    public async Task Session_should_remove_no_key_of_its_user_without_an_Allow(string line)
    {
        await _door.RequireAsync([.. EffectCase.Shared, EffectCase.Setup.Replace("@", "eve")]);
        AccessKey session = await _door.SessionAsync(new AccessKey("eve", "an-old-secret", WireDoor.Main.Account), "AssumeRole");

        Assert.Equal(403, (await _door.Request(session, line).SendAsync()).Status);
    }

    [Theory]
    [InlineData("ServerInfo", "my-own-key", 200)]
    [InlineData("ServerInfo", "AKIAREMOVED234567KEY", 403)]
    [InlineData("ServerInfo", "ASIASESSION234567KEY", 403)]
    [InlineData("ServerInfo", "bob", 403)]
    [InlineData("CreateServiceAccount", "AKIAREMOVED234567KEY", 200)]
    public async Task Own_key_should_not_get_the_ID_of_a_generated_key_or_a_user(string action, string id, int status)
    {
        (_, AccessKey caller) = await _door.UserWithAsync(Statement("Allow", $"admin:{action}"));
        await _door.RequireAsync("AddUser UserName=bob");
        string line = $"mc PUT add-service-account {{'accessKey':'{id}','secretKey':'{Secret}'}}";

        Assert.Equal(status, (await _door.Request(caller, line).SendAsync()).Status);
    }

    [Fact]
    public async Task Key_that_inherits_an_expiry_should_say_so()
    {
        await _door.RequireAsync(
            "AddUser UserName=eve Policies.member.1=ClusterAdministrator",
            $"ImportAccessKey UserName=eve AccessKeyId=eve-short SecretAccessKey={Secret} Expires=2099-01-31T00:00:00Z");
        var expiring = new AccessKey("eve-short", Secret, WireDoor.Main.Account);

        RawAnswer added = await _door.Request(expiring, "AddKey UserName=eve").SendAsync();

        Assert.Contains("The key expires at 2099-01-31", added.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Enabling_users_should_not_bring_back_a_revoked_key()
    {
        (_, AccessKey caller) = await _door.UserWithAsync(Statement("Allow", "admin:EnableUser"));
        await _door.RequireAsync([.. EffectCase.Shared, EffectCase.Setup.Replace("@", "eve")]);

        Assert.Equal(200, (await _door.Request(caller, "SetKeyStatus AccessKeyId=eve Status=Inactive").SendAsync()).Status);
        Assert.Equal(403, (await _door.Request(caller, "SetKeyStatus AccessKeyId=eve Status=Active").SendAsync()).Status);
    }

    [Fact]
    public async Task Creating_users_should_give_no_key_of_a_user_in_another_account()
    {
        (_, AccessKey caller) = await _door.UserWithAsync(Statement("Allow", "admin:CreateUser"));
        string account = $"{(await _door.AdminAsync("CreateAccount", ("AccountName", "tenant")))["Account"]!["AccountId"]}";
        Assert.Equal(200, await SendAsync("AddUser", "'UserName':'eve'"));

        Assert.Equal(403, await SendAsync("AddKey", $"'UserName':'eve','AccessKeyId':'eve','SecretAccessKey':'{Secret}'"));

        async Task<int> SendAsync(string action, string parameters) => (await _door.Request(
            caller, $"identity/change {{'account':'{account}','action':'{action}','parameters':{{{parameters}}}}}")
            .SendAsync()).Status;
    }

    [GeneratedRegex(@"^\| (?:`(admin:\w+)`,? )+\|", RegexOptions.Multiline)]
    private static partial Regex FirstCells();

    // The store that 'site join' finds under the name of a remote receives all access keys.
    private async Task<bool> ChoosesStandbyAsync(AccessKey caller)
    {
        const string Set = "remote/set {'name':'dr','address':'http://127.0.0.1:1','plainHttp':true,'skipTest':true,"
            + "'keyId':'LINK-SITE0000000000000001','secret':'a-long-secret'}";
        await _door.RequireAsync(Set);
        return (await _door.Request(caller, Set.Replace(":1'", ":2'")).SendAsync()).Status == 200
            && (await new RemoteMetadataRows(_door.Door.Gate).AllAsync(default)).Remotes.Single().RefusalAsSite is null;
    }

    private async Task<ulong> IdentityIndexAsync()
        => (await _door.Door.Store.QueryAsync(new Query { GetCluster = new() }, default)).IdentityIndex;

    private async Task<string[]> ActionsOfAsync(params string[] keyIds)
    {
        AccessKey?[] keys = await Task.WhenAll(keyIds.Select(id => _door.Door.Gate.Identities.ReadAsync(id, default)));
        return [.. AdminRoutes.Actions.Where(action => keys.Any(key => AdminRights.Allows(key, action, new RequestKeys())))];
    }
}
