using System.Globalization;
using Predastore.Http.Auth;

namespace Predastore.Http.Outbound;

/// <summary>
/// Signs S3 requests with AWS Signature Version 4, for the CLI, remotes and the console. Thread-safe.
/// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html
/// </summary>
public sealed class SigV4Signer(string keyId, string secret, string region)
{
    private volatile DailyKey _key = new("", []);

    /// <summary>A time as <c>x-amz-date</c> has it.</summary>
    public static string TimestampOf(DateTimeOffset now)
        => now.UtcDateTime.ToString(SigV4.TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>The access key with its scope, as <c>X-Amz-Credential</c> has it.</summary>
    public string CredentialAt(string timestamp) => $"{keyId}/{ScopeAt(timestamp)}";

    /// <summary>The signature of a canonical request in which each character is one byte on the wire.</summary>
    public string SignatureOf(string canonicalRequest, string timestamp)
    {
        string day = timestamp[..8], hash = CanonicalRequest.Hash(canonicalRequest, headersAsUtf8: false);
        DailyKey key = _key;
        if (key.Day != day)
            _key = key = new DailyKey(day, SigV4.SigningKey(secret, day, region, SigV4.Service));
        return SigV4.Sign(key.Bytes, SigV4.StringToSign(timestamp, ScopeAt(timestamp), hash));
    }

    /// <summary>Adds the signed headers and <c>Authorization</c> to a request.</summary>
    /// <param name="request">If it has content, that gets the headers that describe a body.</param>
    /// <param name="host">The value of <c>Host</c>.</param>
    /// <param name="path">Encoded, exactly as it is sent.</param>
    /// <param name="query">Sorted and encoded, without the question mark.</param>
    /// <param name="payload">The value of <c>x-amz-content-sha256</c>.</param>
    /// <param name="now">The time of the signature.</param>
    /// <param name="more">Further headers to sign, with names in lower case.</param>
    public void Sign(
        HttpRequestMessage request, string host, string path, string query, string payload, DateTimeOffset now,
        IEnumerable<(string Name, string Value)> more)
    {
        string timestamp = TimestampOf(now);
        (string Name, string Value)[] headers =
            [.. more, ("host", host), ("x-amz-content-sha256", payload), ("x-amz-date", timestamp)];
        headers = [.. headers.OrderBy(header => header.Name, StringComparer.Ordinal)];
        string names = string.Join(';', headers.Select(header => header.Name));
        string lines = string.Concat(headers.Select(header => $"{header.Name}:{CollapseSpaces(header.Value)}\n"));
        string signature = SignatureOf($"{request.Method.Method}\n{path}\n{query}\n{lines}\n{names}\n{payload}", timestamp);
        foreach ((string name, string value) in headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content?.Headers.TryAddWithoutValidation(name, value);
        }

        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"{SigV4.Algorithm} Credential={CredentialAt(timestamp)}, SignedHeaders={names}, Signature={signature}");
    }

    private static string CollapseSpaces(string value)
        => string.Join(' ', value.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries));

    private string ScopeAt(string timestamp) => $"{timestamp[..8]}/{region}/{SigV4.Service}/{SigV4.Terminator}";

    private sealed record DailyKey(string Day, byte[] Bytes);
}
