using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Foreign;

/// <summary>
/// Says in the metadata of a copy which version it is. <c>predastore-stamp</c> has its position, and "-null" for a null version.
/// <c>predastore-time</c> has its time. <c>predastore-path</c> names the buckets that have sent it, the last one last.
/// </summary>
internal sealed record CopyLabel(Position Stamp, bool IsNull)
{
    private const string StampName = "predastore-stamp", TimeName = "predastore-time", PathName = "predastore-path";
    private const string NullSuffix = "-null";
    private const int SourceBytes = 6, PathLengthMax = 4;

    /// <summary>The name of a sending bucket in a path.</summary>
    public static string SourceOf(LinkHead head) => Convert.ToHexStringLower(
        SHA256.HashData([.. head.ClusterId.Span, .. Encoding.UTF8.GetBytes(head.Source)]).AsSpan(0, SourceBytes));

    /// <summary>Null unless this source has written the copy.</summary>
    public static CopyLabel? Of(VersionRow? copy, string source)
    {
        if (copy is null || PathOf(copy) is not [.., var last] || last != source)
            return null;
        string text = ValueOf(copy, StampName);
        bool isNull = text.EndsWith(NullSuffix, StringComparison.Ordinal);
        return VersionId.TryParse(isNull ? text[..^NullSuffix.Length] : text, out Position stamp) ? new(stamp, isNull) : null;
    }

    /// <summary>True if this source has sent the version, and the link of another bucket has brought it back.</summary>
    public static bool HasReturned(VersionRow version, string source) => PathOf(version).SkipLast(1).Contains(source);

    /// <summary>The attributes of a copy.</summary>
    public static Attributes Labelled(VersionRow version, string source)
    {
        var attributes = new Attributes(version.Attributes ?? new Attributes());
        Pair[] own = [.. attributes.UserMetadata.Where(pair => pair.Name is not (StampName or TimeName or PathName))];
        DateTime time = DateTimeOffset.FromUnixTimeMilliseconds(version.ModifiedMs).UtcDateTime;
        IEnumerable<string> path = PathOf(version).Where(one => one != source).Append(source).TakeLast(PathLengthMax);
        attributes.UserMetadata.Clear();
        attributes.UserMetadata.AddRange(
        [
            .. own,
            new() { Name = StampName, Value = VersionId.Format(version.Position) + (version.IsNull ? NullSuffix : "") },
            new() { Name = TimeName, Value = time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture) },
            new() { Name = PathName, Value = string.Join('.', path) },
        ]);
        return attributes;
    }

    private static string[] PathOf(VersionRow row) => ValueOf(row, PathName).Split('.', StringSplitOptions.RemoveEmptyEntries);

    private static string ValueOf(VersionRow row, string name)
        => row.Attributes?.UserMetadata.FirstOrDefault(pair => pair.Name == name)?.Value ?? "";
}
