using System.Text;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>What IAM shows, and how it refuses.</summary>
public sealed class IamAnswerSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly string Reads = PolicyOf(Statement("Allow", "s3:Get*"));

    [Fact]
    public async Task Boundary_should_show_as_an_ARN_and_count_apart_from_attachments()
    {
        string name = NewName(), path = $"/{name}/";
        string policy = (await DoAsync("CreatePolicy", $"PolicyName={name}", $"PolicyDocument={Reads}", $"Path={path}"))["Arn"];
        string[] bounded = [$"PermissionsBoundary={policy}", $"Path={path}"];
        IamReply[] replies =
        [
            await DoAsync("CreateUser", [$"UserName={name}", .. bounded]),
            await DoAsync("CreateRole", [$"RoleName={name}", $"AssumeRolePolicyDocument={Trust()}", .. bounded]),
            await DoAsync("GetUser", $"UserName={name}"), await DoAsync("GetRole", $"RoleName={name}"),
            await DoAsync("ListUsers", $"PathPrefix={path}"), await DoAsync("ListRoles", $"PathPrefix={path}"),
        ];
        Assert.All(replies, reply => Assert.Equal(policy, reply["PermissionsBoundaryArn"]));
        Assert.Empty((await DoAsync("ListPolicies", $"PathPrefix={path}", "PolicyUsageFilter=PermissionsPolicy")).All("Arn"));
        Assert.Equal(
            [policy], (await DoAsync("ListPolicies", $"PathPrefix={path}", "PolicyUsageFilter=PermissionsBoundary")).All("Arn"));

        (string other, _) = await door.UserWithAsync(Statement("Allow", "s3:*"));
        await DoAsync("AttachUserPolicy", $"UserName={other}", $"PolicyArn={policy}");
        IamReply counted = await DoAsync("GetPolicy", $"PolicyArn={policy}");
        Assert.Equal(["1", "2"], [counted["AttachmentCount"], counted["PermissionsBoundaryUsageCount"]]);
        Assert.Equal([other], await UsersAsync("PolicyUsageFilter=PermissionsPolicy"));
        Assert.Equal([name], await UsersAsync("PolicyUsageFilter=PermissionsBoundary"));
        Assert.Equal([name], await UsersAsync($"PathPrefix={path}"));
        Assert.Equal("true", (await DoAsync("ListEntitiesForPolicy", $"PolicyArn={policy}", "MaxItems=2"))["IsTruncated"]);
        Assert.Empty((await DoAsync("ListAttachedUserPolicies", $"UserName={other}", "PathPrefix=/else/")).All("PolicyArn"));

        async Task<string[]> UsersAsync(string filter)
            => (await DoAsync("ListEntitiesForPolicy", $"PolicyArn={policy}", filter)).All("UserName");
    }

    [Fact]
    public async Task Policy_should_show_the_new_name_of_a_principal_and_the_id_of_a_deleted_one()
    {
        string name = NewName();
        IamReply user = await DoAsync("CreateUser", $"UserName={name}");
        await door.S3Async(WireDoor.Main, "PUT", "/" + name);
        S3Call put = door.Door.Call("PUT", "/" + name, Encoding.UTF8.GetBytes(OfBucket(user["Arn"]))) with { Query = ["policy"] };
        Assert.Equal(204, (await put.SendAsync()).Status);
        (string role, _) = await door.RoleAsync(OfRole(user["Arn"]));
        await ShowsAsync(user["Arn"]);
        await DoAsync("UpdateUser", $"UserName={name}", $"NewUserName={name}2");
        await ShowsAsync(user["Arn"] + "2");
        await DoAsync("DeleteUser", $"UserName={name}2");
        await DoAsync("CreateUser", $"UserName={name}");
        await ShowsAsync(user["UserId"]);

        string OfBucket(string principal) => PolicyOf(
            $"{{'Effect': 'Allow', 'Principal': {{'AWS': ['{MainAccount}',  '{principal}']}}, 'Action': 's3:*',"
            + $" 'Resource': 'arn:aws:s3:::{name}', 'Condition': {{'ArnEquals': {{'aws:PrincipalArn': '{user["Arn"]}'}} }} }}");

        static string OfRole(string principal)
            => PolicyOf($"{{'Effect': 'Allow', 'Principal': {{'AWS': '{principal}'}}, 'Action': 'sts:*'}}");

        async Task ShowsAsync(string principal)
        {
            Assert.Equal(
                OfBucket(principal), (await (door.Door.Call("GET", "/" + name) with { Query = ["policy"] }).SendAsync()).Body);
            Assert.Equal(OfRole(principal),
                Uri.UnescapeDataString((await DoAsync("GetRole", $"RoleName={role}"))["AssumeRolePolicyDocument"]));
        }
    }

    [Fact]
    public void Policy_with_a_byte_order_mark_and_escapes_should_change_in_its_principal_alone()
    {
        var ids = new PrincipalIds { Items = { new Pair { Name = "arn:aws:iam:::user/ann", Value = "AIDAOLD" } } };
        byte[] text = Encoding.UTF8.GetBytes("\uFEFF{\"Sid\": \"ä\", \"AWS\": \"arn:aws:iam:::user\\/ann\" }");
        Assert.Equal(
            "\uFEFF{\"Sid\": \"ä\", \"AWS\": \"AIDAOLD\" }", Encoding.UTF8.GetString(PolicyPrincipals.Show(text, ids, [])));
        Assert.Equal(text, PolicyPrincipals.Show(text, ids, new() { ["AIDAOLD"] = $"arn:aws:iam::{MainAccount}:user/ann" }));
    }

    [Theory]
    [InlineData("Description=\u001b[1mbold", "ValidationError", "U+001B")]
    [InlineData("Description=invoice\u202Efdp.exe", "ValidationError", "U+202E")]
    [InlineData("Tags.member.1.Key=a\u0001", "ValidationError", "U+0001")]
    [InlineData("Tags.member.1.Key=aws:a", "InvalidInput", "reserved")]
    [InlineData("Tags.member.1.Key=a&Tags.member.2.Key=A", "InvalidInput", "twice")]
    [InlineData("long description", "ValidationError", "at most 1000")]
    [InlineData("many tags", "ValidationError", "at most 50")]
    public async Task Bad_text_should_be_refused_with_its_reason(string form, string code, string words)
    {
        string[] pairs = form switch
        {
            "long description" => ["Description=" + new string('d', 1001)],
            "many tags" => [.. Enumerable.Range(1, 51).Select(at => $"Tags.member.{at}.Key={at}")],
            _ => form.Split('&'),
        };
        pairs = [.. pairs, $"RoleName={NewName()}", $"PolicyName={NewName()}", $"AssumeRolePolicyDocument={Trust()}",
            $"PolicyDocument={Reads}"];
        foreach (string action in new[] { "CreateRole", "CreatePolicy" })
        {
            IamReply reply = await door.SendAsync(WireDoor.Main, action, Form(pairs));
            Assert.Equal(code, reply["Code"]);
            Assert.Contains(words, reply["Message"], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Control_character_that_was_stored_or_sent_should_leave_the_answer_readable()
    {
        (string name, _) = await door.RoleAsync();
        var find = new FindIdentities
        {
            Account = MainAccount,
            Names = { new IdentityName { Kind = IdentityType.IdentityRole, Account = MainAccount, Folded = name } },
        };
        QueryResult found = await door.Door.Store.QueryAsync(new Query { FindIdentities = find }, CancellationToken.None);
        found.Identities[0].Description = "\u001b[1m\U0001F600";
        var change = new ChangeIdentities
        {
            Account = MainAccount, Expected = found.IdentitiesChanged, Puts = { found.Identities[0] },
        };
        await door.Door.Store.ExecuteAsync(new Command { ChangeIdentities = change }, CancellationToken.None);

        Assert.Contains("\uFFFD[1m\U0001F600", (await DoAsync("ListRoles")).All("Description"));
        Assert.Equal("NoSuchEntity", await door.TryAsync(WireDoor.Main, "GetRole", "RoleName=\u0001"));
        await DoAsync("UpdateRole", $"RoleName={name}", "Description=");
        Assert.Equal("", (await DoAsync("GetRole", $"RoleName={name}"))["Description"]);
    }

    [Fact]
    public async Task Large_versions_of_a_policy_should_be_refused_in_clear_words_or_make_room()
    {
        string name = NewName(), large = "PolicyDocument=" + Reads.Insert(1, new string('\t', 60_000));
        for (int version = 1; version <= 5; version++)
            await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={name}", large);
        string arn = $"PolicyArn=arn:aws:iam::{MainAccount}:policy/{name}";
        Assert.Equal(["v5", "v4", "v3"], (await DoAsync("ListPolicyVersions", arn)).All("VersionId"));
        IamReply refusal = await door.SendAsync(WireDoor.Main, "CreatePolicyVersion", Form(arn, large));
        Assert.Equal("LimitExceeded", refusal["Code"]);
        Assert.Contains("Delete a version first", refusal["Message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Administrator_should_be_warned_of_a_condition_key_that_never_has_a_value()
    {
        string name = NewName(), text = PolicyOf(Statement("Deny", "iam:*", "*", "'StringEquals': {'iam:PassedToService': 'x'}"));
        JsonObject[] answers =
        [
            await door.AdminInAsync(MainAccount, "SetPolicy", $"PolicyName={name}", $"PolicyDocument={text}"),
            await door.AdminInAsync(MainAccount, "AddUser", $"UserName={name}", $"Policies.member.1={name}"),
            await door.AdminInAsync(MainAccount, "AddGroup", $"GroupName={name}", $"Policies.member.1={name}"),
            await door.AdminInAsync(MainAccount, "GrantRights", $"UserName={name}", $"Policies.member.1={name}"),
        ];
        Assert.All(answers, answer => Assert.Matches(
            $"(?i)iam:PassedToService.*{name}, line 1", $"{Assert.Single(answer["Remarks"]!.AsArray())}"));
    }

    [Fact]
    public async Task Role_session_should_not_be_told_that_it_is_the_root()
    {
        AccessKey session = await door.AssumeAsync(WireDoor.Main, (await door.RoleAsync()).Arn);
        Assert.Equal("ValidationError", await door.TryAsync(session, "GetUser"));
        Assert.Equal("ValidationError", await door.TryAsync(session, "ListAccessKeys"));
    }

    [Fact]
    public async Task Missing_action_of_STS_should_be_named_as_missing()
    {
        S3Call call = door.Door.Call("POST", "/", "Action=GetFederationToken&Version=2011-06-15"u8.ToArray()) with
        {
            Service = "sts", Headers = [("Content-Type", "application/x-www-form-urlencoded")],
        };
        Assert.Contains("<Code>InvalidAction</Code>", (await call.SendAsync()).Body, StringComparison.Ordinal);
    }

    private Task<IamReply> DoAsync(string action, params string[] pairs) => door.DoneAsync(action, Form(pairs));
}
