using System.Security.Cryptography;
using System.Text;

namespace Predastore.Cluster.Tests.WholeStore.Client;

/// <summary>Signature Version 4 for one caller at one moment.</summary>
internal sealed class Signature(Caller caller, string service)
{
    public const string Algorithm = "AWS4-HMAC-SHA256", Unsigned = "UNSIGNED-PAYLOAD";

    public string Time { get; } = $"{DateTime.UtcNow:yyyyMMddTHHmmssZ}";

    public string Credential => $"{caller.KeyId}/{Scope}";

    private string Scope => $"{Time[..8]}/us-east-1/{service}/aws4_request";

    public static string QueryOf(Request request)
        => string.Join('&', request.Query.Select(pair => $"{pair.Key}={Uri.EscapeDataString(pair.Value)}"));

    public string Of(string text)
    {
        byte[] key = Encoding.UTF8.GetBytes("AWS4" + caller.Secret);
        foreach (string part in Scope.Split('/').Append(text))
            key = HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part));
        return Convert.ToHexStringLower(key);
    }

    public Request Sign(Request request, string host)
    {
        request = request.With("host", host);
        if (caller.KeyId is null)
            return request;
        if (request.IsPresigned)
        {
            request = request.Ask("X-Amz-Algorithm", Algorithm).Ask("X-Amz-Credential", Credential).Ask("X-Amz-Date", Time)
                .Ask("X-Amz-Expires", 900).Ask("X-Amz-SignedHeaders", Names(request)).Ask("X-Amz-Security-Token", caller.Token);
            return request.Ask("X-Amz-Signature", Of(request, Unsigned));
        }

        string hash = request.PayloadHash ?? Convert.ToHexStringLower(SHA256.HashData(request.Body.Span));
        request = request.With("x-amz-date", Time).With("x-amz-content-sha256", hash).With("x-amz-security-token", caller.Token);
        return request.With(
            "authorization",
            $"{Algorithm} Credential={Credential}, SignedHeaders={Names(request)}, Signature={Of(request, hash)}");
    }

    private static string Names(Request request) => string.Join(';', request.Headers.Keys);

    private string Of(Request request, string hash)
    {
        string headers = string.Concat(request.Headers.Select(pair => $"{pair.Key}:{pair.Value}\n"));
        string canonical = $"{request.Method}\n{request.Path}\n{QueryOf(request)}\n{headers}\n{Names(request)}\n{hash}";
        return Of(
            $"{Algorithm}\n{Time}\n{Scope}\n{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)))}");
    }
}
