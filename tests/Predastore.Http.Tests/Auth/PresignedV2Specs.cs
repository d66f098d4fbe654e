using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Auth;

/// <summary>
/// URLs that another implementation presigned with signature version 2 (<c>presigned-v2.json</c> says which and when; its data, none of its code).
/// </summary>
public sealed class PresignedV2Specs
{
    private const int CasesMin = 72;

    private static readonly JsonElement File = JsonElement.Parse(
        System.IO.File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Auth", "presigned-v2.json")));

    private static readonly DateTimeOffset Then = File.GetProperty("time").GetDateTimeOffset();

    private static readonly AccessKey Key = new(
        File.GetProperty("accessKeyId").GetString()!, File.GetProperty("secret").GetString()!, new Account("123456789012", "me", "c"));

    private static IEnumerable<JsonElement> Cases => File.GetProperty("cases").EnumerateArray();

    [Fact]
    public void Vectors_should_not_get_lost() => Assert.InRange(Cases.Count(), CasesMin, int.MaxValue);

    [Fact]
    public void Url_of_another_implementation_should_be_accepted()
    {
        var refused = new List<string>();
        foreach (JsonElement one in Cases)
        {
            try
            {
                AuthResult result = Authenticate(one, Target(one), Headers(one));
                Assert.Equal(("123456789012", AuthMode.Presigned), (result.Account!.Id, result.Mode));
            }
            catch (S3Exception error)
            {
                refused.Add($"{one.GetProperty("name")}: {error.Message} {string.Join(' ', error.Details)}");
            }
        }

        Assert.True(refused.Count == 0, string.Join(Environment.NewLine, refused));
    }

    [Fact]
    public void Anything_signed_that_changes_should_be_refused()
    {
        foreach (JsonElement one in Cases)
        {
            string target = Target(one);
            string method = one.GetProperty("method").GetString()!;
            Refuse(one, target, Headers(one), method == "GET" ? "PUT" : "GET");
            Refuse(one, target.Replace("?", "x?", StringComparison.Ordinal), Headers(one));
            Refuse(one, target + "&legal-hold", Headers(one), "PUT");
            Refuse(one, target + "&acl", Headers(one));
            Refuse(one, target + "&response-content-type=a", Headers(one));
            Refuse(one, target + "&x-amz-website-redirect-location=a", Headers(one));
            Refuse(one, target.Replace("Expires=1", "Expires=2", StringComparison.Ordinal), Headers(one));
            Refuse(one, target.Replace("AWSAccessKeyId=AKIA", "AWSAccessKeyId=AKIB", StringComparison.Ordinal), Headers(one));
            foreach (string name in (string[])["x-amz-acl", "x-amz-meta-colour", "Content-Type", "Content-MD5"])
            {
                HeaderDictionary headers = Headers(one);
                headers[name] = "another";
                Refuse(one, target, headers);
            }
        }
    }

    [Theory]
    [InlineData("&Expires=", "&Expired=", "AccessDenied")]
    [InlineData("&Signature=", "&Signed=", "AccessDenied")]
    [InlineData("AWSAccessKeyId=", "AWSAccessKey=", "AccessDenied")]
    [InlineData("&Expires=", "&Expires=soon", "AccessDenied")]
    [InlineData("&Expires=", "&Expires=9999999999999", "AccessDenied")]
    [InlineData("&Expires=", "&Expires=1&Expires=", "InvalidArgument")]
    [InlineData("&Signature=", "&x-amz-acl=a&X-Amz-Acl=b&Signature=", "InvalidArgument")]
    [InlineData("&Signature=", "&X-Amz-Signature=0&Signature=", "InvalidArgument")]
    [InlineData("&Signature=", "&x-amz-content-sha256=STREAMING-AWS4-HMAC-SHA256-PAYLOAD&Signature=", "InvalidRequest")]
    public void Url_that_lacks_or_repeats_something_should_be_refused(string from, string to, string code)
    {
        JsonElement one = Cases.First(one => Target(one) is var target && target.Contains("&Signature=", StringComparison.Ordinal)
            && target.Contains("&Expires=", StringComparison.Ordinal) && !target.Contains("x-amz", StringComparison.OrdinalIgnoreCase));
        Assert.Equal(code, Refuse(one, Target(one).Replace(from, to, StringComparison.Ordinal), Headers(one)).Error.Code);
    }

    [Fact]
    public void Url_should_expire()
    {
        JsonElement one = Cases.First();
        long expires = long.Parse(RawTarget.Parse(Target(one))["Expires"]!, null);
        Authenticate(one, Target(one), Headers(one), now: DateTimeOffset.FromUnixTimeSeconds(expires));
        S3Exception late = Refuse(one, Target(one), Headers(one), now: DateTimeOffset.FromUnixTimeSeconds(expires + 1));
        Assert.Equal(("AccessDenied", "Request has expired"), (late.Error.Code, late.Message));
    }

    [Fact]
    public void Refusal_should_say_what_was_expected_to_be_signed()
    {
        JsonElement one = Cases.First(one => one.GetProperty("method").GetString() == "PUT");
        HeaderDictionary headers = Headers(one);
        headers["Content-Type"] = "image/png";
        S3Exception refused = Refuse(one, Target(one), headers);
        Assert.Contains("image/png", refused.Details.Single(detail => detail.Key == "StringToSign").Value);
    }

    // botocore 1.43 made the signature.
    [Theory]
    [InlineData("?tagging", "private", 0, null)]
    [InlineData("?tagging", "public-read", 0, "SignatureDoesNotMatch")]
    [InlineData("?tagging&x-amz-acl=private", null, 0, "SignatureDoesNotMatch")]
    [InlineData("?tagging&legal-hold", "private", 0, "SignatureDoesNotMatch")]
    [InlineData("?tagging&Signature=x", "private", 0, "InvalidArgument")]
    [InlineData("?tagging", "private", 16, "RequestTimeTooSkewed")]
    public void Header_of_version_2_should_count_for_S3_alone_and_only_as_it_was_signed(string query, string? acl, int minute, string? code)
    {
        var headers = new HeaderDictionary
        {
            ["Content-Type"] = "text/plain",
            ["x-amz-acl"] = acl,
            ["Date"] = "Thu, 24 Dec 2026 10:00:00 GMT",
            ["Authorization"] = "AWS AKID:VT3+RVrh3v3reTmU/c8H2YWDR7E=",
        };
        var time = new FakeTimeProvider(new DateTimeOffset(2026, 12, 24, 10, minute, 0, TimeSpan.Zero));
        var authenticator = new Authenticator(new FixedAccounts([new AccessKey("AKID", "secret", Key.Account)]), "region-1", time);
        var target = RawTarget.Parse("/demo/a%20b" + query);

        var refused = (S3Exception?)Record.Exception(() => Assert.Equal("AKID", authenticator.AuthenticateS3("PUT", target, headers, false, "", null).Key!.Id));

        Assert.Equal(code, refused?.Error.Code);
        Assert.Equal("AKID", Authenticator.KeyNamed(target, headers));
        Assert.Throws<S3Exception>(() => authenticator.Authenticate("PUT", target, headers));
    }

    private static string Target(JsonElement one) => one.GetProperty("target").GetString()!;

    private static HeaderDictionary Headers(JsonElement one)
    {
        var headers = new HeaderDictionary();
        foreach (JsonProperty header in one.GetProperty("headers").EnumerateObject())
            headers[header.Name] = header.Value.GetString()!.Trim(' ');
        return headers;
    }

    private static S3Exception Refuse(JsonElement one, string target, HeaderDictionary headers, string? method = null, DateTimeOffset? now = null)
        => Assert.Throws<S3Exception>(() => Authenticate(one, target, headers, method, now));

    private static AuthResult Authenticate(
        JsonElement one, string target, HeaderDictionary headers, string? method = null, DateTimeOffset? now = null)
        => new Authenticator(new FixedAccounts([Key]), "another-region-1", new FakeTimeProvider(now ?? Then)).Authenticate(
            method ?? one.GetProperty("method").GetString()!, RawTarget.Parse(target), headers, hostBucket: one.GetProperty("hostBucket").GetString()!);
}
