using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata;

/// <content>The progress of a replication stream.</content>
public sealed partial class ReplicationStreamRow
{
    /// <summary>True for an active stream to the other site.</summary>
    internal bool IsOfSite => Site && State == ReplicationStreamState.Active;

    /// <summary>True if the backlog has entries that have not failed.</summary>
    internal bool HasWaiting => Backlog > Failing;

    /// <summary>
    /// True if it has no work, and adds nothing to the progress of a site. An index lists all others, so this is a rule of the
    /// state machine.
    /// </summary>
    internal bool IsQuiet => this is
    {
        State: ReplicationStreamState.Active, Paused: false, Backlog: 0, Scanning: false, Error: null, Watched: 0, Check: null,
        Checked: null or { Extra: 0 },
    };

    /// <summary>
    /// The recovery point: every write that was acknowledged to a client before this time is at the target, or is superseded by
    /// one that is. Null while existing versions are still to be scanned, or while the bucket is being migrated.
    /// </summary>
    /// <param name="readMs">The time just before this row was read.</param>
    public long? CompleteUntilMs(long readMs)
    {
        if (Scanning)
            return null;
        long untilMs = readMs;
        if (Again > 0)
            untilMs = Math.Min(untilMs, AgainSinceMs);
        if (HasWaiting)
            untilMs = Math.Min(untilMs, WaitingSinceMs);
        if (Failing > 0)
            untilMs = Math.Min(untilMs, FailingSinceMs);
        return untilMs;
    }

    /// <summary>True if the scan has yet to reach a version.</summary>
    internal bool AwaitsScan(VersionRow row)
        => Scanning && KeySchema.PlaceOf(row).AsSpan().SequenceCompareTo(ScanCursor.Span) > 0;

    /// <summary>Starts the scan of all held changes and versions from the beginning.</summary>
    internal void RestartScan()
    {
        (Scanning, ScanCursor) = (true, ByteString.Empty);
        (HeldDone, HeldCursor) = (false, ByteString.Empty);
    }
}
