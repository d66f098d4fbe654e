using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Auth;

/// <summary>
/// Signature version 2. Source: Amazon S3 user guide, "Signing and authenticating REST requests (AWS signature version 2)".
/// It covers the method, the path, some names of the query, and all <c>x-amz-</c> headers, which a presigned URL may have in its query.
/// </summary>
internal static class SigV2
{
    public const string AccessKeyId = "AWSAccessKeyId";
    public const string Signature = "Signature";
    public const string Expires = "Expires";
    public const string ContentType = "Content-Type";
    public const string ContentMd5 = "Content-MD5";
    public const string AmzDate = "x-amz-date";
    private const string Scheme = "AWS ";
    private const string AmzPrefix = "x-amz-";

    // What every signer signs. Sub-resources that S3 has got since are in the lists of few.
    private static readonly HashSet<string> SignedNames = new(StringComparer.Ordinal)
    {
        "accelerate", "acl", "analytics", "cors", "defaultObjectAcl", "delete", "inventory", "lifecycle", "location", "logging", "metrics", "notification",
        "object-lock", "partNumber", "policy", "replication", "requestPayment", "response-cache-control", "response-content-disposition",
        "response-content-encoding", "response-content-language", "response-content-type", "response-expires", "restore", "select", "select-type",
        "storageClass", "tagging", "torrent", "uploadId", "uploads", "versionId", "versioning", "versions", "website",
    };

    /// <summary>Reads <c>Authorization: AWS ID:SIGNATURE</c>; null for any other header.</summary>
    public static (string Id, string Signature)? InHeader(IHeaderDictionary headers)
    {
        string header = headers.Authorization.ToString();
        return header.StartsWith(Scheme, StringComparison.Ordinal) && header[Scheme.Length..].Split(':', ' ') is [string id, string signature]
            ? (id, signature)
            : null;
    }

    /// <summary>True for a name of the query that stands for a header: it is signed as that header and means the same.</summary>
    public static bool IsHeader(string name) => name.StartsWith(AmzPrefix, StringComparison.OrdinalIgnoreCase)
        || name.Equals(ContentType, StringComparison.OrdinalIgnoreCase) || name.Equals(ContentMd5, StringComparison.OrdinalIgnoreCase);

    /// <summary>The sub-resource that signers leave out, although it makes another request of this one; null if there is none.</summary>
    public static string? Uncovered(RawTarget target)
    {
        foreach (QueryParameter parameter in target.Parameters)
        {
            if (!SignedNames.Contains(parameter.Name) && Routes.IsSubresource(parameter.Name))
                return parameter.Name;
        }

        return null;
    }

    /// <summary>True if the path is a bucket without a slash behind it.</summary>
    public static bool IsBareBucket(RawTarget target, string hostBucket)
        => hostBucket.Length == 0 && target.Path.Length > 1 && target.Path.LastIndexOf('/') == 0;

    /// <summary>What is signed, one character per byte.</summary>
    /// <param name="hostBucket">The bucket that the host names; "" if the path does.</param>
    /// <param name="allSubresources">True to take in what <see cref="Uncovered"/> finds.</param>
    /// <param name="plusIsSpace">How the signer reads a raw '+' in a value.</param>
    /// <param name="slash">True to end the path of a bucket in a slash, as boto3 signs it and does not send it.</param>
    /// <param name="dropsEquals">True to sign <c>?location=</c> as <c>?location</c>, as minio-go does.</param>
    public static string StringToSign(
        string method, RawTarget target, IHeaderDictionary headers, string hostBucket, bool allSubresources, bool plusIsSpace,
        bool slash, bool dropsEquals = false)
    {
        SortedDictionary<string, string> signed = Headers(target, headers, plusIsSpace);
        var text = new StringBuilder(256);
        text.Append(method).Append('\n')
            .Append(signed.GetValueOrDefault("content-md5")).Append('\n')
            .Append(signed.GetValueOrDefault("content-type")).Append('\n')
            .Append(target.Has(Signature) ? target[Expires] : headers.ContainsKey(AmzDate) ? "" : headers.Date.ToString()).Append('\n');
        foreach ((string name, string value) in signed)
        {
            if (name.StartsWith(AmzPrefix, StringComparison.Ordinal))
                text.Append(name).Append(':').Append(value).Append('\n');
        }

        if (hostBucket.Length > 0)
            text.Append('/').Append(hostBucket);
        text.Append(target.Path).Append(slash ? "/" : "");
        char before = '?';
        foreach (QueryParameter parameter in target.Parameters
            .Where(parameter => SignedNames.Contains(parameter.Name) || (allSubresources && Routes.IsSubresource(parameter.Name)))
            .OrderBy(parameter => parameter.Name, StringComparer.Ordinal))
        {
            text.Append(before).Append(parameter.Name);
            if (parameter.HasEquals && !(dropsEquals && parameter.RawValue.Length == 0))
                text.Append('=').Append(Value(parameter, plusIsSpace));
            before = '&';
        }

        return text.ToString();
    }

    /// <summary>The signature: base64 of HMAC-SHA1.</summary>
    public static string Sign(string secret, string stringToSign)
        => Convert.ToBase64String(HMACSHA1.HashData(Encoding.UTF8.GetBytes(secret), Encoding.Latin1.GetBytes(stringToSign)));

    // A header that was sent counts, and not what the URL says of it: it is what the request will be carried out with.
    private static SortedDictionary<string, string> Headers(RawTarget target, IHeaderDictionary headers, bool plusIsSpace)
    {
        var signed = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach ((string name, var values) in headers)
        {
            if (IsHeader(name))
                signed[name.ToLowerInvariant()] = string.Join(',', values.Select(value => value?.Trim(' ', '\t')));
        }

        // The server carries these parameters out only in a presigned URL. Elsewhere somebody could move a signed header there to switch it off.
        if (!target.Has(Signature))
            return signed;
        foreach (QueryParameter parameter in target.Parameters)
        {
            if (IsHeader(parameter.Name))
                signed.TryAdd(parameter.Name.ToLowerInvariant(), Value(parameter, plusIsSpace).Trim(' ', '\t'));
        }

        return signed;
    }

    private static string Value(QueryParameter parameter, bool plusIsSpace)
        => HeaderText.ToWire(PercentCoding.TryDecode(parameter.RawValue, plusIsSpace, out string value) ? value : parameter.Value);
}
