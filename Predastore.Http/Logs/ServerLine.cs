using System.Globalization;
using System.Text;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;

namespace Predastore.Http.Logs;

/// <summary>The first line of a request as it was sent.</summary>
internal sealed record RequestLine(string Method, string Target, string Protocol);

/// <summary>One request, as Amazon's server access logs write it.</summary>
/// <param name="Common">What the node's own access log says as well.</param>
/// <param name="BucketOwner">Canonical id.</param>
internal sealed record ServerLine(AccessLine Common, string BucketOwner)
{
    /// <summary>Canonical id of an account, or ARN of a user or session; null for nobody.</summary>
    public string? Requester { get; init; }

    /// <summary>As in <see cref="ServerOperations"/>.</summary>
    public required string Operation { get; init; }

    /// <summary>The first line of the request; null for one of many deletions.</summary>
    public RequestLine? Request { get; init; }

    public ulong? ObjectSize { get; init; }

    /// <summary>From the last byte of the request to the first one of its answer.</summary>
    public double? TurnAroundMs { get; init; }

    public string? Referer { get; init; }

    public string? UserAgent { get; init; }

    public string? VersionId { get; init; }

    /// <summary>SigV2 or SigV4; null without a signature.</summary>
    public string? Signature { get; init; }

    /// <summary>AuthHeader or QueryString.</summary>
    public string? AuthType { get; init; }

    /// <summary>Null for plain HTTP.</summary>
    public string? Cipher { get; init; }

    /// <summary>Null for plain HTTP.</summary>
    public string? Tls { get; init; }

    public string? Host { get; init; }

    /// <summary>True if only an access control list let the caller in.</summary>
    public bool NeededAcl { get; init; }

    /// <summary>Adds the line with its end. All of it is printable ASCII, and only Amazon's own quotes and spaces divide it.</summary>
    public void Write(StringBuilder text)
    {
        Add(BucketOwner);
        Add(Common.Bucket);
        text.Append(CultureInfo.InvariantCulture, $"[{Common.Time.UtcDateTime:dd/MMM/yyyy:HH:mm:ss} +0000] ");
        Add(Common.Address);
        Add(Requester);
        Add(Common.RequestId);
        Add(Operation);
        Add(Common.Key is null ? null : PercentCoding.Encode(Common.Key, keepSlash: true));
        Quote(Request is null
            ? null
            : $"{Request.Method} {SecretText.Hide(Request.Target, hidesKeyId: Common.AccessKey is null)} {Request.Protocol}");
        Add(Common.Status.ToString(CultureInfo.InvariantCulture));
        Add(Common.Error);
        Add(Common.Sent == 0 ? null : Common.Sent.ToString(CultureInfo.InvariantCulture));
        Add(ObjectSize?.ToString(CultureInfo.InvariantCulture));
        Add(Whole(Common.DurationMs));
        Add(Whole(TurnAroundMs));
        Quote(Referer is null ? null : SecretText.Hide(Referer));
        Quote(UserAgent);
        Add(VersionId);

        // The answer's x-amz-id-2 is the same as its request id.
        Add(Common.RequestId);
        Add(Signature);
        Add(Cipher);
        Add(AuthType);
        Add(Host);
        Add(Tls);

        // There are no access points.
        Add(null);
        Add(NeededAcl ? "Yes" : null);

        // The region of the client: only Amazon's own machines have one.
        text.Append("-\n");

        void Add(string? value)
        {
            Escape(text, value, " \"");
            text.Append(' ');
        }

        // A header that is missing is written as "-", and what can have no headers as -.
        void Quote(string? value)
        {
            string quote = Request is null ? "" : "\"";
            text.Append(quote);
            Escape(text, value, "\"");
            text.Append(quote).Append(' ');
        }
    }

    private static string? Whole(double? ms) => ms is { } known ? Math.Round(known).ToString(CultureInfo.InvariantCulture) : null;

    // Headers hold each byte as one character.
    private static void Escape(StringBuilder text, string? value, string also)
    {
        if (string.IsNullOrEmpty(value))
        {
            text.Append('-');
            return;
        }

        foreach (char one in value)
        {
            if (one is >= ' ' and <= '~' && !also.Contains(one, StringComparison.Ordinal))
                text.Append(one);
            else
                text.Append('%').Append(((int)one & 0xFF).ToString("X2", CultureInfo.InvariantCulture));
        }
    }
}
