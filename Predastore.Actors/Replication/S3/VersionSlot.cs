using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// One version of a key, or its deletion, during a delivery, with the record of its replica. A slot is the position of a version;
/// all null versions of a key share one. Not thread-safe.
/// </summary>
internal sealed class VersionSlot(BacklogVersion row)
{
    private const int IdsMax = 16;

    private S3Replica _saved = row.Copy ?? new S3Replica();

    public BacklogVersion Row => row;

    public VersionRow? Version => row.Version;

    /// <summary>The tombstone of a deletion that is to be sent.</summary>
    public VersionRow? Removed
        => row.Backlog?.Removed is { } tombstone && !tombstone.Position.Equals(Version?.Position) ? tombstone : null;

    /// <summary>The id of the slot; null for the slot of the null version.</summary>
    public Position? Name => row.Backlog is { } entry ? entry.Slot : Version!.Slot;

    public bool IsNullSlot => Name is null;

    public Position Position => Version?.Position ?? Removed?.Position ?? Name ?? new Position();

    public S3Replica Replica { get; private set; } = row.Copy?.Clone() ?? new S3Replica();

    /// <summary>
    /// True if the target has confirmed this version. In the null slot, the recorded replica may be of an earlier version.
    /// </summary>
    public bool HasReplica => Replica.Id.Length > 0 && Replica.Position.Equals(Version?.Position);

    /// <summary>True if the version, or the deleted one, was sent. Some targets create no replica of a delete marker.</summary>
    public bool WasSent => Position.Equals(Replica.Position);

    /// <summary>True for a delete marker, and for the deletion of one.</summary>
    public bool IsMarker => (Version ?? Removed)?.DeleteMarker == true;

    /// <summary>The version ids of the replica and its duplicates.</summary>
    public IEnumerable<string> Ids => Replica.Doubles.Prepend(Replica.Id).Where(id => id.Length > 0);

    /// <summary>True if the backlog entry is left for a later delivery.</summary>
    public bool IsDeferred { get; set; }

    /// <summary>True if a lock at the target keeps the replica of the deleted version.</summary>
    public bool IsKeptByLock { get; set; }

    public ReplicationError? Error { get; set; }

    /// <summary>True if the deletion of this slot covers the replica with that label.</summary>
    public bool Removes(ReplicaLabel? label) => label is not null && Removed is { } tombstone
        && (label.Stamp.Equals(tombstone.Position)
            || (label.IsNull && IsNullSlot && Stamp.IsBelow(label.Stamp, tombstone.Position)));

    /// <summary>Records that the target has a version of this slot.</summary>
    /// <param name="stamp">The position of the version.</param>
    /// <param name="written">Its id and ETag at the target.</param>
    /// <param name="deletesReplaced">True if the replica of an earlier null version is to be deleted.</param>
    public void RecordWrite(Position stamp, S3TargetVersion written, bool deletesReplaced)
    {
        bool isSame = stamp.Equals(Replica.Position);
        Replica = new S3Replica
        {
            Position = stamp,
            Id = written.Id,
            Etag = written.Etag,
            Retention = isSame ? Replica.Retention : null,
            Stamps = isSame ? Replica.Stamps : null,
            Upload = Replica.Upload,
            Dropped = { isSame ? Replica.Dropped : [] },
            Doubles = { Others(isSame ? Ids.Reverse() : []) },
            Replaced = { Others(Replica.Replaced.Concat(deletesReplaced && !isSame ? Ids : [])) },
        };

        IEnumerable<string> Others(IEnumerable<string> ids) => ids.Where(id => id != written.Id).Distinct().TakeLast(IdsMax);
    }

    /// <summary>Records that the target has the version's tags and locks.</summary>
    public void RecordFields() => (Replica.Stamps, Replica.Retention) = (Version!.Stamps ?? new FieldStamps(), Version.Retention);

    /// <summary>Records the attributes that the replica lacks, if the feature level allows that.</summary>
    public void RecordDropped(S3TargetContext context, IEnumerable<string> names)
    {
        List<string> bounded = context.MayDegrade ? DroppedAttributes.Bounded(names) : [];
        Replica.Dropped.Clear();
        Replica.Dropped.AddRange(bounded);
    }

    /// <summary>The record of the replica, which the caller must save; null if it is unchanged since the last flush.</summary>
    public AcknowledgedEntry? FlushReplica(string key)
    {
        if (Replica.Equals(_saved))
            return null;
        _saved = Replica.Clone();
        var report = new AcknowledgedEntry { Key = key, Slot = Name, CopyOnly = true };
        report.Copy = _saved;
        return report;
    }

    /// <summary>As <see cref="FlushReplica"/>, and also acknowledges the backlog entry unless it is deferred.</summary>
    public AcknowledgedEntry? FlushResult(ReplicationView view, string key)
    {
        AcknowledgedEntry? changed = FlushReplica(key);
        if (row.Backlog is null || IsDeferred)
            return changed;
        AcknowledgedEntry report = view.Acknowledge(row, Error);
        (report.Kept, report.Copy) = (IsKeptByLock && Error is null, changed?.Copy);
        return report;
    }
}
