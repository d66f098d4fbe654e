using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>A version of a key, or its deletion, while it is delivered. Not thread-safe.</summary>
internal sealed class Slot(BacklogVersion row)
{
    private const int IdsMax = 16;

    private S3Replica _stored = row.Copy ?? new S3Replica();

    public BacklogVersion Row => row;

    public VersionRow? Version => row.Version;

    /// <summary>The tombstone of a deletion that is to be sent.</summary>
    public VersionRow? Removed => row.Backlog?.Removed is { } gone && !gone.Position.Equals(Version?.Position) ? gone : null;

    /// <summary>Null for the slot of the null version.</summary>
    public Position? Name => row.Backlog is { } due ? due.Slot : Version!.Slot;

    public Position Position => Version?.Position ?? Removed?.Position ?? Name ?? new Position();

    public S3Replica Copy { get; private set; } = row.Copy?.Clone() ?? new S3Replica();

    /// <summary>
    /// True if the store has once confirmed the version. The copy of a null version may be that of an earlier one.
    /// </summary>
    public bool HasCopy => Copy.Id.Length > 0 && Copy.Position.Equals(Version?.Position);

    /// <summary>True if the version, or the one that was deleted, went there. Some stores make no copy of a marker.</summary>
    public bool WasSent => Position.Equals(Copy.Position);

    /// <summary>True for a delete marker, and for the deletion of one.</summary>
    public bool IsMarker => (Version ?? Removed)?.DeleteMarker == true;

    /// <summary>Of the copy and its doubles.</summary>
    public IEnumerable<string> Ids => Copy.Doubles.Prepend(Copy.Id).Where(id => id.Length > 0);

    /// <summary>True if the row stays as it is.</summary>
    public bool IsLeft { get; set; }

    /// <summary>True if a lock of the store keeps the version that was deleted.</summary>
    public bool IsKept { get; set; }

    public ReplicationError? Error { get; set; }

    /// <summary>Notes that the store has a version of this slot.</summary>
    /// <param name="stamp">Of the version.</param>
    /// <param name="written">What the store calls it.</param>
    /// <param name="erases">True if the copy of an earlier null version is to be deleted.</param>
    public void Take(Position stamp, S3TargetVersion written, bool erases)
    {
        bool isSame = stamp.Equals(Copy.Position);
        Copy = new S3Replica
        {
            Position = stamp,
            Id = written.Id,
            Etag = written.Etag,
            Retention = isSame ? Copy.Retention : null,
            Stamps = isSame ? Copy.Stamps : null,
            Upload = Copy.Upload,
            Dropped = { isSame ? Copy.Dropped : [] },
            Doubles = { Others(isSame ? Ids.Reverse() : []) },
            Replaced = { Others(Copy.Replaced.Concat(erases && !isSame ? Ids : [])) },
        };

        IEnumerable<string> Others(IEnumerable<string> ids) => ids.Where(id => id != written.Id).Distinct().TakeLast(IdsMax);
    }

    /// <summary>Notes that the store has the tags and locks of the version.</summary>
    public void TakeFields() => (Copy.Stamps, Copy.Retention) = (Version!.Stamps ?? new FieldStamps(), Version.Retention);

    /// <summary>Notes all that the replica lacks, if the cluster can store that.</summary>
    public void NoteDropped(S3TargetPair link, IEnumerable<string> names)
    {
        List<string> bounded = link.MayDegrade ? DroppedAttributes.Bounded(names) : [];
        Copy.Dropped.Clear();
        Copy.Dropped.AddRange(bounded);
    }

    /// <summary>What the cluster must store. The caller sees to that.</summary>
    /// <param name="view">The link.</param>
    /// <param name="key">The key of the version.</param>
    /// <param name="settles">False for the copy alone.</param>
    public AcknowledgedEntry? Report(ReplicationView view, string key, bool settles)
    {
        settles &= row.Backlog is not null && !IsLeft;
        bool isChanged = !Copy.Equals(_stored);
        if (!settles && !isChanged)
            return null;
        AcknowledgedEntry report = settles ? view.Settle(row, Error) : new AcknowledgedEntry { Key = key, Slot = Name, CopyOnly = true };
        (report.Kept, report.Copy) = (settles && IsKept && Error is null, isChanged ? _stored = Copy.Clone() : null);
        return report;
    }
}
