using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Queries;

/// <content>
/// The primary's verdicts on the changes that a former primary has not sent. Clients have used the primary since the failover, so
/// its state prevails. Invariant: a version that cannot be merged goes to lost and found, unless a client of the primary has
/// deleted that very version. Deletions are only reported. The gateway applies the restrictions among the settings.
/// </content>
public sealed partial class MetadataQueries
{
    private void Judge(JudgeWrites judge, SitePage page)
    {
        BucketRow? bucket = _rows.BucketWithUid(judge.Bucket.Name, judge.Bucket.Uid);
        page.Bucket = bucket;
        foreach (RejoinedWrite write in judge.Items.Take(RowsMax))
        {
            (SiteNoteKind kind, string text) = write.Position is null || write.DeleteMarker
                ? JudgeDeletion(bucket, write)
                : JudgeVersion(bucket, write);
            page.Notes.Add(new SiteNote
            {
                Kind = kind,
                Text = text,
                Bucket = judge.Bucket.Name,
                Key = write.Key,
                Slot = write.Slot,
                Uid = bucket?.Uid,
                Again = kind is SiteNoteKind.SiteNoteLostAndFound or SiteNoteKind.SiteNoteUndone,
            });
        }
    }

    // Clients have used these objects since, so a deletion counts only if it had arrived.
    private (SiteNoteKind, string) JudgeDeletion(BucketRow? bucket, RejoinedWrite write)
    {
        VersionRow? current = bucket is null ? null : _rows.InSlot(bucket.Id, write.Key, write.Slot);
        if (write.Position is null)
            return (current is null ? SiteNoteKind.SiteNoteArrived : SiteNoteKind.SiteNoteUndone, "It was permanently deleted.");

        bool hasArrived = write.Position.Equals(current?.Position);
        return (hasArrived ? SiteNoteKind.SiteNoteArrived : SiteNoteKind.SiteNoteUndone, "It is a delete marker.");
    }

    private (SiteNoteKind, string) JudgeVersion(BucketRow? bucket, RejoinedWrite write)
    {
        const SiteNoteKind Lost = SiteNoteKind.SiteNoteLostAndFound;
        if (bucket is null)
            return (Lost, "The primary does not have its bucket.");
        if ((write.Slot is not null && bucket.Versioning == Versioning.Off) || (write.Locked && !bucket.ObjectLock))
            return (Lost, "It needs versioning or Object Lock, which its bucket does not have at the primary.");

        VersionRow? current = _rows.InSlot(bucket.Id, write.Key, write.Slot);
        if (write.Position.Equals(current?.Position))
            return (SiteNoteKind.SiteNoteArrived, "");

        // Nothing has been sent since the promotion, so a backlog entry means that a client of the primary has changed the slot.
        bool hasChanged = _rows.IsInSiteBacklog(bucket, write.Key, write.Slot);
        if (write.Slot is not null && hasChanged && write.Locked)
            return (Lost, "It was locked at the former primary, and has been deleted at the primary since.");
        if (!hasChanged && write.HasWrittenMs && write.WrittenMs < _rows.Site()!.UntilMs)
            return (Lost, "The primary has deleted or replaced it, and a restore or rollback has brought it back.");
        if (write.Slot is not null && !hasChanged && WouldHideLaterWrite(bucket, write))
            return (Lost, "Its timestamp is far ahead, so it would hide a later write at the primary.");
        if (write.Slot is not null)
            return hasChanged ? (SiteNoteKind.SiteNoteDeletedSince, "") : (SiteNoteKind.SiteNoteMerged, "");

        return hasChanged || (current is not null && Stamp.IsBelow(write.Position, current.Position))
            ? (Lost, "Its key has been written or deleted at the primary since.")
            : (SiteNoteKind.SiteNoteMerged, "");
    }

    // The timestamps of a hybrid clock that is far ahead, or that only one site has reset, do not order writes of two sites.
    private bool WouldHideLaterWrite(BucketRow bucket, RejoinedWrite write)
        => _rows.Newest(bucket, write.Key) is { } newest && Stamp.TicksOf(newest.Position) is > 0 and var ticks
            && Stamp.TicksOf(write.Position) > ticks + Stamp.TicksOf(ClockRecord.GapMsMax)
            && _rows.IsInSiteBacklog(bucket, write.Key, newest.Slot);

    private void Compare(Setting theirs, SitePage page)
    {
        Setting ours = _rows.Current(theirs);
        if (ours.Equals(theirs) || (ours.Gone && theirs.Gone))
            return;
        if (ours is { Gone: false, Bucket: { } bucket } && !Equals(bucket.Uid, theirs.Bucket.Uid))
            page.Scans.Add(bucket.Name);

        if (_rows.View.Get(KeySchema.SettingBase(theirs)) is { } basis)
            theirs = SettingRebase.Of(theirs, Setting.Parser.ParseFrom(basis), ours);
        page.Compared.Add(theirs);
        bool isRevoked = ours is { Gone: false, Identity: { Kind: IdentityType.IdentityKey, Inactive: false } }
            && (theirs.Gone || theirs.Identity.Inactive || theirs.Identity.Secret != ours.Identity.Secret);
        isRevoked |= ours is { Gone: false, Identity.Inactive: false }
            && theirs is { Identity: { Inactive: true, Kind: IdentityType.IdentityUser or IdentityType.IdentityGroup } }
                or { Gone: true, Identity.Kind: IdentityType.IdentityUser };
        page.Notes.Add(new SiteNote
        {
            Kind = isRevoked ? SiteNoteKind.SiteNoteRevokedKey : SiteNoteKind.SiteNoteSetting,
            Bucket = theirs.Bucket?.Name ?? "",
            Key = TitleOf(ours.Gone ? theirs : ours),
            Text = (isRevoked, theirs.Gone, ours.Gone) switch
            {
                (true, _, _) => "The former primary has revoked it.",
                (_, true, _) => "The former primary has deleted it, and the primary still has it.",
                (_, _, true) => "Only the former primary has it.",
                _ => "The former primary has changed it, and the primary has a different value.",
            },
        });
    }

    // A bucket has its name in another field of the note.
    private static string TitleOf(Setting setting) => setting switch
    {
        { Identity: { } identity } => TitleOf(identity),
        { Quota: { } quota } => $"quota of account {quota.Account}",
        _ => "",
    };

    private static string TitleOf(IdentityRow row)
    {
        string kind = row.Kind switch
        {
            IdentityType.IdentityKey => "access key",
            IdentityType.IdentityEncryptionKey => "encryption key",
            IdentityType.IdentityImportRecord => "import record",
            IdentityType.IdentitySiteKey => "key of",
            _ when !Enum.IsDefined(row.Kind) => "identity",
            _ => row.Kind.ToString()["Identity".Length..].ToLowerInvariant(),
        };
        string name = row.Name.Length > 0 && row.Name != row.Id ? $"{row.Name} ({row.Id})" : row.Id;
        return row.Account.Length > 0 ? $"{kind} {name} of account {row.Account}" : $"{kind} {name}";
    }
}
