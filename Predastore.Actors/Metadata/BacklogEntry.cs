namespace Predastore.Actors.Metadata;

/// <summary>What a backlog entry asks the worker to send for its slot.</summary>
public enum BacklogWork
{
    /// <summary>Nothing. No stored entry is in this state.</summary>
    None,

    /// <summary>The version that the slot holds when the worker reads it.</summary>
    Version,

    /// <summary>A permanent deletion. The slot is empty, or holds a version that is not replicated.</summary>
    Deletion,

    /// <summary>The deletion of an earlier version, and then the version that the slot holds now.</summary>
    DeletionThenVersion,
}

/// <content>The states of a backlog entry, and how a comparison repairs a replica.</content>
public sealed partial class BacklogEntry
{
    /// <summary>What the worker has to send.</summary>
    public BacklogWork Work => (Live, Removed) switch
    {
        (true, null) => BacklogWork.Version,
        (true, not null) => BacklogWork.DeletionThenVersion,
        (false, not null) => BacklogWork.Deletion,
        (false, null) => BacklogWork.None,
    };

    /// <summary>True if a scan or a comparison has enqueued the slot, so the target may lack much older changes of it.</summary>
    public bool IsRequeued => Again > 0;

    /// <summary>True if an attempt has failed. The entry then waits in the retry queue.</summary>
    public bool HasFailed => Tries > 0;

    /// <summary>
    /// True if the target cannot have anything in this slot: the slot was empty before the entry's first change, and no worker
    /// has been allowed to send the entry yet.
    /// </summary>
    public bool IsUnknownToTarget(ReplicationStreamRow stream) => SlotWasEmpty && First > stream.Taken;

    /// <summary>Lets the next offer prevail over what somebody has changed at the target.</summary>
    internal void Repair(Finding finding)
    {
        Outrank = finding.Outrank;
        if (finding.Displaced is { } position && Slot is null)
            Removed = new VersionRow { Key = Key, Position = position, IsNull = true };
    }

    /// <summary>Gives the tags of an offered version the timestamp of the repair, unless they have a newer one.</summary>
    internal void RaiseStamp(VersionRow row)
    {
        if (Outrank is not null && (row.Stamps?.Tags is not { } own || Stamp.IsBelow(own, Outrank)))
            (row.Stamps ??= new FieldStamps()).Tags = Outrank;
    }
}
