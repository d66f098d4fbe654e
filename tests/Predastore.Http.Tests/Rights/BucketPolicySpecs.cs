using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Rights;

/// <summary>What becomes of a bucket's policy, and what it can ask of a request.</summary>
public sealed class BucketPolicySpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    [Fact]
    public async Task Policy_should_come_back_byte_for_byte_until_it_is_deleted()
    {
        string text = $$"""  { "Statement" :{{PolicyDoor.Statement("Allow", "s3:GetObject")}} }  """;
        await door.DoneAsync("PUT", query: "policy", body: text);
        Assert.Equal(text, (await door.DoneAsync("GET", query: "policy")).Body);
        Assert.Equal("true", (await door.DoneAsync("GET", query: "policyStatus")).Element("IsPublic"));
        await door.DoneAsync("DELETE", query: "policy");
        await door.DoneAsync("DELETE", query: "policy");
        Assert.Equal((404, "NoSuchBucketPolicy"), await door.AskAsync(WireDoor.Main, "GET", query: "policy"));
    }

    [Theory]
    [InlineData("{", "MalformedPolicy")]
    [InlineData("""{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObjects", "Resource": "arn:aws:s3:::guarded/*"}}""", "MalformedPolicy")]
    [InlineData("""{"Statement": {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::other/*"}}""", "MalformedPolicy")]
    public async Task Policy_that_would_not_do_what_it_says_should_be_refused_with_its_place(string text, string code)
    {
        await door.SetPolicyAsync();
        RawAnswer answer = await door.Call(WireDoor.Main, "PUT", query: "policy", body: text).SendAsync();
        Assert.Equal((400, code), (answer.Status, answer.Code));
        Assert.Contains("line 1, column", answer.Element("Message"), StringComparison.Ordinal);
        Assert.Equal((404, "NoSuchBucketPolicy"), await door.AskAsync(WireDoor.Main, "GET", query: "policy"));
    }

    [Theory]
    [InlineData("policy", """{"Statement": []}""")]
    [InlineData("publicAccessBlock", "<PublicAccessBlockConfiguration/>")]
    [InlineData("ownershipControls", "<OwnershipControls/>")]
    [InlineData("cors", "<CORSConfiguration/>")]
    public async Task Nothing_should_be_stored_that_an_older_node_would_ignore(string name, string document)
    {
        door.Door.Store.FeatureLevel = 1;
        try
        {
            int commands = door.Door.Store.Commands;
            RawAnswer answer = await door.Call(WireDoor.Main, "PUT", query: name, body: document).SendAsync();
            Assert.Equal((501, commands), (answer.Status, door.Door.Store.Commands));
            Assert.Contains("s3d admin upgrade finish", answer.Element("Message"), StringComparison.Ordinal);
        }
        finally
        {
            door.Door.Store.FeatureLevel = FeatureLevels.Max;
        }
    }

    [Fact]
    public async Task Owner_who_confirms_it_should_lock_himself_out()
    {
        string policy = $$"""{"Statement": {{PolicyDoor.Statement("Deny", "s3:GetBucketPolicy,s3:DeleteBucketPolicy")}}}""";
        await door.DoneAsync("PUT", query: "policy", body: policy, headers: ("x-amz-confirm-remove-self-bucket-access", "true"));
        Assert.Equal((403, "AccessDenied"), await door.AskAsync(WireDoor.Main, "GET", query: "policy"));
        Assert.Equal((403, "AccessDenied"), await door.AskAsync(WireDoor.Main, "DELETE", query: "policy"));

        // The next policy is put without it.
        await door.DoneAsync("PUT", query: "policy", body: policy);
        await door.DoneAsync("GET", query: "policy");
        await door.SetPolicyAsync();
    }

    [Fact]
    public async Task Policy_that_cannot_be_read_should_let_nobody_in_and_the_owner_mend_it()
    {
        await door.SetPolicyAsync();
        await door.DoneAsync("PUT", "k", body: "x", headers: ("x-amz-acl", "public-read"));
        var update = new UpdateBucket { Name = PolicyDoor.Bucket, PutDocuments = { ["policy"] = ByteString.CopyFromUtf8("{\"Statement\": 7}") } };
        await door.Door.Store.ExecuteAsync(new Command { UpdateBucket = update }, CancellationToken.None);
        Assert.Equal(403, (await door.AskAsync(WireDoor.Main, "GET", "k")).Status);
        Assert.Equal(403, (await door.AskAsync(null, "GET", "k")).Status);
        await door.SetPolicyAsync();
        Assert.Equal(200, (await door.AskAsync(null, "GET", "k")).Status);
    }

    [Fact]
    public async Task Missing_key_should_be_told_to_whom_may_list_it()
    {
        await door.SetPolicyAsync("""
            {"Effect": "Allow", "Principal": "*", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::guarded", "Condition": {"StringLike": {"s3:prefix": "public/*"}}}
            """);
        Assert.Equal((404, "NoSuchKey"), await door.AskAsync(WireDoor.Other, "GET", "public/none"));
        Assert.Equal((403, "AccessDenied"), await door.AskAsync(WireDoor.Other, "GET", "private/none"));
        Assert.Equal(200, (await door.AskAsync(null, "GET", query: "prefix=public/a")).Status);
        Assert.Equal(403, (await door.AskAsync(null, "GET", query: "prefix=private/a")).Status);
    }

    [Fact]
    public async Task Tags_of_the_stored_object_should_decide_and_not_those_of_the_request()
    {
        await door.SetPolicyAsync();
        await door.DoneAsync("PUT", "open", body: "x", headers: ("x-amz-tagging", "class=open"));
        await door.DoneAsync("PUT", "secret", body: "x", headers: ("x-amz-tagging", "class=secret"));
        await door.SetPolicyAsync(PolicyDoor.Statement(
            "Allow", "s3:GetObject,s3:DeleteObject", """, "Condition": {"StringEquals": {"s3:ExistingObjectTag/class": "open"}}"""));
        foreach (string method in new[] { "GET", "DELETE" })
        {
            Assert.Equal(403, (await door.AskAsync(WireDoor.Other, method, "secret", headers: ("x-amz-tagging", "class=open"))).Status);
            Assert.InRange((await door.AskAsync(WireDoor.Other, method, "open")).Status, 200, 204);
        }
    }

    [Fact]
    public async Task Tags_that_a_document_would_set_should_decide()
    {
        await door.SetPolicyAsync();
        await door.DoneAsync("PUT", "k", body: "x");
        await door.SetPolicyAsync(PolicyDoor.Statement(
            "Allow", "s3:PutObjectTagging", """, "Condition": {"StringEquals": {"s3:RequestObjectTag/class": "open"}}"""));
        Assert.Equal(403, (await door.AskAsync(WireDoor.Other, "PUT", "k", "tagging", Tagging("secret"))).Status);
        Assert.Equal(200, (await door.AskAsync(WireDoor.Other, "PUT", "k", "tagging", Tagging("open"))).Status);

        static string Tagging(string value) => $"<Tagging><TagSet><Tag><Key>class</Key><Value>{value}</Value></Tag></TagSet></Tagging>";
    }

    [Fact]
    public async Task Deletes_of_many_keys_should_be_decided_one_by_one()
    {
        await door.SetPolicyAsync();
        await door.DoneAsync("PUT", "mine/1", body: "x");
        await door.DoneAsync("PUT", "yours/1", body: "x");
        await door.SetPolicyAsync("""{"Effect": "Allow", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::guarded/yours/*"}""");
        const string Document = "<Delete><Object><Key>mine/1</Key></Object><Object><Key>yours/1</Key></Object></Delete>";
        RawAnswer answer = await door.Call(WireDoor.Other, "POST", query: "delete", body: Document, headers: ("content-md5", Md5(Document))).SendAsync();
        Assert.Equal((200, "AccessDenied"), (answer.Status, answer.Code));
        Assert.Contains("<Error><Key>mine/1</Key>", answer.Body, StringComparison.Ordinal);
        Assert.Contains("<Deleted><Key>yours/1</Key>", answer.Body, StringComparison.Ordinal);
        Assert.Equal(200, (await door.AskAsync(WireDoor.Main, "GET", "mine/1")).Status);
        Assert.Equal(404, (await door.AskAsync(WireDoor.Main, "GET", "yours/1")).Status);
    }

    [Fact]
    public async Task Denials_should_be_logged_with_their_reason_and_never_without_end()
    {
        await door.SetPolicyAsync(PolicyDoor.Statement("Deny", "s3:GetObject", """, "Sid": "NoReading" """));
        RawAnswer denied = await door.Call(WireDoor.Other, "GET", "reason").SendAsync();
        Assert.Equal("Access Denied", denied.Element("Message"));
        for (int more = 0; more < 80; more++)
            await door.AskAsync(null, "GET", "reason");
        string[] news = [.. door.Door.News.Where(line => line.Contains("was denied", StringComparison.Ordinal))];
        Assert.InRange(news.Length, 1, 31 * 4);
        Assert.All(news.Where(line => line.Contains("guarded/reason", StringComparison.Ordinal)), line => Assert.Contains("statement 1 (NoReading)", line, StringComparison.Ordinal));
    }

    private static string Md5(string text) => Convert.ToBase64String(System.Security.Cryptography.MD5.HashData(System.Text.Encoding.UTF8.GetBytes(text)));
}
