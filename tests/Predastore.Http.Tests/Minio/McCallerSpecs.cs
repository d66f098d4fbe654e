using System.Text.Json.Nodes;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

/// <summary>The calls of mc with other keys than the root key.</summary>
[Trait("Tier", "Full")]
public sealed class McCallerSpecs(IamDoor iam) : IClassFixture<IamDoor>
{
    private const string Add = "PUT add-service-account", Secret = "a-long-secret";
    private const string AllAdmin = "{'Statement':[{'Effect':'Allow','Action':'admin:*'}]}";

    [Fact]
    public async Task Limited_key_should_not_escape_its_policy()
    {
        AccessKey limited = await AddKeyAsync(await AdministratorAsync("ann"), "ann-limited", $"'policy':{AllAdmin}");
        AccessKey child = await AddKeyAsync(limited, "ann-child", "'name':'child'");

        Assert.Contains(child.Id, (await iam.DoneAsync("ListAccessKeys", ("UserName", "ann"))).All("AccessKeyId"));
        Assert.Equal("403 AccessDenied", await iam.S3Async(child, "PUT", "/of-ann"));
        await RequireAsync(403, limited, Add, $"{{'policy':{MinioExport.ReadWrite}}}");
        await RequireAsync(403, limited, Add, $"{{'targetUser':'{WireDoor.Main.Id}'}}");
        await RequireAsync(403, limited, "POST update-service-account?accessKey=ann-limited", "{'newPolicy':{}}");
        await RequireAsync(403, limited, "PUT add-user?accessKey=ann", $"{{'secretKey':'{Secret}'}}");
        await RequireAsync(204, limited, "POST update-service-account?accessKey=ann-child", "{'newStatus':'off'}");
        await RequireAsync(403, limited, "POST update-service-account?accessKey=ann-child", "{'newStatus':'on'}");
    }

    [Fact]
    public async Task Expiring_credentials_should_not_create_a_key_that_outlasts_them()
    {
        const string Later = "'2099-01-01T00:00:00Z'";
        AccessKey bob = await AdministratorAsync("bob");
        AccessKey expiring = await AddKeyAsync(bob, "bob-expiring", "'expiration':'2098-01-01T00:00:00Z'");
        AccessKey child = await AddKeyAsync(expiring, "bob-child", "'name':'child'");

        await RequireAsync(403, child, Add, $"{{'expiration':{Later}}}");
        await RequireAsync(403, expiring, "POST update-service-account?accessKey=bob-expiring", $"{{'newExpiration':{Later}}}");
        IamReply session = await iam.SendAsync(bob, "AssumeRole");
        S3Call call = iam.Door.Mc(Add, "{}", iam.Session(session));
        RawAnswer answer = await (call with { Headers = [("x-amz-security-token", session["SessionToken"])] }).SendAsync();
        Assert.Contains("Temporary credentials", answer.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Admin_actions_that_would_have_no_effect_should_be_refused_with_advice()
    {
        const string Create = "PUT add-canned-policy?name=team";
        Assert.Matches("service account of the root", await RequireAsync(400, WireDoor.Main, Add, $"{{'policy':{AllAdmin}}}"));
        AccessKey dan = await iam.UserAsync("dan");
        await iam.Door.McAsync(Create, MinioExport.ReadWrite);
        await iam.Door.McAsync("PUT set-user-or-group-policy?userOrGroup=dan&policyName=team");

        Assert.Matches("enable-admin --name team", await RequireAsync(400, WireDoor.Main, Create, AllAdmin));
        await iam.AdminAsync("EnableAdminPolicy", ("PolicyName", "team"));
        await iam.Door.McAsync(Create, AllAdmin.Replace("*", "CreatePolicy", StringComparison.Ordinal));

        await RequireAsync(200, dan, "PUT add-canned-policy?name=plain", MinioExport.ReadWrite);
        Assert.Matches("ManageAdministrators", await RequireAsync(403, dan, "PUT add-canned-policy?name=more", AllAdmin));
    }

    private async Task<AccessKey> AdministratorAsync(string name)
    {
        AccessKey key = await iam.UserAsync(name);
        await iam.Door.McAsync($"PUT set-user-or-group-policy?userOrGroup={name}&policyName=consoleAdmin");
        return key;
    }

    private async Task<AccessKey> AddKeyAsync(AccessKey caller, string id, string fields)
    {
        await RequireAsync(200, caller, Add, $"{{'accessKey':'{id}','secretKey':'{Secret}',{fields}}}");
        return new AccessKey(id, Secret, caller.Account);
    }

    private async Task<string> RequireAsync(int status, AccessKey caller, string line, string body)
    {
        RawAnswer answer = await iam.Door.Mc(line, body, caller).SendAsync();
        Assert.True(answer.Status == status, $"{line} {body}: {answer.Status} {answer.Body}");
        return status < 300 ? "" : $"{JsonNode.Parse(answer.Body)!["Message"]}";
    }
}
