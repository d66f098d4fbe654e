using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Iam;

/// <summary>Keys and sessions that have a policy do nothing beyond it, and make nothing that does.</summary>
public sealed class LimitedCallerSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly string Lists = PolicyOf(Statement("Allow", "s3:ListAllMyBuckets"));

    [Fact]
    public async Task Limited_caller_should_be_denied_every_action_that_its_policy_does_not_allow()
    {
        (string user, AccessKey usersKey) = await door.UserWithAsync(Statement("Allow", "*"));
        (string role, string roleArn) = await door.RoleAsync();
        AccessKey rootKey = await door.KeyAsync(), limitedRoot = await door.KeyAsync($"PolicyDocument={Lists}");
        Dictionary<string, AccessKey> callers = new()
        {
            ["limited root key"] = limitedRoot,
            ["limited user key"] = await door.KeyAsync($"UserName={user}", $"PolicyDocument={Lists}"),
            ["root session"] = await door.SessionAsync(WireDoor.Main, "AssumeRole", $"Policy={Lists}"),
            ["user session"] = await door.SessionAsync(usersKey, "AssumeRole", $"Policy={Lists}"),
            ["role session"] = await door.AssumeAsync(usersKey, roleArn, $"Policy={Lists}"),
            ["session of a limited key"] = await door.SessionAsync(
                limitedRoot, "AssumeRole", $"Policy={PolicyOf(Statement("Allow", "*"))}"),
            ["session token"] = await door.SessionAsync(WireDoor.Main, "GetSessionToken"),
        };
        string[] form =
        [
            $"RoleName={role}", "GroupName=g", "PolicyName=own", $"PolicyArn={Everything}", $"AccessKeyId={rootKey.Id}",
            "Status=Inactive",
            "Url=https://127.0.0.1/p", $"OpenIDConnectProviderArn=arn:aws:iam::{MainAccount}:oidc-provider/p",
            $"RoleArn={roleArn}",
        ];
        var wrong = new List<string>();
        foreach ((string who, AccessKey caller) in callers)
        {
            foreach (string action in IamActions.All.Keys.Concat(who == "session token" ? [] : ["AssumeRole"]))
            {
                // Without a name, a call is about its caller. The root's keys are the prize there.
                string unnamed = await door.TryAsync(caller, action, form);
                string named = unnamed == "ValidationError" || action.Contains("AccessKey", StringComparison.Ordinal)
                    ? await door.TryAsync(caller, action, [.. form, $"UserName={user}"])
                    : unnamed;
                if (named != "AccessDenied" || unnamed is not ("AccessDenied" or "ValidationError"))
                    wrong.Add($"{who}, {action}: {unnamed}, {named}");
            }

            Assert.Equal("ok", await door.TryAsync(caller, "GetCallerIdentity"));
        }

        Assert.Empty(wrong);
        Assert.Equal("200", await door.ListAsync(rootKey));
    }

    [Fact]
    public async Task Session_should_stay_inside_the_bounds_of_all_that_made_it()
    {
        string bucket = "/" + NewName();
        await door.S3Async(WireDoor.Main, "PUT", bucket);
        await door.S3Async(WireDoor.Main, "PUT", bucket + "/k", "x");
        AccessKey key = await door.KeyAsync($"PolicyDocument={Allows("s3:PutObject", "s3:GetObject", "s3:ListBucket")}");
        AccessKey token = await door.SessionAsync(key, "GetSessionToken");
        AccessKey first = await door.SessionAsync(
            key, "AssumeRole", $"Policy={Allows("s3:DeleteObject", "s3:Get*", "s3:List*")}");
        AccessKey second = await door.SessionAsync(first, "AssumeRole", $"Policy={Allows("s3:*Object")}");
        AccessKey plain = await door.SessionAsync(second, "AssumeRole");

        Assert.Equal(["200", "200", "200", Denied], await TriesAsync(token));
        Assert.Equal(["200", "200", Denied, Denied], await TriesAsync(first));
        Assert.Equal([Denied, "200", Denied, Denied], await TriesAsync(second));
        Assert.Equal([Denied, "200", Denied, Denied], await TriesAsync(plain));

        static string Allows(params string[] actions) => PolicyOf([.. actions.Select(action => Statement("Allow", action))]);

        async Task<string[]> TriesAsync(AccessKey caller) =>
        [
            await door.S3Async(caller, "GET", bucket), await door.S3Async(caller, "GET", bucket + "/k"),
            await door.S3Async(caller, "PUT", bucket + "/k", "x"), await door.S3Async(caller, "DELETE", bucket + "/k"),
        ];
    }

    [Fact]
    public async Task Limited_key_should_pass_its_policy_and_its_end_to_the_key_that_it_makes()
    {
        string policy = PolicyOf(Statement("Allow", "iam:CreateAccessKey"), Statement("Allow", "s3:ListAllMyBuckets"));
        AccessKey key = await door.KeyAsync($"PolicyDocument={policy}", "Expires=2100-01-01T00:00:00Z");
        IamReply reply = await door.SendAsync(key, "CreateAccessKey");
        var made = new AccessKey(reply["AccessKeyId"], reply["SecretAccessKey"], key.Account);

        Assert.Equal(["200", Denied], [await door.ListAsync(made), await door.S3Async(made, "PUT", "/" + NewName())]);
        Assert.Equal(4_102_444_800_000, (await door.Door.Gate.Identities.ReadAsync(made.Id, CancellationToken.None))!.ExpiresMs);
        (string other, _) = await door.UserWithAsync(Statement("Allow", "*"));
        Assert.Equal("AccessDenied", await door.TryAsync(key, "CreateAccessKey", $"UserName={other}"));
    }

    [Theory]
    [InlineData("GetSessionToken")]
    [InlineData("AssumeRole")]
    public async Task Session_without_a_role_should_need_no_right_and_make_no_key(string action)
    {
        (_, AccessKey user) = await door.UserWithAsync(Statement("Allow", "s3:*"));
        Assert.Equal("200", await door.ListAsync(await door.SessionAsync(user, action)));
        (_, AccessKey barred) = await door.UserWithAsync(Statement("Allow", "*"), Statement("Deny", "sts:" + action));
        Assert.Equal("AccessDenied", await door.TryAsync(barred, action));
        Assert.Equal("AccessDenied", await door.TryAsync(await door.SessionAsync(WireDoor.Main, action), "CreateAccessKey"));
    }

    [Fact]
    public async Task Session_token_should_not_get_to_IAM_by_way_of_another_session()
    {
        AccessKey token = await door.SessionAsync(WireDoor.Main, "GetSessionToken");
        Assert.Equal("AccessDenied", await door.TryAsync(await door.SessionAsync(token, "AssumeRole"), "ListUsers"));
        Assert.Equal("ok", await door.TryAsync(await door.SessionAsync(WireDoor.Main, "AssumeRole"), "ListUsers"));
    }

    [Theory]
    [InlineData("arn:aws:iam::111111111111:roles/reader", "ValidationError")]
    [InlineData("arn:aws:iam:111111111111:role/reader", "ValidationError")]
    [InlineData("arn:aws:sts::111111111111:role/reader", "ValidationError")]
    [InlineData("arn:aws:iam::111111111111:user/reader", "ValidationError")]
    [InlineData(" ARN:AWS:IAM::111111111111:reader", "ValidationError")]
    [InlineData("role/reader", "ValidationError")]
    [InlineData("arn:aws:iam::111111111111:role/nobody", "AccessDenied")]
    [InlineData("arn:xxx:xxx:xxx:xxxx", "ok")]
    public async Task Misspelt_role_should_not_give_the_rights_of_the_caller(string arn, string expected)
        => Assert.Equal(expected, await door.TryAsync(WireDoor.Main, "AssumeRole", $"RoleArn={arn}", "RoleSessionName=work"));
}
