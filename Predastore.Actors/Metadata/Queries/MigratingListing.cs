using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// Follows a listing of a bucket that is being migrated, and finds the first keys on its way that were not compared with the
/// source. One key proves a common prefix, so the rest of its group is not needed.
/// </summary>
internal sealed class MigratingListing
{
    private readonly MigrationNeeds _needs;
    private readonly string _prefix;
    private byte[] _cursor;

    public MigratingListing(MigrationNeeds needs, ListVersions query, ListingWindow window)
    {
        (_needs, _prefix) = (needs, query.Prefix);
        _cursor = KeyRange.StartOf(query.Prefix, window.After);
        if (!window.After.StartsWith(query.Prefix, StringComparison.Ordinal))
            return;
        ReadOnlySpan<byte> group = window.GroupOf(KeySchema.Escape(window.After));
        if (!group.IsEmpty && window.Passed(group))
            Pass(KeySchema.Unescape(group));
        else if (query.AfterVersion.Length > 0)
            _cursor = KeyRange.Before(window.After);
    }

    /// <summary>What must be listed at the source before this key may be shown.</summary>
    public MigrationNeed? Reach(string key) => Reach(KeyRange.Behind(key));

    /// <summary>What must be listed at the source before the listing may end.</summary>
    public MigrationNeed? ReachEnd() => Reach(KeyRange.BehindAll(_prefix));

    /// <summary>Continues after a common prefix.</summary>
    public void Pass(string commonPrefix) => _cursor = KeyRange.BehindAll(commonPrefix);

    private MigrationNeed? Reach(byte[] bound)
    {
        MigrationNeed? need = _needs.OfRange(_prefix, _cursor, bound);
        _cursor = bound;
        return need;
    }
}
