using System.Collections;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Http.Protocol;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Host.Features.Support;

/// <summary>
/// What a support archive may say about a value. Any text may quote a key or a secret, in any encoding, so nothing is searched
/// for and removed. A value is shown only if its type cannot hold text, and all other output is a constant. Pure.
/// </summary>
internal static class Redaction
{
    public const string Withheld = "<withheld>";

    private const int CausesMax = 4, FramesMax = 12, ItemsMax = 32;

    // They say why something failed, and nothing about what.
    private static readonly string[] Reasons =
    [
        "No space left on device", "Disk quota exceeded", "Input/output error", "Read-only file system", "Permission denied",
        "Operation not permitted", "No such file or directory", "No such device", "Too many open files", "Stale file handle",
        "Structure needs cleaning", "Cannot allocate memory", "Connection refused", "Connection reset", "Broken pipe",
        "No route to host", "Network is unreachable", "Name or service not known", "Address already in use", "timed out",
        "timeout", "in time", "not mounted", "certificate", "handshake", "checksum", "corrupt", "damaged", "quorum", "no leader",
        "master key", "AccessDenied", "InvalidAccessKeyId", "SignatureDoesNotMatch", "RequestTimeTooSkewed", "NoSuchBucket",
        "NoSuchKey", "SlowDown", "InternalError", "ServiceUnavailable",
    ];

    /// <summary>The text of a value whose type can hold no name and no secret; else null.</summary>
    public static string? OfType(object? value, string? format = null) => value switch
    {
        null => "null",
        bool on => on ? "true" : "false",
        Enum or ReplicaId or LogPosition or Membership or Geometry or ControlAddress => value.ToString(),
        sbyte or byte or short or ushort or int or uint or long or ulong or float or double or decimal
            or TimeSpan or TimeOnly or DateTime or DateTimeOffset
            => ((IFormattable)value).ToString(
                format ?? (value is DateTime or DateTimeOffset ? "O" : null), CultureInfo.InvariantCulture),
        IReadOnlyList<int> or IReadOnlyList<uint> => string.Join(", ", ((IEnumerable)value).Cast<object>().Take(ItemsMax)),
        _ => null,
    };

    /// <summary>Stands for a text, and names the well-known reasons that it mentions.</summary>
    public static string OfText(string text)
        => Array.FindAll(Reasons, reason => text.Contains(reason, StringComparison.OrdinalIgnoreCase)) is [_, ..] found
            ? $"<withheld, mentions: {string.Join(", ", found)}>"
            : Withheld;

    /// <summary>The types, codes and stacks of an exception and of its causes, on indented lines.</summary>
    public static string Of(Exception error)
    {
        var lines = new StringBuilder();
        for ((Exception? one, int depth) = (error, 0); one is not null && depth < CausesMax; one = one.InnerException, depth++)
        {
            lines.Append(CultureInfo.InvariantCulture, $"\n  {one.GetType().FullName} ({CodeOf(one)}): {OfText(one.Message)}");

            // The property StackTrace can be overridden, and can hold the text of another exception.
            foreach (string frame in new System.Diagnostics.StackTrace(one).ToString().Split('\n', FramesMax + 1).Take(FramesMax))
                lines.Append(frame.Trim() is { Length: > 0 } call ? $"\n    {call}" : "");
        }

        return lines.ToString();
    }

    private static string CodeOf(Exception error) => error switch
    {
        SocketException socket => $"{socket.SocketErrorCode}",
        ShardException shard => $"{shard.Error}",
        StoreException store => $"{store.Failure}",
        S3Exception s3 => $"status {s3.Error.Status}",
        HttpRequestException http => $"{http.HttpRequestError} {http.StatusCode}".TrimEnd(),
        _ => $"0x{error.HResult:x}",
    };
}
