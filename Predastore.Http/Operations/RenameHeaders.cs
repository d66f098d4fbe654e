using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Routing;

namespace Predastore.Http.Operations;

/// <summary>Reads the conditions and the client token of RenameObject.</summary>
internal static class RenameHeaders
{
    public const string SourcePrefix = RenameSource.Header + "-";

    private const string TokenHeader = "x-amz-client-token";
    private const int TokenLengthMax = 64;
    private const int HashBytes = 16;

    private static readonly string[] RefusedPrefixes =
    [
        "x-amz-acl", "x-amz-grant-", "x-amz-meta", "x-amz-tagging", "x-amz-storage-class", "x-amz-website-", "x-amz-object-lock-",
        "x-amz-server-side-encryption", "x-amz-bypass-", Routes.CopySource,
    ];

    /// <summary>The command, as far as the request alone determines it.</summary>
    /// <exception cref="S3Exception">InvalidArgument, NotImplemented.</exception>
    public static RenameKey Read(S3Request request, string source)
    {
        foreach (string name in request.Headers.Keys)
        {
            if (RefusedPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)))
                throw RequestHeaders.Refusal(name, "A rename changes only the key. Use CopyObject to change more.");
        }

        var rename = new RenameKey
        {
            Bucket = request.Bucket,
            Source = source,
            Destination = request.Key,
            SourceConditions = Conditions(request, SourcePrefix),
            DestinationConditions = Conditions(request, ""),
        };
        rename.Token = Token(request, rename);
        return rename;
    }

    private static RenameConditions? Conditions(S3Request request, string prefix)
    {
        var conditions = new RenameConditions
        {
            IfMatch = { ETagsOf(request, prefix + "if-match") },
            IfNoneMatch = { ETagsOf(request, prefix + "if-none-match") },
        };
        if (SecondOf(request, prefix + "if-modified-since") is { } modified)
            conditions.IfModifiedSince = modified;
        if (SecondOf(request, prefix + "if-unmodified-since") is { } unmodified)
            conditions.IfUnmodifiedSince = unmodified;
        return conditions.CalculateSize() > 0 ? conditions : null;
    }

    private static string[] ETagsOf(S3Request request, string name)
    {
        if (request.Header(name) is not { } text)
            return [];
        string[] etags = [.. ETags.ParseList(text)];
        return etags.Length > 0 ? etags : throw Invalid(name, "an ETag or *");
    }

    private static long? SecondOf(S3Request request, string name)
    {
        if (request.Header(name) is not { } text)
            return null;
        return HttpDate.TryParse(text, out long ms) ? ms / 1000 : throw Invalid(name, "an HTTP date");
    }

    // Each caller has tokens of its own, so that nobody can use up or look up those of others.
    private static RenameToken? Token(S3Request request, RenameKey parameters)
    {
        if (request.Header(TokenHeader) is not { } token)
            return null;
        if (token.Length > TokenLengthMax || token.AsSpan().ContainsAnyExceptInRange('!', '~'))
            throw Invalid(TokenHeader, $"at most {TokenLengthMax} printable ASCII characters without spaces");
        byte[] id = Encoding.UTF8.GetBytes($"{token} {request.Auth.Principal.UniqueId ?? request.Auth.Principal.UserId}");
        return new RenameToken { Id = Hash(id), Parameters = Hash(parameters.ToByteArray()) };
    }

    private static ByteString Hash(byte[] bytes) => ByteString.CopyFrom(SHA256.HashData(bytes), 0, HashBytes);

    private static S3Exception Invalid(string name, string expected)
        => S3Error.InvalidArgument.With("ArgumentName", name, $"{name} must be {expected}.");
}
