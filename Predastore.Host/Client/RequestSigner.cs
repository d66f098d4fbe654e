using System.Security.Cryptography;
using Predastore.Http.Outbound;

namespace Predastore.Host.Client;

/// <summary>Signs a request of the CLI, its body included.</summary>
internal static class RequestSigner
{
    /// <summary>Signs with the credentials of a target.</summary>
    public static void Sign(HttpRequestMessage request, StatusTarget target, DateTimeOffset now, ReadOnlySpan<byte> body = default)
        => Sign(request, target.Credentials.AccessKeyId, target.Credentials.SecretAccessKey, target.Region, now, body,
            target.SessionHeaders);

    /// <summary>Adds the headers of a signed request. The path needs no escaping, and a query is sorted and escaped.</summary>
    public static void Sign(
        HttpRequestMessage request, string accessKeyId, string secret, string region, DateTimeOffset now,
        ReadOnlySpan<byte> body = default, params IEnumerable<(string Name, string Value)> headers)
    {
        Uri uri = request.RequestUri!;
        string payload = Convert.ToHexStringLower(SHA256.HashData(body));
        new SigV4Signer(accessKeyId, secret, region)
            .Sign(request, uri.Authority, uri.AbsolutePath, uri.Query.TrimStart('?'), payload, now, headers);
    }
}
