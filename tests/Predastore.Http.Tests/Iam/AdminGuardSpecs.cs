using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>What somebody who manages the users of an account can try, to get admin permissions.</summary>
public sealed class AdminGuardSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Monitoring = "arn:aws:iam::aws:policy/ClusterMonitoring";

    private static readonly string Admin = Statement("Allow", "admin:ServerTrace"), Manage = Statement("Allow", "*");

    // {n} is the name of an administrator, and of the group, policy and role that have admin permissions.
    [Theory]
    [InlineData("AttachUserPolicy UserName={me} PolicyArn=" + Monitoring)]
    [InlineData("AttachUserPolicy UserName={me} PolicyArn={arn}")]
    [InlineData("AddUserToGroup UserName={me} GroupName={n}")]
    [InlineData("CreateAccessKey UserName={n}")]
    [InlineData("UpdateAccessKey UserName={n} AccessKeyId={key} Status=Inactive")]
    [InlineData("DeleteAccessKey UserName={n} AccessKeyId={key}")]
    [InlineData("UpdateUser UserName={n} NewUserName={n}2")]
    [InlineData("TagUser UserName={n} Tags.member.1.Key=k")]
    [InlineData("RemoveUserFromGroup UserName={n} GroupName={n}-limits")]
    [InlineData("DetachGroupPolicy GroupName={n}-limits PolicyArn={arn}-limits")]
    [InlineData("CreatePolicyVersion PolicyArn={arn} PolicyDocument={text}")]
    [InlineData("CreatePolicyVersion PolicyArn={arn}-limits PolicyDocument={text}")]
    [InlineData("PutGroupPolicy GroupName={n} PolicyName=p PolicyDocument={text}")]
    [InlineData("UpdateAssumeRolePolicy RoleName={n} PolicyDocument={trust}")]
    public async Task Change_that_admin_permissions_depend_on_should_need_an_administrator(string line)
    {
        (string n, _) = await door.RoleAsync(Trust("sts:TagSession"), Admin);
        foreach ((string name, string statement) in new[] { (n, Admin), (n + "-limits", Statement("Deny", "admin:Heal")) })
        {
            await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={name}", $"PolicyDocument={PolicyOf(statement)}");
            await door.AdminInAsync(MainAccount, "AddGroup", $"GroupName={name}", $"Policies.member.1={name}");
        }

        await door.AdminInAsync(MainAccount, "AddUser", $"UserName={n}", $"Groups.member.1={n}", $"Groups.member.2={n}-limits");
        AccessKey key = await door.KeyAsync($"UserName={n}");
        (string me, AccessKey manager) = await door.UserWithAsync(Manage);
        string[] words = [.. line.Split(' ').Select(word => word.Replace("{arn}", $"arn:aws:iam::{MainAccount}:policy/{n}")
            .Replace("{n}", n).Replace("{me}", me).Replace("{key}", key.Id).Replace("{trust}", Trust())
            .Replace("{text}", PolicyOf(Statement("Allow", "admin:*"))))];

        Assert.True(await AdministersAsync(key));
        foreach (AccessKey caller in new[] { manager, await door.KeyAsync(), (await door.UserWithAsync(Manage, Admin)).Key })
            Assert.Contains("admin:ManageAdministrators", (await door.SendAsync(caller, words[0], Form(words[1..])))["Message"]);
        (_, AccessKey administrator) = await door.UserWithAsync(Manage, Statement("Allow", "admin:*"));
        Assert.Equal("ok", await door.TryAsync(administrator, words[0], words[1..]));
    }

    [Fact]
    public async Task Policy_of_a_manager_should_stay_without_effect_when_an_administrator_edits_it()
    {
        (string me, AccessKey manager) = await door.UserWithAsync(Manage);
        string document = $"PolicyDocument={PolicyOf(Admin)}", arn = $"PolicyArn=arn:aws:iam::{MainAccount}:policy/{me}";
        Assert.Equal("ok", await door.TryAsync(manager, "PutUserPolicy", $"UserName={me}", "PolicyName=bucket-rights", document));
        Assert.Equal(
            "ok", await door.TryAsync(manager, "CreatePolicy", $"PolicyName={me}", $"PolicyDocument={PolicyOf(Manage)}"));
        Assert.Equal("ok", await door.TryAsync(manager, "AttachUserPolicy", $"UserName={me}", arn));

        await door.AdminInAsync(MainAccount, "GrantRights", $"UserName={me}", "MayRead.member.1=photos");
        Assert.Contains("enable-admin", $"{await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={me}", document)}");
        Assert.Contains(
            $"user/{me}", $"{await door.AdminInAsync(MainAccount, "EnableAdminPolicy", $"PolicyName={me}", "DryRun=true")}");
        Assert.False(await AdministersAsync(manager));

        await door.AdminInAsync(MainAccount, "EnableAdminPolicy", $"PolicyName={me}");
        await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={me}", document);
        Assert.True(await AdministersAsync(manager));
        await door.AdminInAsync(MainAccount, "DisableAdminPolicy", $"PolicyName={me}");
        await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={me}", document);
        Assert.False(await AdministersAsync(manager));
    }

    [Fact]
    public async Task Key_from_a_manager_should_not_follow_its_user_into_administration()
    {
        (string ann, AccessKey own) = await door.UserWithAsync(Manage);
        AccessKey planted = await NewKeyAsync((await door.UserWithAsync(Manage)).Key, ann);
        AccessKey copy = await NewKeyAsync(planted, ann);

        await door.DoneAsync("AttachUserPolicy", ("UserName", ann), ("PolicyArn", Monitoring));

        Assert.True(await AdministersAsync(await NewKeyAsync(own, ann)));
        foreach (AccessKey key in new[] { planted, copy, await door.SessionAsync(planted, "AssumeRole") })
            Assert.Equal((false, "200"), (await AdministersAsync(key), await door.ListAsync(key)));
        Assert.Equal("AccessDenied", await door.TryAsync(planted, "CreateAccessKey"));
    }

    [Fact]
    public async Task Role_should_give_admin_permissions_only_to_a_user_whom_it_names()
    {
        (string ann, AccessKey own) = await door.UserWithAsync(Manage);
        (_, AccessKey manager) = await door.UserWithAsync(Manage);
        (string role, string arn) = await door.RoleAsync(
            Trust().Replace($"\"{MainAccount}\"", $"[\"{MainAccount}\", \"arn:aws:iam::{MainAccount}:user/{ann}\"]"));
        AccessKey early = await door.AssumeAsync(own, arn), planted = await NewKeyAsync(manager, ann);
        await door.DoneAsync("AttachRolePolicy", ("RoleName", role), ("PolicyArn", Monitoring));
        AccessKey limited = await door.KeyAsync($"UserName={ann}", $"PolicyDocument={PolicyOf(Manage)}");

        Assert.True(await AdministersAsync(await door.AssumeAsync(own, arn)));
        Assert.False(await AdministersAsync(early));
        Assert.Equal("AccessDenied", await door.TryAsync(manager, "TagUser", $"UserName={ann}", "Tags.member.1.Key=k"));
        Assert.Contains($"user/{ann}", $"{await door.AdminAsync("ListAdministrators")}");
        foreach (AccessKey key in new[] { manager, planted, await door.KeyAsync(), limited, early })
            Assert.False(await AdministersAsync(await door.AssumeAsync(key, arn)));
    }

    [Fact]
    public async Task Provider_of_administrators_should_be_protected_and_name_the_person()
    {
        await using FakeProvider provider = await FakeProvider.StartAsync();
        ProviderRole made = await ProviderRole.MakeAsync(door, provider);
        await door.DoneAsync("AttachRolePolicy", ("RoleName", made.Role.Split('/')[^1]), ("PolicyArn", Monitoring));

        IamReply reply = await door.DoneAsync("AssumeRoleWithWebIdentity",
            Form($"RoleArn={made.Role}", "RoleSessionName=somebody-else", $"WebIdentityToken={provider.Token()}"));

        Assert.True(await AdministersAsync(door.Session(reply)));
        AccessKey? key = await door.Door.Gate.Identities.FindCallerAsync(reply["AccessKeyId"], reply["SessionToken"], default);
        Assert.EndsWith(
            $"/somebody-else ({reply["SubjectFromWebIdentityToken"]})", new AdminCaller("", "", "") { Key = key }.Name);
        Assert.Equal("AccessDenied", await door.TryAsync(await door.KeyAsync(),
            "AddClientIDToOpenIDConnectProvider", $"OpenIDConnectProviderArn={made.Provider}", "ClientID=x"));
    }

    [Theory]
    [InlineData("MayWrite.member.1", "admin:CreatePolicy")]
    [InlineData("Policies.member.1", "admin:AttachUserOrGroupPolicy")]
    [InlineData("Groups.member.1", "admin:AddUserToGroup")]
    public async Task Shortcut_should_need_the_permissions_of_its_steps(string parameter, string missing)
    {
        (_, AccessKey key) = await door.UserWithAsync(Statement("Allow", "admin:CreateUser"));
        string data = NewName();
        await door.AdminInAsync(MainAccount, "AddGroup", $"GroupName={data}");
        await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={data}", $"PolicyDocument={PolicyOf(Manage)}");

        AdminException error = await Assert.ThrowsAsync<AdminException>(
            () => ChangeAsync(key, "AddUser", $"UserName={NewName()}", $"{parameter}={data}"));

        Assert.Contains(missing, error.Message);
    }

    [Fact]
    public async Task Older_wildcard_should_not_grant_restores_when_it_is_written_again()
    {
        door.Door.Store.FeatureLevel = Feature.Administrators - 1;
        (string name, AccessKey key) = await door.UserWithAsync(Statement("Allow", "rewind:*"));
        door.Door.Store.FeatureLevel = FeatureLevels.Max;

        foreach ((string added, bool expected) in new[] { ("s3:*", false), ("rewind:Restore", true) })
        {
            await door.DoneAsync("PutUserPolicy", Form($"UserName={name}", "PolicyName=own",
                $"PolicyDocument={PolicyOf(Statement("Allow", "rewind:*"), Statement("Allow", added))}"));
            Assert.Equal(expected, AdminRights.MayRestoreSome(await door.Door.Gate.Identities.ReadAsync(key.Id, default)));
        }
    }

    [Fact]
    public async Task Expiring_key_should_not_create_a_permanent_one_for_its_user()
    {
        (string name, AccessKey key) = await door.UserWithAsync(Statement("Allow", "admin:CreateServiceAccount"));
        AccessKey expiring = await door.KeyAsync($"UserName={name}", "Expires=2999-01-01T00:00:00Z");

        await ChangeAsync(key, "AddKey", $"UserName={name}");
        await ChangeAsync(expiring, "AddKey", $"UserName={name}", $"AccessKeyId={name}-child", "SecretAccessKey=a-long-secret");
        Assert.Equal(32_472_144_000_000, (await door.Door.Gate.Identities.ReadAsync($"{name}-child", default))!.ExpiresMs);
        AccessKey limited = await door.KeyAsync($"UserName={name}", $"PolicyDocument={PolicyOf(Statement("Allow", "admin:*"))}");
        await Assert.ThrowsAsync<AdminException>(() => ChangeAsync(limited, "AddKey"));
    }

    [Fact]
    public async Task Administrator_should_not_reactivate_their_revoked_key()
    {
        (string name, AccessKey key) = await door.UserWithAsync(Manage, Admin);
        AccessKey revoked = await door.KeyAsync($"UserName={name}", "Status=Inactive");

        Assert.Equal("AccessDenied", await door.TryAsync(key, "UpdateAccessKey", $"AccessKeyId={revoked.Id}", "Status=Active"));
    }

    [Fact]
    public async Task Namesake_of_an_administrator_should_gain_nothing()
    {
        (string me, AccessKey manager) = await door.UserWithAsync(Manage);
        string ann = NewName();
        var imported = new AccessKey(NewName(), NewName(), WireDoor.Main.Account);
        Assert.Equal("ok", await door.TryAsync(manager, "UpdateUser", $"UserName={me}", $"NewUserName={ann}"));
        await door.DoneAsync("AttachUserPolicy", ("UserName", ann), ("PolicyArn", Monitoring));

        ImportAnswer report = await new IdentityAdmin(door.Door.Gate, MainAccount).Actions().AskAsync(IdentityActions.Import,
            new ImportRequest { Items = [new ImportedKey { Name = imported.Id, Secret = imported.Secret, User = ann }] });

        Assert.Contains("key add", Assert.Single(report.Results).Note);
        foreach (AccessKey key in new[] { manager, imported })
            Assert.Equal((false, "200"), (await AdministersAsync(key), await door.ListAsync(key)));
    }

    [Fact]
    public async Task Opt_in_should_refuse_a_policy_that_was_attached_after_its_review()
    {
        (string me, AccessKey manager) = await door.UserWithAsync(Manage);
        IamReply made = await door.SendAsync(manager, "CreatePolicy", ("PolicyName", me), ("PolicyDocument", PolicyOf(Admin)));
        string reviewed = await EnableAsync("DryRun=true");
        Assert.Equal("ok", await door.TryAsync(manager, "AttachUserPolicy", $"UserName={me}", $"PolicyArn={made["Arn"]}"));

        await Assert.ThrowsAsync<AdminException>(() => EnableAsync(reviewed));
        Assert.False(await AdministersAsync(manager));
        await EnableAsync(await EnableAsync("DryRun=true"));
        Assert.True(await AdministersAsync(manager));

        async Task<string> EnableAsync(string option) => "IfRevision="
            + (await door.AdminInAsync(MainAccount, "EnableAdminPolicy", $"PolicyName={me}", option))["Revision"];
    }

    [Theory]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    public async Task Directory_user_should_create_no_key_of_the_root(long expiresMs)
    {
        (string name, AccessKey key) = await door.UserWithAsync(Statement("Allow", "admin:CreateServiceAccount"));
        key = (await door.Door.Gate.Identities.ReadAsync(key.Id, default))!;
        key = key with { ExpiresMs = expiresMs, Principal = key.Principal with { Directory = new("uid=a", name, [], false) } };

        Assert.Contains("account's root", (await Assert.ThrowsAsync<AdminException>(() => RunAsAsync(key, "AddKey"))).Message);
    }

    private async Task ChangeAsync(AccessKey key, string action, params string[] pairs)
        => await RunAsAsync((await door.Door.Gate.Identities.ReadAsync(key.Id, default))!, action, pairs);

    private async Task RunAsAsync(AccessKey key, string action, params string[] pairs)
    {
        var caller = new AdminCaller("", "", "") { Key = key };
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(new { action, parameters = Form(pairs).ToDictionary() });
        await new AdminActions(new IdentityAdmin(door.Door.Gate, MainAccount).Actions()).Find(IdentityActions.Change.Name)!
            .RunAsync(body, caller, () => Stream.Null, default);
    }

    private async Task<bool> AdministersAsync(AccessKey key)
        => await door.S3Async(key, "GET", "/minio/admin/v3/trace", at: door.Other) == "200";

    private async Task<AccessKey> NewKeyAsync(AccessKey caller, string user)
    {
        IamReply reply = await door.SendAsync(caller, "CreateAccessKey", ("UserName", user));
        Assert.Equal(200, reply.Status);
        return new AccessKey(reply["AccessKeyId"], reply["SecretAccessKey"], WireDoor.Main.Account);
    }
}
