using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>The IAM API as programs use it: names, conflicts, pages, versions, errors.</summary>
public sealed class IamApiSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private static readonly string Text = IamDoor.Policy("Allow", "s3:*", "*");

    [Fact]
    public async Task Names_should_be_one_whatever_their_case_and_keep_the_case_they_were_given()
    {
        IamReply made = await door.DoneAsync("CreateUser", ("UserName", "Dora"), ("Path", "/team/"));
        Assert.Equal($"arn:aws:iam::{WireDoor.Main.Account.Id}:user/team/Dora", made["Arn"]);
        await RefusedAsync("EntityAlreadyExists", 409, "CreateUser", ("UserName", "DORA"));
        Assert.Equal("Dora", (await door.DoneAsync("GetUser", ("UserName", "dora")))["UserName"]);
        await door.DoneAsync("UpdateUser", ("UserName", "Dora"), ("NewUserName", "Dorothea"), ("NewPath", "/"));
        IamReply renamed = await door.DoneAsync("GetUser", ("UserName", "Dorothea"));
        Assert.Equal(made["UserId"], renamed["UserId"]);
        await RefusedAsync("NoSuchEntity", 404, "GetUser", ("UserName", "Dora"));
    }

    [Fact]
    public async Task What_is_in_use_should_not_be_deleted()
    {
        AccessKey key = await door.UserAsync("emil");
        string arn = (await door.DoneAsync("CreatePolicy", ("PolicyName", "used"), ("PolicyDocument", Text)))["Arn"];
        await door.DoneAsync("CreateGroup", ("GroupName", "g"));
        await door.DoneAsync("AddUserToGroup", ("GroupName", "g"), ("UserName", "emil"));
        await door.DoneAsync("AttachUserPolicy", ("UserName", "emil"), ("PolicyArn", arn));
        await RefusedAsync("DeleteConflict", 409, "DeletePolicy", ("PolicyArn", arn));
        await RefusedAsync("DeleteConflict", 409, "DeleteGroup", ("GroupName", "g"));
        await RefusedAsync("DeleteConflict", 409, "DeleteUser", ("UserName", "emil"));
        Assert.Equal(["emil"], (await door.DoneAsync("ListEntitiesForPolicy", ("PolicyArn", arn))).All("UserName"));
        await door.DoneAsync("DeleteAccessKey", ("UserName", "emil"), ("AccessKeyId", key.Id));
        await door.DoneAsync("DetachUserPolicy", ("UserName", "emil"), ("PolicyArn", arn));
        await RefusedAsync("NoSuchEntity", 404, "DetachUserPolicy", ("UserName", "emil"), ("PolicyArn", arn));
        await door.DoneAsync("RemoveUserFromGroup", ("GroupName", "g"), ("UserName", "emil"));
        foreach ((string action, string parameter, string value) in new[] { ("DeleteUser", "UserName", "emil"), ("DeleteGroup", "GroupName", "g"), ("DeletePolicy", "PolicyArn", arn) })
            await door.DoneAsync(action, (parameter, value));
    }

    [Fact]
    public async Task Policy_should_have_five_versions_and_one_in_force()
    {
        string arn = (await door.DoneAsync("CreatePolicy", ("PolicyName", "versions"), ("PolicyDocument", Text)))["Arn"];
        for (int version = 2; version <= 5; version++)
            Assert.Equal($"v{version}", (await door.DoneAsync("CreatePolicyVersion", ("PolicyArn", arn), ("PolicyDocument", Text)))["VersionId"]);
        await RefusedAsync("LimitExceeded", 409, "CreatePolicyVersion", ("PolicyArn", arn), ("PolicyDocument", Text));
        await RefusedAsync("DeleteConflict", 409, "DeletePolicyVersion", ("PolicyArn", arn), ("VersionId", "v1"));
        await door.DoneAsync("SetDefaultPolicyVersion", ("PolicyArn", arn), ("VersionId", "v4"));
        await door.DoneAsync("DeletePolicyVersion", ("PolicyArn", arn), ("VersionId", "v1"));
        Assert.Equal("v6", (await door.DoneAsync("CreatePolicyVersion", ("PolicyArn", arn), ("PolicyDocument", Text)))["VersionId"]);
        Assert.Equal("v4", (await door.DoneAsync("GetPolicy", ("PolicyArn", arn)))["DefaultVersionId"]);
        Assert.Equal(Text, Uri.UnescapeDataString((await door.DoneAsync("GetPolicyVersion", ("PolicyArn", arn), ("VersionId", "v4")))["Document"]));
        await RefusedAsync("MalformedPolicyDocument", 400, "CreatePolicy", ("PolicyName", "bad"), ("PolicyDocument", "{\"Statement\": 1}"));
    }

    [Fact]
    public async Task List_should_come_in_pages_by_name()
    {
        string[] names = ["P-anna", "p-bert", "P-cora", "p-dirk", "P-egon"];
        foreach (string name in names.Reverse())
            await door.DoneAsync("CreateUser", ("UserName", name), ("Path", "/pages/"));
        var found = new List<string>();
        string marker = "";
        do
        {
            IamReply page = await door.DoneAsync("ListUsers", [("PathPrefix", "/pages/"), ("MaxItems", "2"), .. marker.Length > 0 ? [("Marker", marker)] : ((string, string)[])[]]);
            found.AddRange(page.All("UserName"));
            marker = page["Marker"];
            Assert.Equal(marker.Length > 0, page["IsTruncated"] == "true");
        }
        while (marker.Length > 0);
        Assert.Equal(names, found);
    }

    [Fact]
    public async Task Changes_at_the_same_time_should_all_be_done()
    {
        await door.DoneAsync("CreateUser", ("UserName", "busy"));
        IamReply[] keys = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => door.DoneAsync("CreateAccessKey", ("UserName", "busy"))));
        Assert.Equal(keys.Select(key => key["AccessKeyId"]).Order(), (await door.DoneAsync("ListAccessKeys", ("UserName", "busy"))).All("AccessKeyId").Order());
    }

    [Fact]
    public async Task Change_should_not_be_overtaken_by_another_of_the_same_node()
    {
        // The second call gets time to overtake. If it did, the first one would be refused, and would come second.
        Task<IamReply>? second = null;
        bool overtook = false;
        door.Door.Store.BeforeCommand = async () =>
        {
            second = door.DoneAsync("CreateGroup", ("GroupName", "second"));
            overtook = await Task.WhenAny(second, Task.Delay(300)) == second;
        };

        await door.DoneAsync("CreateGroup", ("GroupName", "first"));

        Assert.False(overtook);
        Assert.Equal("second", (await second!)["GroupName"]);
    }

    [Fact]
    public async Task User_should_manage_users_only_as_far_as_his_policies_go()
    {
        AccessKey key = await door.UserAsync("fritz");
        Assert.Equal((403, "AccessDenied"), Code(await door.SendAsync(key, "CreateUser", ("UserName", "other"))));
        string own = $"arn:aws:iam::{WireDoor.Main.Account.Id}:user/${{aws:username}}";
        await door.DoneAsync("PutUserPolicy", ("UserName", "fritz"), ("PolicyName", "own-keys"), ("PolicyDocument", IamDoor.Policy("Allow", "iam:*AccessKey*", own)));
        Assert.Equal(200, (await door.SendAsync(key, "CreateAccessKey")).Status);
        Assert.Equal((403, "AccessDenied"), Code(await door.SendAsync(key, "CreateAccessKey", ("UserName", "busy"))));
    }

    [Fact]
    public async Task Key_should_say_when_it_was_last_used()
    {
        AccessKey key = await door.UserAsync("greta");
        await door.DoneAsync("AttachUserPolicy", ("UserName", "greta"), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"));
        Assert.Equal("N/A", (await door.DoneAsync("GetAccessKeyLastUsed", ("AccessKeyId", key.Id)))["ServiceName"]);
        var use = new KeyUse(door.Door.Gate);
        use.Note(key with { ReadAt = 1 });
        await use.WriteAsync(CancellationToken.None);
        IamReply used = await door.DoneAsync("GetAccessKeyLastUsed", ("AccessKeyId", key.Id));
        Assert.Equal(("greta", "s3"), (used["UserName"], used["ServiceName"]));
        Assert.True(DateTimeOffset.UtcNow - DateTimeOffset.Parse(used["LastUsedDate"], System.Globalization.CultureInfo.InvariantCulture) < TimeSpan.FromMinutes(1));
        Assert.Equal("200", await door.S3Async(key, "GET", "/"));
    }

    [Fact]
    public async Task Nothing_should_be_stored_while_older_nodes_are_in_the_cluster()
    {
        door.Door.Store.FeatureLevel = 1;
        try
        {
            IamReply refused = await door.SendAsync(WireDoor.Main, "CreateUser", ("UserName", "early"));
            Assert.Equal((501, "NotImplemented"), Code(refused));
            Assert.Contains("s3d admin upgrade finish", refused["Message"], StringComparison.Ordinal);
        }
        finally
        {
            door.Door.Store.FeatureLevel = FeatureLevels.Max;
        }
    }

    private static (int Status, string Code) Code(IamReply reply) => (reply.Status, reply["Code"]);

    private async Task RefusedAsync(string code, int status, string action, params (string Name, string Value)[] parameters)
        => Assert.Equal((status, code), Code(await door.SendAsync(WireDoor.Main, action, parameters)));
}
