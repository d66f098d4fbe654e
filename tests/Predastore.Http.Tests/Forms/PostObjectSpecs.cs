using System.Security.Cryptography;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Forms;

/// <summary>A page uploads a file by a form: who may, and what becomes of its fields.</summary>
public sealed class PostObjectSpecs(PolicyDoor door) : IClassFixture<PolicyDoor>
{
    private const string InBucket = """{"bucket": "guarded"}""";
    private const string AnyKey = """["starts-with", "$key", ""]""";

    [Fact]
    public async Task File_should_be_stored_under_its_key_for_whoever_signed_the_policy()
    {
        foreach (FormCall call in new[] { Form(("key", "up/${filename}")).Sign(WireDoor.Main, InBucket, AnyKey), Form(("key", "up/${filename}")).SignV2(WireDoor.Main, InBucket, AnyKey) })
        {
            RawAnswer answer = await call.SendAsync();
            Assert.Equal((204, ""), (answer.Status, answer.Body));
            Assert.Equal($"\"{Convert.ToHexStringLower(MD5.HashData(call.File!))}\"", answer.Headers["ETag"]);
            Assert.Equal("http://files.example:9000/guarded/up/photo.jpg", answer.Headers["Location"]);
            Assert.Equal("FULL_OBJECT", answer.Headers["x-amz-checksum-type"]);
            RawAnswer stored = await door.DoneAsync("GET", "up/photo.jpg");
            Assert.Equal(("what the page sends", "binary/octet-stream"), (stored.Body, stored.Headers["Content-Type"]));
            await door.DoneAsync("DELETE", "up/photo.jpg");
        }
    }

