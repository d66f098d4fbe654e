using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata;

/// <content>How far a link is.</content>
public sealed partial class ReplicationStreamRow
{
    /// <summary>
    /// All that was acknowledged before this time is at the target, or is replaced there by something newer. Null while
    /// existing versions are still to be found, or while the bucket is being moved in.
    /// </summary>
    /// <param name="readMs">The time just before this row was read.</param>
    public long? CompleteUntilMs(long readMs) => Scanning ? null : Math.Min(
        Math.Min(readMs, Again > 0 ? AgainSinceMs : readMs),
        Math.Min(Backlog > Failing ? WaitingSinceMs : readMs, Failing > 0 ? FailingSinceMs : readMs));

    /// <summary>True if the walk has yet to reach a version.</summary>
    internal bool Awaits(VersionRow row) => Scanning && KeySchema.PlaceOf(row).AsSpan().SequenceCompareTo(ScanCursor.Span) > 0;

    /// <summary>Begins the walk over all versions anew.</summary>
    internal void RestartScan() => (Scanning, ScanCursor, HeldDone, HeldCursor) = (true, ByteString.Empty, false, ByteString.Empty);
}
