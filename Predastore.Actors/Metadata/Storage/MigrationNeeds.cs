using Predastore.Shards;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Says what must be asked of the old store before the rows of a bucket that is being moved in may be believed. Queries and
/// commands use the same rules, so no client sees a key as missing only because the walk has not come to it.
/// </summary>
internal sealed class MigrationNeeds
{
    private readonly MetadataReader _rows;
    private readonly BucketRow _bucket;
    private readonly Walked _walked;
    private KeyRange? _last;

    private MigrationNeeds(MetadataReader rows, BucketRow bucket, Walked walked) => (_rows, _bucket, _walked) = (rows, bucket, walked);

    private MigrationPhase Phase => _bucket.Move.Phase;

    /// <summary>Null for a bucket that needs no old store.</summary>
    public static MigrationNeeds? Of(MetadataReader rows, BucketRow bucket, Walked? walked = null)
        => bucket.Move is null || walked is { All: true } ? null : new MigrationNeeds(rows, bucket, walked ?? new Walked());

    /// <summary>The walk for the first keys of a range, within a prefix, that were not compared yet.</summary>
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

    /// <summary>True if the key was compared.</summary>
    public bool Knows(string key) => KnownAt(KeyRange.Before(key)) is not null;

    /// <summary>What it takes to know all versions of a key.</summary>
    public MigrationNeed? OfKey(string key)
    {
        if (Phase > MigrationPhase.CutOver)
            return null;
        return Knows(key) ? OfHidden(key) : new MigrationNeed { Prefix = key };
    }

    /// <summary>As above, but a version that was written here lies above all that may still come.</summary>
    public MigrationNeed? OfKey(string key, VersionRow? found)
        => found is null || Stamp.IsImported(found.Position) ? OfKey(key) : null;

    /// <summary>What it takes to know the headers, tags and locks of a version.</summary>
    public MigrationNeed? OfHeaders(VersionRow? row)
        => row?.Headers == HeadersRead.HeadersUnread
            || (row?.Headers == HeadersRead.HeadersBeforeCut && Phase == MigrationPhase.CutOver
                && !Planted.Has(PlantedBug.HeadersNotReadAgain))
            ? new MigrationNeed { Headers = ListedVersion.Of(row) }
            : null;

    // With the objects p and p/x, MinIO lists only p.
    private MigrationNeed? OfHidden(string key)
    {
        if (_walked.Probed || !key.AsSpan(1).Contains('/') || HasTombstones(key))
            return null;
        if (_rows.NewestImported(_bucket.Id, key) is { } row)
            return row.Unlisted ? new MigrationNeed { Probe = key } : null;
        for (int slash = key.IndexOf('/', 1); slash > 0; slash = key.IndexOf('/', slash + 1))
        {
            string above = key[..slash];
            if (!Knows(above))
                return new MigrationNeed { Prefix = above };
            if (_rows.NewestImported(_bucket.Id, above) is not null || HasTombstones(above))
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
            return _walked.Ranges.FirstOrDefault(Holds);
        if (_last is null || !Holds(_last))
            _last = _rows.SettledFrom(_bucket.Id, [.. bound, 0]);
        return _last is not null && Holds(_last) ? _last : null;

        bool Holds(KeyRange range) => KeyRange.Compare(range.From.Span, bound) <= 0 && KeyRange.Compare(bound, range.To.Span) < 0;
    }
}
