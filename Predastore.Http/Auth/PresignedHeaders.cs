using System.Buffers;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;

namespace Predastore.Http.Server;

/// <summary>
/// SDKs move the <c>x-amz-</c> headers of a presigned request into its query, which is signed. The server treats these parameters as headers, and
/// rejects those that would be invalid as headers. What describes a body means nothing there: whoever presigns an upload has no body yet, and SDKs
/// put the checksum of an empty one into the URL.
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

    /// <summary>Adds them to the headers; a header that came as one stays.</summary>
    /// <exception cref="S3Exception">InvalidArgument for a name or value that no header can have.</exception>
    public static void Apply(AuthResult auth, RawTarget target, IHeaderDictionary headers)
    {
        if (auth.Mode != AuthMode.Presigned)
            return;
        bool version2 = target.Has(SigV2.AccessKeyId);
        foreach (QueryParameter parameter in target.Parameters)
        {
            string name = parameter.Name;
            if (!IsMoved(name, version2))
                continue;
            if (name.AsSpan().ContainsAnyExcept(Token))
                throw S3Error.InvalidArgument.With("ArgumentName", name, "No header can have this name.");
            string value = HeaderText.ToWire(parameter.Value);
            HeaderText.Check(name, value);
            headers.TryAdd(name, value);
        }
    }

    private static bool IsMoved(string name, bool version2)
    {
        if (!name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            return version2 && SigV2.IsHeader(name);
        return !name.StartsWith(Sdk, StringComparison.OrdinalIgnoreCase) && !Ignored.Contains(name)
            && (!name.StartsWith(Checksum, StringComparison.OrdinalIgnoreCase) || ChecksumWishes.Contains(name));
    }
}
