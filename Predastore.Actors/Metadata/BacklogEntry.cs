namespace Predastore.Actors.Metadata;

/// <content>How a comparison repairs a replica.</content>
public sealed partial class BacklogEntry
{
    /// <summary>Lets the next offer prevail over what somebody has changed at the target.</summary>
    internal void Repair(Finding finding)
    {
        Outrank = finding.Outrank;
        if (finding.Displaced is { } position && Slot is null)
            Removed = new VersionRow { Key = Key, Position = position, IsNull = true };
    }

    /// <summary>Gives the tags of an offered version the stamp of the repair, unless they have a newer one.</summary>
    internal void RaiseStamp(VersionRow row)
    {
        if (Outrank is not null && (row.Stamps?.Tags is not { } own || Stamp.IsBelow(own, Outrank)))
            (row.Stamps ??= new FieldStamps()).Tags = Outrank;
    }
}
