namespace Predastore.Actors.Metadata;

/// <content>Where the versions of a command come from, and the header of a command without a write session.</content>
public sealed partial class Command
{
    /// <summary>The header of the replication request that this command carries out; null for none.</summary>
    internal ReplicationHeader? IncomingLink => MergeOffer?.Head ?? PutVersion?.Link ?? CompleteUpload?.Link;

    /// <summary>What adds, changes or erases versions without a request of a client; null for other commands.</summary>
    internal string? Importer => this switch
    {
        { IncomingLink: not null } or { ChangeSite: not null } => VersionAudit.Replication,
        { PutVersion.Fill: not null } or { MergeListing: not null } or { ChangeMove: not null } => VersionAudit.Migration,
        { PutVersion.Merge: true } or { CompleteUpload.Merge: not null } => VersionAudit.Restore,
        { Audit.IsOfAdministrator: true, OpCase: OpOneofCase.PutVersion or OpOneofCase.CompleteUpload } => VersionAudit.Restore,
        { ChangeRewind: { Restore: not null } or { HasAdvance: true } } => VersionAudit.Restore,
        { ChangeLoss.GiveUp: not null } => VersionAudit.GiveUp,
        _ => null,
    };

    /// <summary>Sets the feature level and the time of a command that needs no write session, and returns the command.</summary>
    internal Command WithLevelAndTime(TimeProvider time)
    {
        (FeatureLevel, TimeMs) = (CommandLevel.Of(this), time.GetUtcNow().ToUnixTimeMilliseconds());
        return this;
    }

    /// <summary>Does the next part of the work that earlier commands have left. Its result has the site's row.</summary>
    public static Command ResumeTasks() => new() { ChangeSite = new ChangeSite { Resume = true } };
}
