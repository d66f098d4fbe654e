using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Predastore.Http.Auth;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Console;

/// <summary>What the page asks about its own key and about the text of a policy.</summary>
public sealed class ConsoleQuestionSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string Arn = "arn:aws:s3:::";

    [Fact]
    public async Task Only_an_administrator_of_the_cluster_file_should_be_called_one()
    {
        Assert.True((bool)(await AskAsync(WireDoor.Main, "caller", new { }))["isAdmin"]!);
        Assert.False((bool)(await AskAsync(WireDoor.Other, "caller", new { }))["isAdmin"]!);
        JsonNode user = await AskAsync(await door.UserAsync("ann"), "caller", new { });
        Assert.Equal(("ann", false), ((string?)user["user"], (bool)user["isAdmin"]!));
    }

    [Theory]
    [InlineData("shelf/*", "", "shelf/a/", false)]
    [InlineData("other/*", "", "shelf/", true)]
    [InlineData("shelf/a/*", "", "shelf/b/", true)]
    [InlineData("shelf/a/*", "", "shelf/", false)]
    [InlineData("shelf/*.jpg", "", "shelf/a/", false)]
    [InlineData("shelf", "", "shelf/", true)]
    [InlineData("shelf/*", """, "Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}""", "shelf/", false)]
    [InlineData("shelf/*", """}, {"Effect": "Deny", "Action": "s3:*", "Resource": "arn:aws:s3:::shelf/a/*" """, "shelf/a/", true)]
    [InlineData("shelf/*", """}, {"Effect": "Deny", "Action": "s3:PutObject", "NotResource": "arn:aws:s3:::shelf/*.jpg" """, "shelf/a/", false)]
    public async Task Upload_should_be_called_refused_only_if_no_key_of_the_folder_can_be_written(string allowed, string more, string folder, bool isRefused)
    {
        AccessKey user = await UserAsync($$"""{"Effect": "Allow", "Action": "s3:PutObject", "Resource": "{{Arn}}{{allowed}}"{{more}}}""");
        string[] actions = ["s3:PutObject", "s3:DeleteObject"];
        JsonNode refused = await AskAsync(user, "refused", new { actions, resource = Arn + folder, isPrefix = true });
        Assert.Equal(isRefused ? actions : actions[1..], refused.Deserialize<string[]>());
    }

    [Fact]
    public async Task Folders_should_be_those_that_the_caller_may_list()
    {
        AccessKey user = await UserAsync("""
            {"Effect": "Allow", "Action": "s3:GetObject", "Resource": ["arn:aws:s3:::shelf/open/*", "arn:aws:s3:::shelf/blind/*"]},
            {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::shelf", "Condition": {"StringLike": {"s3:prefix": "open/*"}}}
            """);
        Assert.Equal("""["open/"]""", (await AskAsync(user, "folders", new { bucket = "shelf" })).ToJsonString());
    }

    [Fact]
    public async Task Error_in_a_policy_should_have_its_place()
    {
        JsonNode problem = (await AskAsync(WireDoor.Main, "policy", new { text = "{\"Statement\": {\n\"Effect\": \"Perhaps\", \"Action\": \"*\", \"Resource\": \"*\"}}" }))[0]!;
        Assert.Equal((2, 11, true), ((int)problem["line"]!, (int)problem["column"]!, (bool)problem["isError"]!));
        Assert.Empty((await AskAsync(WireDoor.Main, "policy", new { text = IamDoor.Policy("Allow", "s3:GetObject", Arn + "shelf/*") })).AsArray());
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("shelf", "\"Principal\": \"*\",")]
    public async Task Key_that_never_has_a_value_should_be_a_warning(string? bucket, string principal)
    {
        string text = $$"""
            {"Statement": { {{principal}} "Effect": "Deny", "Action": "s3:GetObject", "Resource": "{{Arn}}shelf/*",
             "Condition": {"StringEquals": {"aws:SourceVpc": "a"} } } }
            """;
        JsonNode problem = (await AskAsync(WireDoor.Main, "policy", new { text, bucket })).AsArray().Single()!;
        Assert.Equal((2, false), ((int)problem["line"]!, (bool)problem["isError"]!));
    }

    [Theory]
    [InlineData("rewind:Read", "shelf", "shelf-20270131t120000z-s3alias")]
    [InlineData("rewind:Read", "shelf/ann/*", "shelf-20270131t120000z-s3alias")]
    [InlineData("rewind:Read", "other/*", null)]
    [InlineData("s3:*", "*", null)]
    public async Task Alias_should_be_named_only_to_a_reader_of_the_history(string action, string resource, string? alias)
    {
        AccessKey key = await UserAsync($$"""{"Effect": "Allow", "Action": "{{action}}", "Resource": "{{Arn}}{{resource}}"}""");
        JsonNode answer = await AskAsync(key, "alias", new { bucket = "shelf", at = "2027-01-31T12:00:00Z" });
        Assert.Equal(alias, (string?)answer["alias"]);
    }

    [Fact]
    public async Task Bad_question_and_bad_key_should_be_refused()
    {
        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(WireDoor.Main, "refused", new { })).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(WireDoor.Main, "refused", new { actions = new string?[1], resource = "*" })).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(WireDoor.Main, "other", new { })).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(WireDoor.Main with { Secret = "wrong" }, "caller", new { })).Status);
        AccessKey user = await door.UserAsync("gone");
        await AskAsync(user, "caller", new { });
        await door.DoneAsync("DeleteAccessKey", ("UserName", "gone"), ("AccessKeyId", user.Id));
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(user, "caller", new { })).Status);
    }

    [Fact]
    public async Task Name_and_secret_should_find_the_key_and_tell_nothing_else()
    {
        AccessKey first = await door.UserAsync("named");
        IamReply made = await door.DoneAsync("CreateAccessKey", ("UserName", "named"));
        await door.AdminAsync("AddKey", ("UserName", "named"), ("AccessKeyId", "chosen"), ("SecretAccessKey", "password"));
        await door.AdminAsync(
            "AddKey", ("UserName", "named"), ("AccessKeyId", "AKIAAAAABBBBCCCCDDDD"), ("SecretAccessKey", "password"));
        var second = new AccessKey(made["AccessKeyId"], made["SecretAccessKey"], first.Account);

        Assert.Equal(first.Id, (string?)(await AskAsync(first with { Id = "Named" }, "key", new { }))["id"]);
        Assert.Equal(second.Id, (string?)(await AskAsync(second with { Id = "111111111111:named" }, "key", new { }))["id"]);
        Assert.Equal(HttpStatusCode.Forbidden, (await SendAsync(first with { Id = "named" }, "caller", new { })).Status);
        await door.AdminAsync("SetKeyStatus", ("AccessKeyId", second.Id), ("Status", "Inactive"));
        AccessKey[] refused =
        [
            first with { Id = "nobody" }, first with { Id = "named", Secret = "wrong" }, second with { Id = "named" },
            first with { Id = "named", Secret = "password" }, first with { Id = "222222222222:named" },
        ];
        foreach (AccessKey key in refused)
        {
            (HttpStatusCode status, string body) = await SendAsync(key, "key", new { });
            Assert.Equal(HttpStatusCode.Forbidden, status);
            Assert.Contains("No user with this name has an active key with this secret.", body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Scan_of_object_acls_should_continue_only_in_its_own_bucket()
    {
        await door.S3Async(WireDoor.Main, "PUT", "/scanned");
        await (door.Door.Call("PUT", "/scanned/b") with { Headers = [("x-amz-acl", "public-read")] }).DoneAsync();

        Assert.Equal("public", (string?)(await AskAsync(WireDoor.Main, "exposure", After("scanned", "a")))[0]!["access"]);
        Assert.Equal("private", (string?)(await AskAsync(WireDoor.Main, "exposure", After("scanned", "c")))[0]!["access"]);
        Assert.Equal(HttpStatusCode.BadRequest, (await SendAsync(WireDoor.Main, "exposure", After("other", "a"))).Status);

        static JsonNode After(string bucket, string key) => JsonNode.Parse($$"""
            {"buckets": ["scanned"], "deep": true, "after": {"bucket": "{{bucket}}", "key": "{{key}}", "soFar": {"scanned": 20000,
             "complete": false, "current": 0, "noncurrent": 0, "replicas": 0, "editedReplicas": 0, "examples": []} } }
            """)!;
    }

    private async Task<AccessKey> UserAsync(string statements)
    {
        string name = Guid.NewGuid().ToString();
        await door.S3Async(WireDoor.Main, "PUT", "/shelf");
        AccessKey key = await door.UserAsync(name);
        await door.DoneAsync("PutUserPolicy", ("UserName", name), ("PolicyName", "p"), ("PolicyDocument", $$"""{"Version": "2012-10-17", "Statement": [{{statements}}]}"""));
        return key;
    }

    private async Task<JsonNode> AskAsync(AccessKey key, string name, object question)
    {
        (HttpStatusCode status, string body) = await SendAsync(key, name, question);
        Assert.True(status == HttpStatusCode.OK, body);
        return JsonNode.Parse(body)!;
    }

    private async Task<(HttpStatusCode Status, string Body)> SendAsync(AccessKey key, string name, object question)
    {
        using HttpClient client = door.Door.Client();
        client.BaseAddress = door.Door.Console;
        S3Call call = door.Door.Call("POST", "/_/console/ask/" + name, JsonSerializer.SerializeToUtf8Bytes(question)) with { Key = key, Host = door.Door.Console.Authority };
        using HttpRequestMessage message = call.ToMessage(HttpVersion.Version20);
        message.Content = new ByteArrayContent(call.Body);
        using HttpResponseMessage answer = await client.SendAsync(message);
        return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
    }
}
