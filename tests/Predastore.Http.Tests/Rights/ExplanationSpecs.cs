using Predastore.Http.Admin;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>
/// What an explanation says besides yes or no. <see cref="DrawnRightsSpecs"/> compares that with the server's answers.
/// </summary>
public sealed class ExplanationSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    [Fact]
    public async Task Explanation_should_warn_of_keys_without_a_value_and_of_keys_that_were_not_given()
    {
        Assert.Equal(200, (await door.Door.Call("PUT", "/warned").SendAsync()).Status);
        await door.UserAsync("ann");
        await door.DoneAsync("PutUserPolicy", ("UserName", "ann"), ("PolicyName", "p"), ("PolicyDocument", """
            {"Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*", "Condition": {"IpAddress": {"aws:SourceIp": "192.0.2.0/24"}}},
             {"Effect": "Deny", "Action": "s3:*", "Resource": "*", "Condition": {"StringEquals": {"aws:SourceVpce": "vpce-1"}}}]}
            """));
        var question = new AccessQuestion { User = "ann", Action = "s3:ListBucket", Resource = "arn:aws:s3:::warned" };
        AccessAnswer answer = await ExplainAsync(question);
        Assert.False(answer.Allowed);
        Assert.Collection(
            answer.Warnings,
            idle => Assert.Contains("aws:sourcevpce in statement 2 never has a value", idle, StringComparison.Ordinal),
            missing => Assert.Contains("--with aws:sourceip=VALUE", missing, StringComparison.Ordinal));

        answer = await ExplainAsync(question with { Keys = new Dictionary<string, string> { ["aws:SourceIp"] = "192.0.2.1" } });
        Assert.Equal((true, 1), (answer.Allowed, answer.Warnings.Count));
    }

    [Fact]
    public async Task Administrator_who_sets_a_bucket_policy_should_be_warned_of_a_key_without_a_value()
    {
        Assert.Equal(200, (await door.Door.Call("PUT", "/set").SendAsync()).Status);
        var change = new BucketPolicyChange("set", """
            {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:*", "Resource": "*",
             "Condition": {"StringNotEquals": {"aws:PrincipalOrgID": "o-1"}}}}
            """);
        var admin = new IdentityAdmin(door.Door.Gate, WireDoor.Main.Account.Id);
        BucketPolicyChange answer = await admin.Actions().AskAsync(IdentityActions.BucketPolicy, change);
        Assert.EndsWith("So the condition is always true.", Assert.Single(answer.Warnings));
    }

    [Fact]
    public async Task Explanation_of_assuming_a_role_should_ask_its_trust_policy()
    {
        foreach (string user in (string[])["trusted", "stranger"])
        {
            await door.UserAsync(user);
            await door.DoneAsync("PutUserPolicy", ("UserName", user), ("PolicyName", "p"),
                ("PolicyDocument", IamDoor.Policy("Allow", "sts:*", "*")));
        }

        IamReply role = await door.DoneAsync("CreateRole", ("RoleName", "r"), ("AssumeRolePolicyDocument", """
            {"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam::111111111111:user/trusted"}}}
            """));
        var question = new AccessQuestion { Action = "sts:AssumeRole", Resource = role["Arn"] };
        Assert.True((await ExplainAsync(question with { User = "trusted" })).Allowed);
        Assert.False((await ExplainAsync(question with { User = "stranger" })).Allowed);
    }

    [Fact]
    public async Task Session_without_a_role_should_need_no_right_until_a_policy_denies_it()
    {
        await door.UserAsync("plain");
        var question = new AccessQuestion { User = "plain", Action = "sts:GetSessionToken", Resource = "*" };
        Assert.True((await ExplainAsync(question)).Allowed);
        await door.DoneAsync("PutUserPolicy", ("UserName", "plain"), ("PolicyName", "p"),
            ("PolicyDocument", IamDoor.Policy("Deny", "sts:*", "*")));
        Assert.False((await ExplainAsync(question)).Allowed);
    }

    [Theory]
    [InlineData("ASIANOSUCHSESSION", null, AdminFault.NotFound)]
    [InlineData("AKIAMAIN", "no token", AdminFault.Refused)]
    [InlineData(null, "no token", AdminFault.Invalid)]
    public async Task Session_that_is_not_named_rightly_should_never_be_taken_for_the_root(
        string? key, string? token, AdminFault fault)
    {
        var question = new AccessQuestion { Key = key, SessionToken = token, Action = "s3:ListAllMyBuckets", Resource = "*" };
        Assert.Equal(fault, (await Assert.ThrowsAsync<AdminException>(() => ExplainAsync(question))).Fault);
    }

    [Fact]
    public async Task Explanation_of_making_a_key_should_agree_with_the_server()
    {
        AccessKey lasting = await door.UserAsync("maker");
        await door.UserAsync("other");
        string all = IamDoor.Policy("Allow", "*", "*");
        await door.DoneAsync("PutUserPolicy", ("UserName", "maker"), ("PolicyName", "p"), ("PolicyDocument", all));
        var limited = new AccessKey("LIMITEDMAKER", "secret of the limited key", lasting.Account);
        await door.AdminAsync("ImportAccessKey",
            ("UserName", "maker"), ("AccessKeyId", limited.Id), ("SecretAccessKey", "secret of the limited key"),
            ("PolicyDocument", all));
        IamReply made = await door.SendAsync(lasting, "AssumeRole", ("RoleSessionName", "session"));
        (AccessKey Key, string? Token, string User, bool May)[] cases =
        [
            (lasting, null, "other", true), (limited, null, "maker", true), (limited, null, "other", false),
            (door.Session(made), made["SessionToken"], "maker", false),
        ];
        foreach ((AccessKey key, string? token, string user, bool may) in cases)
        {
            AccessAnswer answer = await ExplainAsync(new AccessQuestion
            {
                Key = key.Id, SessionToken = token, Action = "iam:CreateAccessKey",
                Resource = $"arn:aws:iam::111111111111:user/{user}",
            });
            IamReply reply = await door.SendAsync(key, "CreateAccessKey", ("UserName", user));
            Assert.Equal((may, may ? 200 : 403), (answer.Allowed, reply.Status));
        }
    }

    [Fact]
    public async Task Slips_in_a_question_should_be_named()
    {
        AccessAnswer answer = await ExplainAsync(new AccessQuestion
        {
            Anonymous = true, User = "ann", Action = "s3:GetObjct", Resource = "demo/x",
            Keys = new Dictionary<string, string> { ["aws:SourceIpp"] = "1" },
        });
        Assert.Equal(
            [
                "This result is for an anonymous request, not for ann.",
                "s3:GetObjct is not an action that Predastore supports. Check its spelling.",
                "demo/x is not an ARN. For a bucket or object, write arn:aws:s3:::demo/x.",
                "No statement uses the value that you gave for aws:SourceIpp, so it had no effect.",
            ],
            answer.Warnings);
    }

    [Fact]
    public async Task Sid_of_a_policy_should_bring_no_control_character_into_the_answer()
    {
        Assert.Equal(200, (await door.Door.Call("PUT", "/sid").SendAsync()).Status);
        S3Call put = door.Door.Call("PUT", "/sid", """
            {"Statement": {"Sid": "a\u001b[31m\nb", "Effect": "Deny", "Principal": "*", "Action": "s3:GetObject",
             "Resource": "arn:aws:s3:::sid/*"}}
            """u8.ToArray());
        Assert.Equal(204, (await (put with { Query = ["policy"] }).SendAsync()).Status);
        AccessAnswer answer = await ExplainAsync(
            new AccessQuestion { Anonymous = true, Action = "s3:GetObject", Resource = "arn:aws:s3:::sid/a" });
        Assert.All(
            [answer.Reason, Assert.Single(answer.Statements)],
            text => Assert.Contains(@"(a\u001B[31m\u000Ab)", text, StringComparison.Ordinal));
    }

    private Task<AccessAnswer> ExplainAsync(AccessQuestion question)
        => new IdentityAdmin(door.Door.Gate, WireDoor.Main.Account.Id).Actions().AskAsync(IdentityActions.Explain, question);
}
