using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// Prefix, delimiter and marker of a listing, on escaped key bytes (see <see cref="KeySchema"/>). A <b>group</b> is the keys of one
/// common prefix. In S3, a marker inside a group skips the rest of it. So a page that ends in a group of deleted keys, without
/// having shown it, appends <see cref="OpenGroupSuffix"/> to its marker.
/// </summary>
internal sealed class ListingWindow
{
    private const string OpenGroupSuffix = "[predastore:continue]";

    private readonly byte[] _delimiter, _after;
    private readonly bool _continuesGroup;
    private int _hidden;

    public ListingWindow(string prefix, string delimiter, string after)
    {
        (Prefix, _delimiter) = (KeySchema.Escape(prefix), KeySchema.Escape(delimiter));
        _continuesGroup = after.EndsWith(OpenGroupSuffix, StringComparison.Ordinal)
            && after[..^OpenGroupSuffix.Length] is var key && key.StartsWith(prefix, StringComparison.Ordinal)
            && !GroupOf(KeySchema.Escape(key)).IsEmpty;
        After = _continuesGroup ? after[..^OpenGroupSuffix.Length] : after;
        _after = KeySchema.Escape(After);
    }

    /// <summary>Escaped prefix.</summary>
    public byte[] Prefix { get; }

    /// <summary>The key of the marker.</summary>
    public string After { get; }

    /// <summary>True if a marker was given.</summary>
    public bool HasMarker => After.Length > 0;

    /// <summary>The common prefix that the key falls under, or empty.</summary>
    public ReadOnlySpan<byte> GroupOf(ReadOnlySpan<byte> key)
    {
        if (_delimiter.Length == 0) return [];
        int at = key[Prefix.Length..].IndexOf(_delimiter);
        return at < 0 ? [] : key[..(Prefix.Length + at + _delimiter.Length)];
    }

    /// <summary>
    /// True if the group was shown on an earlier page: it sorts at or before the marker. Escaping keeps byte order, so escaped bytes
    /// compare as the texts do.
    /// </summary>
    public bool Passed(ReadOnlySpan<byte> group) => HasMarker && !_continuesGroup && group.SequenceCompareTo(_after) <= 0;

    /// <summary>Counts a key that has nothing to show. After too many it ends the page there, and returns true.</summary>
    public bool EndsAtHidden(string key, bool isInGroup, MetadataReader rows, QueryResult page)
    {
        // An older replica would skip the rest of the group.
        if (++_hidden < MetadataQueries.ScanMax || (isInGroup && rows.Cluster()!.FeatureLevel < Feature.OpenGroupMarkers))
        {
            _hidden %= MetadataQueries.ScanMax;
            return false;
        }

        (page.Truncated, page.NextAfter) = (true, isInGroup ? key + OpenGroupSuffix : key);
        return true;
    }
}
