using Predastore.Shards;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// A bucket serves clients while it is still being migrated, so its rows may be incomplete. This class says what must be asked of
/// the source before the rows can be trusted. Queries and commands share it. Invariant: no client sees a key as missing only
/// because the scan has not reached it.
/// </summary>
internal sealed class MigrationNeeds
{
    private readonly MetadataReader _rows;
    private readonly BucketRow _bucket;
    private readonly Walked _justCompared;
    private KeyRange? _lastRange;

    private MigrationNeeds(MetadataReader rows, BucketRow bucket, Walked justCompared)
        => (_rows, _bucket, _justCompared) = (rows, bucket, justCompared);

    private MigrationPhase Phase => _bucket.Move.Phase;

    /// <summary>Null for a bucket that does not need a source.</summary>
    public static MigrationNeeds? Of(MetadataReader rows, BucketRow bucket, Walked? justCompared = null)
        => bucket.Move is null || justCompared is { All: true }
            ? null
            : new MigrationNeeds(rows, bucket, justCompared ?? new Walked());

    /// <summary>The listing that is needed for the first keys of a range that were not compared with the source yet.</summary>
    public MigrationNeed? OfRange(string prefix, byte[] from, byte[] to)
    {
        if (Phase > MigrationPhase.CutOver)
            return null;
        while (KeyRange.Compare(from, to) < 0)
        {
            if (KnownAt(from) is not { } known)
                return new MigrationNeed { Prefix = prefix, After = KeyRange.MarkerOf(prefix, from) };
            from = known.To.ToByteArray();
        }

        return null;
    }

    /// <summary>True if the key was compared with the source.</summary>
    public bool Knows(string key) => KnownAt(KeyRange.Before(key)) is not null;

    /// <summary>What it takes to know all versions of a key.</summary>
    public MigrationNeed? OfKey(string key)
    {
        if (Phase > MigrationPhase.CutOver)
            return null;
        return Knows(key) ? OfHidden(key) : new MigrationNeed { Prefix = key };
    }

    /// <summary>As above, but a version that a client has written is newer than all that may still be imported.</summary>
    public MigrationNeed? OfKey(string key, VersionRow? found)
        => found is null || Stamp.IsImported(found.Position) ? OfKey(key) : null;

    /// <summary>What it takes to know the headers, tags and locks of a version.</summary>
    public MigrationNeed? OfHeaders(VersionRow? row)
    {
        // Clients of the source could change tags and locks until the cutover.
        bool mayBeOutdated = row?.Headers == HeadersRead.HeadersBeforeCut && Phase == MigrationPhase.CutOver;
        if (Planted.Has(PlantedBug.HeadersNotReadAgain))
            mayBeOutdated = false;
        return row is not null && (row.Headers == HeadersRead.HeadersUnread || mayBeOutdated)
            ? new MigrationNeed { Headers = ListedVersion.Of(row) }
            : null;
    }

    // With the objects p and p/x, MinIO lists only p. So a key below another object has to be probed.
    private MigrationNeed? OfHidden(string key)
    {
        if (_justCompared.Probed || key.LastIndexOf('/') < 1 || HasTombstones(key))
            return null;
        if (_rows.NewestImported(_bucket.Id, key) is { } row)
            return row.Unlisted ? new MigrationNeed { Probe = key } : null;
        for (int slash = key.IndexOf('/', 1); slash > 0; slash = key.IndexOf('/', slash + 1))
        {
            string parent = key[..slash];
            if (!Knows(parent))
                return new MigrationNeed { Prefix = parent };
            if (_rows.NewestImported(_bucket.Id, parent) is not null || HasTombstones(parent))
                return new MigrationNeed { Probe = key };
        }

        return null;
    }

    private bool HasTombstones(string key) => _rows.Page(KeySchema.Tombstone(_bucket.Id, key), [], 1).Count > 0;

    private KeyRange? KnownAt(byte[] bound)
    {
        if (Planted.Has(PlantedBug.UnwalkedKeysBelieved))
            return KeyRange.Of([], [0xFF]);
        if (Phase == MigrationPhase.Copying)
            return _justCompared.Ranges.FirstOrDefault(Contains);
        if (_lastRange is null || !Contains(_lastRange))
            _lastRange = _rows.ReconciledFrom(_bucket.Id, [.. bound, 0]);
        return _lastRange is not null && Contains(_lastRange) ? _lastRange : null;

        bool Contains(KeyRange range)
            => KeyRange.Compare(range.From.Span, bound) <= 0 && KeyRange.Compare(bound, range.To.Span) < 0;
    }
}
