using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Http.Protocol;

namespace Predastore.Http.Auth;

/// <content>Signature version 2: boto3 presigns with it unless it is told otherwise, and old appliances know no other.</content>
public sealed partial class Authenticator
{
    private const long ExpiresUnixMax = 253_402_300_799;

    /// <summary>
    /// As <see cref="Authenticate"/>, for a request to a bucket or object. Only these may have a header of version 2, because it does not cover the query.
    /// </summary>
    public AuthResult AuthenticateS3(string method, RawTarget target, IHeaderDictionary headers, bool anyRegion, string hostBucket, AccessKey? caller)
    {
        if (SigV2.InHeader(headers) is not { } signed || IsPresigned(target) || IsPresignedV2(target))
            return Authenticate(method, target, headers, anyRegion, hostBucket, caller);
        if (!HttpDate.TryParse(headers.TryGetValue(SigV2.AmzDate, out var date) ? date : headers.Date, out long unixMs))
            throw NoDate();
        AuthResult result = ResultV2(AuthMode.Header, headers[PayloadHeader.Name]) with { Key = VerifyV2(signed, method, target, headers, hostBucket, caller) };
        RequireRecent(DateTimeOffset.FromUnixTimeMilliseconds(unixMs));
        return result;
    }

    private static AuthResult ResultV2(AuthMode how, string? payload)
    {
        PayloadMode mode = PayloadHeader.Parse(payload ?? PayloadHeader.Unsigned, out byte[]? sha256);
        if (mode is PayloadMode.ChunkedSigned or PayloadMode.ChunkedSignedTrailer)
            throw S3Error.InvalidRequest.Because(
                "Signed chunks require Signature Version 4. Sign the request with version 4, or send the body as it is.");
        return new AuthResult { Mode = how, IsVersion2 = true, Payload = mode, PayloadSha256 = sha256 };
    }

    private AuthResult PresignedV2(string method, RawTarget target, IHeaderDictionary headers, string hostBucket, AccessKey? caller)
    {
        CheckParameters(target);
        AuthResult result = ResultV2(AuthMode.Presigned, headers[PayloadHeader.Name].ToString() is { Length: > 0 } sent ? sent : target[PayloadHeader.Name]);
        if (!long.TryParse(target[SigV2.Expires], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long expires)
            || expires is < 0 or > ExpiresUnixMax)
            throw S3Error.AccessDenied.Because("Expires must be a time in seconds since 1970.");

        // Base64 has a '+', which some clients do not escape.
        AccessKey key = VerifyV2((target[SigV2.AccessKeyId]!, target[SigV2.Signature]!.Replace(' ', '+')), method, target, headers, hostBucket, caller);

        DateTimeOffset now = clock.GetUtcNow();
        if (now.ToUnixTimeSeconds() > expires)
            throw Expired(DateTimeOffset.FromUnixTimeSeconds(expires), now);
        return result with { Key = key };
    }

    // Of two values one could be signed and the other carried out.
    private static void CheckParameters(RawTarget target)
    {
        if (string.IsNullOrEmpty(target[SigV2.AccessKeyId]) || string.IsNullOrEmpty(target[SigV2.Signature]) || string.IsNullOrEmpty(target[SigV2.Expires]))
            throw S3Error.AccessDenied.Because("Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters");
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (QueryParameter parameter in target.Parameters)
        {
            bool once = parameter.Name is SigV2.AccessKeyId or SigV2.Signature or SigV2.Expires || SigV2.IsHeader(parameter.Name);
            if (once && !seen.Add(parameter.Name))
                throw S3Error.InvalidArgument.With("ArgumentName", parameter.Name, $"The URL has the parameter {parameter.Name} more than once.");
        }
    }

    private AccessKey VerifyV2((string Id, string Signature) signed, string method, RawTarget target, IHeaderDictionary headers, string hostBucket, AccessKey? caller)
    {
        (string id, string signature) = signed;
        AccessKey? known = FindKey(id, caller);
        string? uncovered = SigV2.Uncovered(target);

        // Most signers leave newer sub-resources out. Whoever may read may read those, too; but somebody with a URL for an upload must not get a
        // lock or an ACL out of it.
        bool reads = HttpMethods.IsGet(method) || HttpMethods.IsHead(method);
        bool[] all = uncovered is null ? [false] : reads ? [false, true] : [true];
        bool[] spaces = target.Parameters.Any(parameter => parameter.RawValue.Contains('+')) ? [false, true] : [false];
        bool[] slashes = SigV2.IsBareBucket(target, hostBucket) ? [true, false] : [false];
        bool[] drops = target.Parameters.Any(one => one is { HasEquals: true, RawValue.Length: 0 }) ? [false, true] : [false];
        bool matches = false;
        foreach ((bool allSubresources, bool plusIsSpace, bool slash, bool dropsEquals) in
            from one in all from space in spaces from end in slashes from drop in drops select (one, space, end, drop))
        {
            string text = SigV2.StringToSign(
                method, target, headers, hostBucket, allSubresources, plusIsSpace, slash, dropsEquals);
            matches |= SigV4.FixedTimeEquals(SigV2.Sign((known ?? UnknownKey).Secret, text), signature);
        }

        if (known is not null && matches)
            return known;
        S3Exception refusal = Refusal(
            known, id, signature, SigV2.StringToSign(method, target, headers, hostBucket, allSubresources: !reads, plusIsSpace: false, slashes[0]));
        throw known is not null && uncovered is not null && !reads
            ? S3Error.SignatureDoesNotMatch.Because($"Signature version 2 does not cover ?{uncovered}. Sign this request with version 4.")
            : refusal;
    }
}
