using System.Buffers;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Auth;

/// <summary>
/// SDKs move some headers of a presigned request into its query, which is signed. The server treats these parameters as headers, and
/// rejects those that would be invalid as headers. An <c>x-amz-checksum-</c> counts only if it is also among the signed headers,
/// because SDKs put the checksum of an empty body into the URL.
/// </summary>
internal static class PresignedHeaders
{
    private const string Prefix = "x-amz-";
    private const string Checksum = "x-amz-checksum-";

    // These parameters say how the SDK computed its checksum, so ignore them.
    private const string Sdk = "x-amz-sdk-";

    // What the signature is made of, and not what it signs; and the framing of a body.
    private static readonly HashSet<string> Ignored = new(StringComparer.OrdinalIgnoreCase)
    {
        "x-amz-algorithm", "x-amz-content-sha256", "x-amz-credential", "x-amz-date", "x-amz-expires", "x-amz-security-token",
        "x-amz-signature", "x-amz-signedheaders", "x-amz-decoded-content-length", "x-amz-trailer",
    };

    // Wishes of the client, and no checksums.
    private static readonly HashSet<string> ChecksumWishes = new(StringComparer.OrdinalIgnoreCase)
    {
        "x-amz-checksum-algorithm", "x-amz-checksum-mode", "x-amz-checksum-type",
    };

    private static readonly SearchValues<char> Token =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <summary>
    /// Takes the signed headers that were not sent from the query. Call it before the signature is verified: the request is then
    /// verified and carried out exactly as if the client had sent them.
    /// </summary>
    /// <exception cref="S3Exception">InvalidArgument for a name or value that no header can have.</exception>
    public static void AddSigned(RawTarget target, IHeaderDictionary headers, string[] signedHeaders)
    {
        foreach (QueryParameter parameter in target.Parameters)
        {
            string name = parameter.Name;
            if (signedHeaders.Contains(name, StringComparer.OrdinalIgnoreCase)
                && (name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase) || QueryNames.IsContentHeader(name)))
                headers.TryAdd(name, ValueOf(parameter));
        }
    }

    /// <summary>Adds the others to the headers. A header that was sent stays only if the signature covers it.</summary>
    /// <exception cref="S3Exception">InvalidArgument for a name or value that no header can have.</exception>
    public static void Apply(AuthResult auth, RawTarget target, IHeaderDictionary headers)
    {
        if (auth.Mode != AuthMode.Presigned)
            return;
        bool version2 = target.Has(SigV2.AccessKeyId);
        foreach (QueryParameter parameter in target.Parameters)
        {
            string name = parameter.Name;
            if (IsMoved(name, version2))
                headers.TryAdd(name, ValueOf(parameter));
            else if (!version2 && QueryNames.IsContentHeader(name)
                && !target["X-Amz-SignedHeaders"]!.Split(';').Contains(name, StringComparer.OrdinalIgnoreCase))
                headers[name] = ValueOf(parameter);
        }
    }

    private static string ValueOf(QueryParameter parameter)
    {
        if (parameter.Name.AsSpan().ContainsAnyExcept(Token))
            throw S3Error.InvalidArgument.With("ArgumentName", parameter.Name, "No header can have this name.");
        string value = HeaderText.ToWire(parameter.Value);
        HeaderText.Check(parameter.Name, value);
        return value;
    }

    private static bool IsMoved(string name, bool version2)
    {
        if (!name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            return version2 && SigV2.IsHeader(name);
        return !name.StartsWith(Sdk, StringComparison.OrdinalIgnoreCase) && !Ignored.Contains(name)
            && (!name.StartsWith(Checksum, StringComparison.OrdinalIgnoreCase) || ChecksumWishes.Contains(name));
    }
}
