using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// Follows a listing of a bucket that is being moved in, and finds the first keys on its way that were not compared with the old
/// store. One key proves a common prefix, so the rest of its group is not needed.
/// </summary>
internal sealed class WalkedListing
{
    private readonly MigrationNeeds _needs;
    private readonly string _prefix;
    private byte[] _at;

    public WalkedListing(MigrationNeeds needs, ListVersions query, ListingWindow window)
    {
        (_needs, _prefix) = (needs, query.Prefix);
        _at = KeyRange.StartOf(query.Prefix, query.After);
        if (!query.After.StartsWith(query.Prefix, StringComparison.Ordinal))
            return;
        ReadOnlySpan<byte> group = window.GroupOf(KeySchema.Escape(query.After));
        if (!group.IsEmpty && window.Passed(group))
            Pass(KeySchema.Unescape(group));
        else if (query.AfterVersion.Length > 0)
            _at = KeyRange.Before(query.After);
    }

    /// <summary>The walk that is needed before this key may be shown.</summary>
    public MigrationNeed? Reach(string key) => Reach(KeyRange.Behind(key));

    /// <summary>The walk that is needed before the listing may end.</summary>
    public MigrationNeed? ReachEnd() => Reach(KeyRange.BehindAll(_prefix));

    /// <summary>Goes on behind a group.</summary>
    public void Pass(string commonPrefix) => _at = KeyRange.BehindAll(commonPrefix);

    private MigrationNeed? Reach(byte[] bound)
    {
        MigrationNeed? need = _needs.OfRange(_prefix, _at, bound);
        _at = bound;
        return need;
    }
}
