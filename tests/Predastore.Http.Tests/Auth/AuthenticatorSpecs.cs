using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Http.Tests.Auth;

/// <summary>The example of the AWS documentation (Authenticating Requests: Using the Authorization Header, GET Object), and what breaks it.</summary>
public sealed class AuthenticatorSpecs
{
    private const string Signature = "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41";
    private static readonly DateTimeOffset Then = new(2013, 5, 24, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Documented_request_should_be_accepted()
    {
        AuthResult result = Authenticate(Headers());
        Assert.Equal(AuthMode.Header, result.Mode);
        Assert.Equal("123456789012", result.Account!.Id);
    }

    /// <summary>A signature proves the key whatever region it names; some clients know none, and a presigned URL cannot be signed again.</summary>
    [Theory]
    [InlineData("eu-west-1", false, "")]
    [InlineData("eu-west-1", true, "AuthorizationHeaderMalformed")]
    [InlineData("us-east-1", true, "")]
    public void Region_of_a_signature_should_matter_only_where_the_cluster_says_so(string region, bool strict, string code)
    {
        string found = "";
        try
        {
            AuthResult result = Authenticate(Headers(), region: region, strict: strict);
            Assert.Equal("123456789012", result.Account!.Id);
        }
        catch (S3Exception refused)
        {
            found = refused.Error.Code;
        }

        Assert.Equal(code, found);
    }

    /// <summary>The documented signature is over <c>examplebucket.s3.amazonaws.com</c>.</summary>
    [Theory]
    [InlineData("examplebucket.s3.amazonaws.com:443", true)]
    [InlineData("examplebucket.s3.amazonaws.com:80", true)]
    [InlineData("ExampleBucket.S3.amazonaws.com", true)]
    [InlineData("examplebucket.s3.amazonaws.com.", true)]
    [InlineData("ExampleBucket.s3.AmazonAWS.com.:443", true)]
    [InlineData("examplebucket.s3.amazonaws.com:8443", false)]
    [InlineData("examplebucket.s3.amazonaws.com:444", false)]
    [InlineData("otherbucket.s3.amazonaws.com", false)]
    public void Host_should_be_the_same_however_libraries_write_it(string host, bool same)
    {
        HeaderDictionary headers = Headers();
        headers["Host"] = host;
        if (same)
            Assert.Equal("123456789012", Authenticate(headers).Account!.Id);
        else
            Assert.Equal("SignatureDoesNotMatch", Refused(() => Authenticate(headers)));
    }

    private static HeaderDictionary Headers() => new()
    {
        ["Host"] = "examplebucket.s3.amazonaws.com",
        ["Range"] = "bytes=0-9",
        ["x-amz-content-sha256"] = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855",
        ["x-amz-date"] = "20130524T000000Z",
        ["Authorization"] = "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,"
            + $"SignedHeaders=host;range;x-amz-content-sha256;x-amz-date,Signature={Signature}",
    };

    private static AuthResult Authenticate(HeaderDictionary headers, string target = "/test.txt", DateTimeOffset? now = null, string region = "us-east-1", bool strict = false)
    {
        var accounts = new FixedAccounts([new AccessKey(
            "AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", new Account("123456789012", "me", "c"))]);
        return new Authenticator(accounts, region, new FakeTimeProvider(now ?? Then), strict)
            .Authenticate("GET", RawTarget.Parse(target), headers);
    }

    private static string Refused(Action act) => Assert.Throws<S3Exception>(act).Error.Code;
}
