using System.Security.Cryptography;
using Predastore.Http.Outbound;

namespace Predastore.Host.Client;

/// <summary>Signs a request of the CLI, its body included.</summary>
internal static class RequestSigner
{
    /// <summary>Adds the headers of a signed request. The path needs no escaping, and a query is sorted and escaped.</summary>
    public static void Sign(
        HttpRequestMessage request, string accessKeyId, string secret, string region, DateTimeOffset now,
        ReadOnlySpan<byte> body = default)
    {
        Uri uri = request.RequestUri!;
        string payload = Convert.ToHexStringLower(SHA256.HashData(body));
        new SigV4Signer(accessKeyId, secret, region)
            .Sign(request, uri.Authority, uri.AbsolutePath, uri.Query.TrimStart('?'), payload, now, []);
    }
}