    [Fact]
    public async Task Fields_should_mean_what_the_headers_of_a_put_mean()
    {
        await door.SetPolicyAsync();
        FormCall call = Form(
            ("Key", "described"), ("ACL", "public-read"), ("content-type", "text/plain"), ("Cache-Control", "max-age=7"), ("Content-Disposition", "attachment; filename=\"${filename}\""),
            ("X-Amz-Meta-Colour", "grün"), ("x-amz-storage-class", "STANDARD_IA"), ("x-amz-website-redirect-location", "/other"),
            ("tagging", "<Tagging><TagSet><Tag><Key>a b</Key><Value>1&amp;2</Value></Tag></TagSet></Tagging>"), ("x-ignore-me", "1"));
        Assert.Equal(204, (await call.Sign(WireDoor.Main, [InBucket, .. call.Fields.Where(field => field.Name != "x-ignore-me").Select(field => $"""["starts-with", "${field.Name.ToLowerInvariant()}", ""]""")]).SendAsync()).Status);
        Assert.Equal(200, (await door.AskAsync(null, "GET", "described")).Status);
        RawAnswer stored = await door.DoneAsync("GET", "described");
        Assert.Equal(
            ("text/plain", "max-age=7", "attachment; filename=\"photo.jpg\"", "STANDARD_IA", "/other", "1"),
            (stored.Headers["Content-Type"], stored.Headers["Cache-Control"], stored.Headers["Content-Disposition"], stored.Headers["x-amz-storage-class"],
                stored.Headers["x-amz-website-redirect-location"], stored.Headers["x-amz-tagging-count"]));
        Assert.Equal("grün", System.Text.Encoding.UTF8.GetString(System.Text.Encoding.Latin1.GetBytes(stored.Headers["x-amz-meta-colour"])));
        Assert.Contains("<Key>a b</Key><Value>1&amp;2</Value>", (await door.DoneAsync("GET", "described", "tagging")).Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("200", 200)]
    [InlineData("201", 201)]
    [InlineData("404", 204)]
    public async Task Page_should_choose_among_the_answers_of_S3(string status, int expected)
    {
        RawAnswer answer = await Form(("key", "a&b"), ("success_action_status", status))
            .Sign(WireDoor.Main, InBucket, AnyKey, $$"""{"success_action_status": "{{status}}"}""").SendAsync();
        Assert.Equal(expected, answer.Status);
        if (expected != 201)
        {
            Assert.Empty(answer.Body);
            return;
        }

        Assert.Equal(("http://files.example:9000/guarded/a%26b", "guarded", "a&amp;b"), (answer.Element("Location"), answer.Element("Bucket"), answer.Element("Key")));
        Assert.Equal(answer.Headers["ETag"], answer.Element("ETag").Replace("&quot;", "\"", StringComparison.Ordinal));
        Assert.DoesNotContain("xmlns", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("success_action_redirect", "http://app.example/done", "http://app.example/done?bucket=guarded&key=a%2Fb%20c&etag=%22")]
    [InlineData("redirect", "https://app.example/done?id=1&x=%20#top", "https://app.example/done?id=1&x=%20&bucket=guarded&key=a%2Fb%20c&etag=%22")]
    [InlineData("success_action_redirect", "/done", null)]
    [InlineData("success_action_redirect", "http://xn--\u00fc.example/done", null)]
    [InlineData("success_action_redirect", "javascript:alert(1)", null)]
    public async Task Page_should_be_sent_on(string field, string target, string? expected)
    {
        RawAnswer answer = await Form(("key", "a/b c"), (field, target), ("success_action_status", "200"))
            .Sign(WireDoor.Main, InBucket, AnyKey, $$"""{"{{field}}": "{{target}}"}""", """["eq", "$success_action_status", "200"]""").SendAsync();
        Assert.Equal(expected is null ? 200 : 303, answer.Status);
        if (expected is not null)
            Assert.StartsWith(expected, answer.Headers["Location"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("x-amz-checksum-crc32", "AAAAAA==", "BadDigest")]
    [InlineData("x-amz-checksum-sha256", "sailorjerry", "BadDigest")]
    [InlineData("Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg==", "BadDigest")]
    [InlineData("x-amz-storage-class", "FLOPPY", "InvalidStorageClass")]
    [InlineData("acl", "everybody", "InvalidArgument")]
    [InlineData("tagging", "a=b", "MalformedXML")]
    [InlineData("x-amz-server-side-encryption", "aws:kms:dsse", "NotImplemented")]
    [InlineData("x-amz-copy-source", "guarded/kept", "NotImplemented")]
    [InlineData("x-minio-fanout-list", "{}", "NotImplemented")]
    [InlineData("x-amz-meta-a", "two\r\nlines: 1", "InvalidArgument")]
    [InlineData("x-amz-expected-bucket-owner", "222222222222", "AccessDenied")]
    [InlineData("If-None-Match", "*", "PreconditionFailed")]
    public async Task Field_that_a_put_would_refuse_as_a_header_should_be_refused(string field, string text, string code)
    {
        await door.SetPolicyAsync();
        await door.DoneAsync("PUT", "kept", body: "old");
        Assert.Equal(code, (await Form(("key", "kept"), (field, text)).Sign(WireDoor.Main, InBucket, AnyKey, $"""["starts-with", "${field}", ""]""").SendAsync()).Code);
        Assert.Equal("old", (await door.DoneAsync("GET", "kept")).Body);
    }

    [Fact]
    public async Task Right_checksum_should_be_kept()
    {
        FormCall call = Form(("key", "summed"));
        string sum = Convert.ToBase64String(SHA256.HashData(call.File!));
        RawAnswer answer = await (call with { Fields = [.. call.Fields, ("x-amz-checksum-sha256", sum)] }).Sign(WireDoor.Main, InBucket, AnyKey).SendAsync();
        Assert.Equal((204, sum), (answer.Status, answer.Headers["x-amz-checksum-sha256"]));
    }

    [Fact]
    public async Task Whoever_signed_should_need_the_rights_of_a_put()
    {
        await door.SetPolicyAsync();
        FormCall plain = Form(("key", "theirs")).Sign(WireDoor.Other, InBucket, AnyKey);
        FormCall tagged = Form(("key", "theirs"), ("tagging", "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"))
            .Sign(WireDoor.Other, InBucket, AnyKey, """["starts-with", "$tagging", ""]""");
        Assert.Equal("403 AccessDenied", (await plain.SendAsync()).ToString());
        await door.SetPolicyAsync(PolicyDoor.Statement("Allow", "s3:PutObject"));
        Assert.Equal(204, (await plain.SendAsync()).Status);
        Assert.Equal("403 AccessDenied", (await tagged.SendAsync()).ToString());
        await door.SetPolicyAsync(PolicyDoor.Statement("Allow", "s3:PutObject,s3:PutObjectTagging"));
        Assert.Equal(204, (await tagged.SendAsync()).Status);
        await door.SetPolicyAsync();
    }

    [Theory]
    [InlineData("s3:authType", "POST", 204)]
    [InlineData("s3:authType", "REST-HEADER", 403)]
    [InlineData("s3:signatureversion", "AWS4-HMAC-SHA256", 204)]
    [InlineData("s3:x-amz-acl", "bucket-owner-full-control", 204)]
    [InlineData("s3:x-amz-acl", "private", 403)]
    [InlineData("s3:RequestObjectTag/class", "open", 204)]
    [InlineData("s3:RequestObjectTag/class", "secret", 403)]
    public async Task Policy_of_the_bucket_should_see_the_fields(string key, string value, int status)
    {
        await door.SetPolicyAsync(
            PolicyDoor.Statement("Allow", "s3:PutObjectAcl,s3:PutObjectTagging"),
            PolicyDoor.Statement("Allow", "s3:PutObject", $$""", "Condition": {"StringEquals": {"{{key}}": "{{value}}"} }"""));
        FormCall call = Form(("key", "k"), ("acl", "bucket-owner-full-control"), ("tagging", "<Tagging><TagSet><Tag><Key>class</Key><Value>open</Value></Tag></TagSet></Tagging>"));
        Assert.Equal(status, (await call.Sign(WireDoor.Other, InBucket, AnyKey, """["starts-with", "$acl", ""]""", """["starts-with", "$tagging", ""]""").SendAsync()).Status);
        await door.SetPolicyAsync();
    }

    [Fact]
    public async Task Unsigned_form_should_need_a_bucket_that_everybody_may_write_to()
    {
        await door.SetPolicyAsync();
        Assert.Equal("403 AccessDenied", (await Form(("key", "public/a")).SendAsync()).ToString());
        await door.SetPolicyAsync("""{"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::guarded/public/*"}""");
        Assert.Equal(204, (await Form(("key", "public/a")).SendAsync()).Status);
        Assert.Equal("403 AccessDenied", (await Form(("key", "private/a")).SendAsync()).ToString());
        Assert.Equal("403 AccessDenied", (await Form(("key", "public/a"), ("acl", "public-read")).SendAsync()).ToString());
        Assert.Equal("what the page sends", (await door.DoneAsync("GET", "public/a")).Body);
        await door.SetPolicyAsync();
    }

    [Fact]
    public async Task Header_should_not_add_what_the_policy_does_not_allow()
    {
        FormCall call = Form(("key", "plain")).Sign(WireDoor.Main, InBucket, AnyKey) with
        {
            Headers = [("x-amz-acl", "public-read"), ("x-amz-meta-a", "1"), ("Cache-Control", "no-cache"), ("x-amz-tagging", "a=1"), ("x-amz-object-lock-legal-hold", "ON")],
        };
        Assert.Equal(204, (await call.SendAsync()).Status);
        Assert.Equal(403, (await door.AskAsync(null, "GET", "plain")).Status);
        Assert.DoesNotContain((await door.DoneAsync("GET", "plain")).Headers.Keys, name => name is "x-amz-meta-a" or "Cache-Control" or "x-amz-tagging-count");
    }

    [Fact]
    public async Task Page_of_another_origin_should_read_the_answer()
    {
        await door.DoneAsync("PUT", query: "cors", body: """
            <CORSConfiguration><CORSRule><AllowedMethod>POST</AllowedMethod><AllowedOrigin>http://app.example</AllowedOrigin><ExposeHeader>ETag</ExposeHeader></CORSRule></CORSConfiguration>
            """);
        FormCall call = Form(("key", "k")).Sign(WireDoor.Main, InBucket, AnyKey) with { Headers = [("Origin", "http://app.example")] };
        foreach (FormCall one in new[] { call, call.With("policy", "e30="), call.Without("key") })
            Assert.Equal("http://app.example", (await one.SendAsync()).Headers["Access-Control-Allow-Origin"]);
        await door.DoneAsync("DELETE", query: "cors");
    }

    [Fact]
    public async Task Bucket_should_be_found_by_the_host_too()
    {
        RawAnswer answer = await RawHttp.SendAsync(
            door.Door.Plain, $"POST / HTTP/1.1\r\nHost: guarded.{WireDoor.Domain}\r\nConnection: close\r\nContent-Type: multipart/form-data; boundary=b\r\nContent-Length: 0\r\n\r\n", []);
        Assert.Equal("400 MalformedPOSTRequest", answer.ToString());
    }

    private FormCall Form(params (string, string)[] fields) => new(door.Door, PolicyDoor.Bucket, fields);
}
