using Predastore.Http.Auth;
using Predastore.Http.Tests.Rights;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Cors;

/// <summary>What pages of other origins may ask for and read.</summary>
public sealed class CrossOriginSpecs : IAsyncLifetime
{
    private const string AllowOrigin = "Access-Control-Allow-Origin";
    private const string AllowMethods = "Access-Control-Allow-Methods";
    private const string Vary = "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

    private readonly PolicyDoor _door = new();

    public async Task InitializeAsync()
    {
        await _door.InitializeAsync();
        await _door.DoneAsync("PUT", query: "cors", body: """
            <CORSConfiguration>
              <CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>start*end</AllowedOrigin></CORSRule>
              <CORSRule><AllowedMethod>PUT</AllowedMethod><AllowedMethod>POST</AllowedMethod><AllowedOrigin>http://app</AllowedOrigin><AllowedHeader>content-type</AllowedHeader>
                <AllowedHeader>X-Amz-*</AllowedHeader><ExposeHeader>ETag</ExposeHeader><ExposeHeader>x-amz-version-id</ExposeHeader><MaxAgeSeconds>3000</MaxAgeSeconds></CORSRule>
              <CORSRule><AllowedMethod>HEAD</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule>
            </CORSConfiguration>
            """);
        await _door.DoneAsync("PUT", "k", body: "x");
    }

    public Task DisposeAsync() => _door.DisposeAsync();

    [Theory]
    [InlineData("GET", "startend", "startend", "GET")]
    [InlineData("GET", "start.the.end", "start.the.end", "GET")]
    [InlineData("GET", "star.end", null, null)]
    [InlineData("GET", "startend.", null, null)]
    [InlineData("GET", "startEND", null, null)]
    [InlineData("GET", "http://app", null, null)]
    [InlineData("PUT", "http://app", "http://app", "PUT, POST")]
    [InlineData("HEAD", "http://anybody", "*", "HEAD")]
    [InlineData("HEAD", "null", "*", "HEAD")]
    public async Task First_rule_for_origin_and_method_should_decide(string method, string origin, string? allowed, string? methods)
    {
        RawAnswer answer = await SendAsync(method, "k", ("Origin", origin));
        Assert.Equal((200, allowed, methods), (answer.Status, answer.Headers.GetValueOrDefault(AllowOrigin), answer.Headers.GetValueOrDefault(AllowMethods)));
        Assert.Equal(allowed is null or "*" ? null : "true", answer.Headers.GetValueOrDefault("Access-Control-Allow-Credentials"));
        Assert.Equal(Vary, answer.Headers["Vary"]);

        // A preflight request for the same gets the same.
        RawAnswer preflight = await SendAsync("OPTIONS", "k", ("Origin", origin), ("Access-Control-Request-Method", method));
        Assert.Equal((allowed is null ? 403 : 200, allowed, methods), (preflight.Status, preflight.Headers.GetValueOrDefault(AllowOrigin), preflight.Headers.GetValueOrDefault(AllowMethods)));
    }

    [Fact]
    public async Task Page_should_learn_what_it_may_read_and_for_how_long()
    {
        foreach (string method in new[] { "PUT", "OPTIONS" })
        {
            RawAnswer answer = await SendAsync(method, "k", ("Origin", "http://app"), ("Access-Control-Request-Method", "PUT"));
            Assert.Equal(("ETag, x-amz-version-id", "3000"), (answer.Headers["Access-Control-Expose-Headers"], answer.Headers["Access-Control-Max-Age"]));
        }
    }

    [Fact]
    public async Task Cache_should_be_told_that_an_answer_without_an_origin_is_not_for_pages()
    {
        RawAnswer answer = await SendAsync("GET", "k");
        Assert.Equal((200, Vary), (answer.Status, answer.Headers["Vary"]));
        Assert.DoesNotContain(AllowOrigin, answer.Headers.Keys);
    }

    [Theory]
    [InlineData("content-type", "content-type")]
    [InlineData("Content-Type,,X-AMZ-Meta-A", "content-type, x-amz-meta-a")]
    [InlineData("content-type, cookie", null)]
    [InlineData("x-amz-two words", null)]
    public async Task Page_should_send_the_headers_of_the_rule_and_no_others(string headers, string? allowed)
    {
        RawAnswer answer = await SendAsync(
            "OPTIONS", "k", ("Origin", "http://app"), ("Access-Control-Request-Method", "PUT"), ("Access-Control-Request-Headers", headers));
        Assert.Equal((allowed is null ? 403 : 200, allowed), (answer.Status, answer.Headers.GetValueOrDefault("Access-Control-Allow-Headers")));
        if (allowed is not null)
            return;
        Assert.Equal(("AccessForbidden", "PUT", "OBJECT"), (answer.Code, answer.Element("Method"), answer.Element("ResourceType")));
        Assert.DoesNotContain(AllowOrigin, answer.Headers.Keys);
    }

    [Fact]
    public async Task Preflight_request_should_say_what_it_is_for()
    {
        Assert.Equal("400 BadRequest", (await SendAsync("OPTIONS", "k")).ToString());
        Assert.Equal("400 BadRequest", (await SendAsync("OPTIONS", "k", ("Origin", "startend"))).ToString());
        Assert.Equal("400 BadRequest", (await SendAsync("OPTIONS", "k", ("Access-Control-Request-Method", "GET"))).ToString());
        await _door.DoneAsync("DELETE", query: "cors");
        Assert.Equal("403 AccessForbidden", (await SendAsync("OPTIONS", "k", ("Origin", "startend"))).ToString());
    }

