using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Replication.S3;

/// <summary>Which entries of a label a replica gets. Each form is shorter than the one before.</summary>
internal enum LabelForm
{
    /// <summary>All four.</summary>
    Full,

    /// <summary>Stamp, time and path, which programs and release 0.3.0 read. They do not identify the key.</summary>
    WithoutId,

    /// <summary>Only <c>predastore-id</c>.</summary>
    IdOnly,
}

/// <summary>
/// S3 lets a writer set neither a version id nor a time, so user metadata records which version a replica is.
/// <para>
/// <c>predastore-stamp</c> holds the version's position, with "-null" for a null version. <c>predastore-time</c> holds its time.
/// <c>predastore-path</c> lists the buckets that have sent it, the most recent last. <c>predastore-id</c> is STAMP.KEY.PATH,
/// where KEY is a hash of the object key.
/// </para>
/// </summary>
/// <param name="Stamp">The position of the version.</param>
/// <param name="IsNull">True for a null version.</param>
/// <param name="Source">The bucket that has sent it last.</param>
/// <param name="KeyHash">Null if the label does not identify the key.</param>
internal sealed record ReplicaLabel(Position Stamp, bool IsNull, string Source, string? KeyHash)
{
    private const string StampName = "predastore-stamp", TimeName = "predastore-time", PathName = "predastore-path";
    private const string IdName = "predastore-id", NullSuffix = "-null";
    private const int SourceBytes = 6, KeyBytes = 4, PathLengthMax = 4;

    /// <summary>The id of a source bucket in a path.</summary>
    public static string SourceOf(ReplicationHeader head) => Convert.ToHexStringLower(
        SHA256.HashData([.. head.ClusterId.Span, .. Encoding.UTF8.GetBytes(head.Source)]).AsSpan(0, SourceBytes));

    /// <summary>The label of a replica, whichever bucket has sent it; null if it has none.</summary>
    public static ReplicaLabel? Of(VersionRow? replica)
    {
        if (replica is null || EntriesOf(replica) is not (var text, var keyHash, [.., var source]))
            return null;
        bool isNull = text.EndsWith(NullSuffix, StringComparison.Ordinal);
        return VersionId.TryParse(isNull ? text[..^NullSuffix.Length] : text, out Position stamp)
            ? new(stamp, isNull, source, keyHash)
            : null;
    }

    /// <summary>True if this source has sent the version, and another bucket has replicated it back.</summary>
    public static bool HasReturned(VersionRow version, string source) => EntriesOf(version).Path.SkipLast(1).Contains(source);

    /// <summary>True for an entry of the metadata that belongs to a label.</summary>
    public static bool IsEntry(Pair pair) => pair.Name is StampName or TimeName or PathName or IdName;

    /// <summary>The entries that label the replica of a version.</summary>
    public static Pair[] EntriesFor(VersionRow version, string source, LabelForm form)
    {
        string stamp = VersionId.Format(version.Position) + (version.IsNull ? NullSuffix : "");
        string path = string.Join(
            '.', EntriesOf(version).Path.Where(one => one != source).Append(source).TakeLast(PathLengthMax));
        DateTime time = TimeText.Clamp(version.ModifiedMs).UtcDateTime;
        Pair[] all =
        [
            new() { Name = StampName, Value = stamp },
            new() { Name = TimeName, Value = time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture) },
            new() { Name = PathName, Value = path },
            new() { Name = IdName, Value = $"{stamp}.{HashOf(version.Key)}.{path}" },
        ];
        return form switch { LabelForm.Full => all, LabelForm.WithoutId => all[..^1], _ => all[^1..] };
    }

    /// <summary>True if the label shows that the replica belongs to another key.</summary>
    public bool IsOfOtherKey(string key) => KeyHash is not null && KeyHash != HashOf(key);

    private static string HashOf(string key)
        => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key)).AsSpan(0, KeyBytes));

    // Release 0.3.0 treats an earlier sender's id entry as user metadata, and forwards it beside its own three entries.
    private static (string Stamp, string? KeyHash, string[] Path) EntriesOf(VersionRow row)
    {
        string stamp = ValueOf(row, StampName), path = ValueOf(row, PathName);
        string? keyHash = null;
        if (ValueOf(row, IdName).Split('.', 3) is [var idStamp, var hash, var idPath]
            && (path.Length == 0 || (stamp == idStamp && path == idPath)))
            (stamp, keyHash, path) = (idStamp, hash, idPath);
        return (stamp, keyHash, path.Split('.', StringSplitOptions.RemoveEmptyEntries));
    }

    private static string ValueOf(VersionRow row, string name)
        => row.Attributes?.UserMetadata.FirstOrDefault(pair => pair.Name == name)?.Value ?? "";
}
