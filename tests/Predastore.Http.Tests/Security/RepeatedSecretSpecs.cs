using Microsoft.AspNetCore.Http;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Security;

/// <summary>SignatureDoesNotMatch shows what the server signed, and clients write their errors into logs.</summary>
public sealed class RepeatedSecretSpecs
{
    private const string Secret = "Top/Secret+1=";

    public static TheoryData<string, string> Cases()
    {
        var cases = new TheoryData<string, string>();
        foreach (string way in (string[])["header", "presigned", "header of version 2", "presigned of version 2"])
        {
            cases.Add(way, "X-Amz-Security-Token");
            cases.Add(way, "x-amz-server-side-encryption-customer-key");
            cases.Add(way, "x-amz-copy-source-server-side-encryption-customer-key");
        }

        return cases;
    }

    [Theory]
    [InlineData(Secret, "HIDDEN")]
    [InlineData("8letters", "HIDDEN")]
    [InlineData("typo", "typo")]
    [InlineData("AKIAIOSFODNN7EXAMPLE", "AKIAIOSFODNN7EXAMPLE")]
    public void Trace_should_name_an_unknown_key_only_if_it_cannot_be_a_secret(string id, string shown)
    {
        Assert.Equal(shown, SecretText.KeyIdOf(S3Error.InvalidAccessKeyId.With("AWSAccessKeyId", id)));
        Assert.Equal(id, SecretText.KeyIdOf(S3Error.SignatureDoesNotMatch.With("AWSAccessKeyId", id)));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Wrong_signature_should_not_repeat_a_token_or_key(string way, string name)
    {
        string pair = $"{name}={Uri.EscapeDataString(Secret)}", id = WireDoor.Main.Id;
        var call = new S3Call(new(0, 0), "GET", "/bucket/key", []) { Key = WireDoor.Main with { Secret = "wrong" } };
        string head = way switch
        {
            "header" => (call with { Headers = [(name, Secret)] }).Head,
            "presigned" => (call with { Proof = Proof.Query, Query = [pair] }).Head,
            "header of version 2"
                => $"GET /bucket/key HTTP/1.1\r\nDate: {call.Time:r}\r\n{name}: {Secret}\r\nAuthorization: AWS {id}:AAAA",
            _ => $"GET /bucket/key?AWSAccessKeyId={id}&Expires={call.Time.ToUnixTimeSeconds() + 600}"
                + $"&Signature=AAAA&{pair} HTTP/1.1",
        };
        string[] lines = head.Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        var headers = new HeaderDictionary();
        foreach (string[] header in lines[1..].Select(line => line.Split(": ", 2)))
            headers[header[0]] = header[1];
        var authenticator = new Authenticator(new FixedAccounts([WireDoor.Main]), WireDoor.Region, TimeProvider.System);

        S3Exception refused = Assert.Throws<S3Exception>(() => authenticator.AuthenticateS3(
            "GET", RawTarget.Parse(lines[0].Split(' ')[1]), headers, anyRegion: false, hostBucket: "", caller: null));

        string shown = string.Join('\n', refused.Details.Select(detail => detail.Value));
        Assert.Equal("SignatureDoesNotMatch", refused.Error.Code);
        Assert.Matches($"(?i){name}[:=]HIDDEN", shown);
        Assert.DoesNotContain("Secret", shown, StringComparison.Ordinal);
    }
}
