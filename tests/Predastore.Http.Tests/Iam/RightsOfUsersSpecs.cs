using Predastore.Http.Auth;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Iam;

/// <summary>What users may do in S3, and that it ends when it is taken away: also at another node that knew them.</summary>
public sealed class RightsOfUsersSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Denied = "403 AccessDenied";

    [Theory]
    [InlineData("UpdateAccessKey", "Status=Inactive")]
    [InlineData("DeleteAccessKey", "")]
    public async Task Key_that_is_revoked_should_be_refused_by_the_next_request_on_every_node(string action, string more)
    {
        AccessKey key = await door.UserAsync(action);
        await door.DoneAsync("AttachUserPolicy", ("UserName", action), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"));
        Assert.Equal("200", await door.S3Async(key, "GET", "/", at: door.Other));
        (string, string)[] parameters = [("UserName", action), ("AccessKeyId", key.Id), .. more.Length > 0 ? [(more.Split('=')[0], more.Split('=')[1])] : ((string, string)[])[]];
        await door.DoneAsync(action, parameters);
        foreach (string path in new[] { "/", "/a-bucket/a-key" })
            Assert.Equal("403 InvalidAccessKeyId", await door.S3Async(key, "GET", path, at: door.Other));
        Assert.Equal("403 InvalidAccessKeyId", await door.S3Async(key, "PUT", "/new-bucket", at: door.Other));
        Assert.Equal("InvalidClientTokenId", (await door.SendAsync(key, "GetCallerIdentity"))["Code"]);
    }

    [Fact]
    public async Task Groups_should_give_their_rights_to_their_users_and_a_boundary_should_bound_them()
    {
        await door.S3Async(WireDoor.Main, "PUT", "/shared");
        AccessKey bob = await door.UserAsync("bob");
        await door.DoneAsync("CreateGroup", ("GroupName", "writers"));
        await door.DoneAsync("AttachGroupPolicy", ("GroupName", "writers"), ("PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess"));
        await door.DoneAsync("AddUserToGroup", ("GroupName", "writers"), ("UserName", "bob"));
        Assert.Equal("200", await door.S3Async(bob, "PUT", "/shared/b", "x"));
        await door.DoneAsync("PutUserPermissionsBoundary", ("UserName", "bob"), ("PermissionsBoundary", "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"));
        Assert.Equal(Denied, await door.S3Async(bob, "PUT", "/shared/b", "y"));
        Assert.Equal("200", await door.S3Async(bob, "GET", "/shared/b"));
        await door.DoneAsync("RemoveUserFromGroup", ("GroupName", "writers"), ("UserName", "bob"));
        Assert.Equal(Denied, await door.S3Async(bob, "GET", "/shared/b"));
    }

    [Fact]
    public async Task User_should_see_the_buckets_that_he_can_work_with()
    {
        await door.S3Async(WireDoor.Main, "PUT", "/seen");
        await door.S3Async(WireDoor.Main, "PUT", "/hidden");
        AccessKey key = await door.UserAsync("looker");
        Assert.Equal(Denied, await door.S3Async(key, "GET", "/"));
        await door.DoneAsync("PutUserPolicy", ("UserName", "looker"), ("PolicyName", "p"), ("PolicyDocument", IamDoor.Policy("Allow", "s3:ListBucket", "arn:aws:s3:::seen")));
        RawAnswer list = await (door.Door.Call("GET", "/") with { Key = key }).SendAsync();
        Assert.Contains("<Name>seen</Name>", list.Body, StringComparison.Ordinal);
        Assert.DoesNotContain("hidden", list.Body, StringComparison.Ordinal);
        await door.DoneAsync("PutUserPolicy", ("UserName", "looker"), ("PolicyName", "no"), ("PolicyDocument", IamDoor.Policy("Deny", "s3:ListAllMyBuckets", "*")));
        Assert.Equal(Denied, await door.S3Async(key, "GET", "/"));
    }

    [Fact]
    public async Task Bucket_policy_should_mean_the_user_that_it_was_written_for()
    {
        AccessKey first = await door.UserAsync("carl");
        string arn = (await door.DoneAsync("GetUser", ("UserName", "carl")))["Arn"];
        await door.S3Async(WireDoor.Main, "PUT", "/of-carl");
        string policy = $$"""{"Statement": {"Effect": "Allow", "Principal": {"AWS": "{{arn}}"}, "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::of-carl"} }""";
        Assert.Equal("204", await SetAsync(policy));
        Assert.Equal("200", await door.S3Async(first, "GET", "/of-carl"));

        // Somebody else gets his name.
        await door.DoneAsync("DeleteAccessKey", ("UserName", "carl"), ("AccessKeyId", first.Id));
        await door.DoneAsync("DeleteUser", ("UserName", "carl"));
        AccessKey second = await door.UserAsync("carl");
        Assert.Equal(Denied, await door.S3Async(second, "GET", "/of-carl"));
        Assert.Equal("204", await SetAsync(policy));
        Assert.Equal("200", await door.S3Async(second, "GET", "/of-carl"));
        Assert.Equal("400 MalformedPolicy", await SetAsync(policy.Replace("carl\"", "nobody\"", StringComparison.Ordinal)));

        async Task<string> SetAsync(string text)
        {
            RawAnswer answer = await (door.Door.Call("PUT", "/of-carl", System.Text.Encoding.UTF8.GetBytes(text)) with { Query = ["policy"] }).SendAsync();
            return answer.Status < 300 ? $"{answer.Status}" : $"{answer.Status} {answer.Code}";
        }
    }

    [Fact]
    public async Task Account_should_block_public_access_to_all_its_buckets()
    {
        await door.S3Async(WireDoor.Main, "PUT", "/open");
        await door.S3Async(WireDoor.Main, "PUT", "/open/k", "x");
        string policy = """{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::open/*"}}""";
        S3Call put = door.Door.Call("PUT", "/open", System.Text.Encoding.UTF8.GetBytes(policy)) with { Query = ["policy"] };
        S3Call read = door.Door.Call("GET", "/open/k") with { Key = null };
        Assert.Equal((204, 200), ((await put.SendAsync()).Status, (await read.SendAsync()).Status));
        await door.AdminAsync("SetPublicAccess", ("AccountId", WireDoor.Main.Account.Id), ("Block", "all"));
        Assert.Equal((403, 403), ((await put.SendAsync()).Status, (await read.SendAsync()).Status));
        await door.AdminAsync("SetPublicAccess", ("AccountId", WireDoor.Main.Account.Id), ("Block", "none"));
        Assert.Equal(200, (await read.SendAsync()).Status);
    }

    [Fact]
    public async Task Right_to_a_prefix_should_be_for_its_keys_alone()
    {
        await door.S3Async(WireDoor.Main, "PUT", "/photos");
        foreach (string key in new[] { "2026/a", "2027/a" })
            await door.S3Async(WireDoor.Main, "PUT", $"/photos/{key}", "x");
        System.Text.Json.Nodes.JsonObject made = await door.AdminAsync("AddUser", ("UserName", "viewer"), ("MayRead.member.1", "photos/2026/"));
        var key1 = new AccessKey(made["AccessKeyId"]!.ToString(), made["SecretAccessKey"]!.ToString(), WireDoor.Main.Account);
        Assert.Equal(["200", Denied, Denied, Denied],
            [await door.S3Async(key1, "GET", "/photos/2026/a"), await door.S3Async(key1, "GET", "/photos/2027/a"),
                await door.S3Async(key1, "PUT", "/photos/2026/b", "y"), await door.S3Async(key1, "GET", "/photos")]);
        Assert.Equal(200, (await (door.Door.Call("GET", "/photos") with { Key = key1, Query = ["prefix=2026%2F"] }).SendAsync()).Status);
    }
}