    [Fact]
    public async Task Preflight_request_should_be_refused_where_there_are_no_settings()
    {
        S3Call ask = Call("OPTIONS", "k", ("Origin", "startend"), ("Access-Control-Request-Method", "GET"));
        RawAnswer absent = await (ask with { Path = "/absent-bucket/k" }).SendAsync();
        Assert.Equal("403 AccessForbidden", absent.ToString());
        Assert.Contains("Bucket not found", absent.Element("Message"), StringComparison.Ordinal);
        Assert.Equal("403 AccessForbidden", (await (ask with { Path = "/" }).SendAsync()).ToString());
        await _door.DoneAsync("DELETE", query: "cors");
        RawAnswer unset = await ask.SendAsync();
        Assert.Equal("403 AccessForbidden", unset.ToString());
        Assert.Contains("CORS is not enabled", unset.Element("Message"), StringComparison.Ordinal);
        Assert.DoesNotContain("Vary", (await SendAsync("GET", "k", ("Origin", "startend"))).Headers.Keys);
    }

    [Fact]
    public async Task Page_should_read_refusals_too()
    {
        S3Call get = Call("GET", "k", ("Origin", "startend"));
        AccessKey wrong = WireDoor.Main with { Secret = "another" };
        foreach ((S3Call call, string expected) in new[]
        {
            (get with { Path = $"/{PolicyDoor.Bucket}/none" }, "404 NoSuchKey"),
            (get with { Key = WireDoor.Other }, "403 AccessDenied"),
            (get with { Key = null }, "403 AccessDenied"),
            (get with { Headers = [("If-Match", "other")] }, "412 PreconditionFailed"),
            (get with { Headers = [("Range", "bytes=9-")] }, "416 InvalidRange"),
            (get with { Query = ["lifecycle"], Path = $"/{PolicyDoor.Bucket}" }, "404 NoSuchLifecycleConfiguration"),

            // Refused before anything of the bucket was read.
            (get with { Key = wrong }, "403 SignatureDoesNotMatch"),
            (get with { Key = wrong, Proof = Proof.Query }, "403 SignatureDoesNotMatch"),
            (get with { Proof = Proof.Query, Time = DateTimeOffset.UtcNow.AddHours(-1) }, "403 AccessDenied"),
            (get with { Time = DateTimeOffset.UtcNow.AddHours(-1) }, "403 RequestTimeTooSkewed"),
            (get with { Headers = [("x-amz-server-side-encryption", "aws:kms")] }, "400 InvalidArgument"),
        })
        {
            RawAnswer answer = await call.SendAsync();
            Assert.Equal((expected, "startend"), (answer.ToString(), answer.Headers.GetValueOrDefault(AllowOrigin)));
            Assert.DoesNotContain(AllowOrigin, (await (call with { Unsigned = [("Origin", "elsewhere")] }).SendAsync()).Headers.Keys);
        }

        RawAnswer absent = await (get with { Path = "/absent-bucket/k" }).SendAsync();
        Assert.Equal("404 NoSuchBucket", absent.ToString());
        Assert.DoesNotContain(AllowOrigin, absent.Headers.Keys);
    }

    [Fact]
    public async Task Page_should_use_a_presigned_url()
    {
        S3Call put = Call("PUT", "new", ("Origin", "http://app")) with { Proof = Proof.Query, Body = "page"u8.ToArray() };
        RawAnswer answer = await put.SendAsync();
        Assert.Equal((200, "http://app"), (answer.Status, answer.Headers[AllowOrigin]));
        Assert.NotEmpty(answer.Headers["ETag"]);

        // Browsers ask about the whole URL, whose signature is for another method.
        S3Call ask = put with { Method = "OPTIONS", Body = [], Unsigned = [("Origin", "http://app"), ("Access-Control-Request-Method", "PUT")] };
        Assert.Equal(200, (await (ask with { Key = WireDoor.Other }).SendAsync()).Status);
    }

    [Fact]
    public async Task Method_that_another_request_names_should_count()
    {
        RawAnswer answer = await SendAsync("GET", "k", ("Origin", "http://app"), ("Access-Control-Request-Method", "PUT"));
        Assert.Equal("http://app", answer.Headers[AllowOrigin]);
        Assert.DoesNotContain(AllowOrigin, (await SendAsync("PUT", "k", ("Origin", "http://app"), ("Access-Control-Request-Method", "GET"))).Headers.Keys);
    }

    [Fact]
    public async Task Origin_that_no_header_can_hold_should_not_be_sent_back()
    {
        RawAnswer answer = await SendAsync("GET", "k", ("Origin", "start\u0001end"));
        Assert.DoesNotContain(AllowOrigin, answer.Headers.Keys);
        Assert.NotEqual(500, answer.Status);
    }

    private S3Call Call(string method, string key, params (string, string)[] unsigned)
        => _door.Call(method == "OPTIONS" ? null : WireDoor.Main, method, key) with { Unsigned = unsigned };

    private Task<RawAnswer> SendAsync(string method, string key, params (string, string)[] unsigned) => Call(method, key, unsigned).SendAsync();
}
