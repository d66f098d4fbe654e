using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>
/// The target of the replication streams to one remote. A member throws <see cref="ReplicationException"/> if nothing can be sent
/// now: the stream then backs off, and its versions stay PENDING. Thread-safe.
/// </summary>
public interface IReplicationTarget
{
    /// <summary>Checks that the target would accept a stream, before the stream is created. Changes nothing.</summary>
    Task TestAsync(ReplicationView view, CancellationToken cancel);

    /// <summary>Checks that the target accepts the stream now, and reports the recovery point and the low-water mark.</summary>
    /// <returns>Null if the target cannot identify itself.</returns>
    Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel);

    /// <summary>Sends backlog entries. Concurrent calls for one stream never contain the same object key.</summary>
    Task<DeliveryResult> DeliverAsync(ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel);

    /// <summary>Compares a range of versions with the target.</summary>
    Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel);
}

/// <summary>The entries that were replicated or have failed. Any other entry stays in the backlog, and is read again.</summary>
/// <param name="Rows">Created by <see cref="ReplicationView.Acknowledge"/>.</param>
/// <param name="Peer">The target that has confirmed them; null if it cannot identify itself.</param>
public sealed record DeliveryResult(IReadOnlyList<AcknowledgedEntry> Rows, PeerMark? Peer = null)
{
    /// <summary>Must succeed before the entries are acknowledged. It holds none of the delivery's memory.</summary>
    public Func<CancellationToken, Task> ConfirmAsync { get; init; } = static _ => Task.CompletedTask;
}

/// <summary>The versions that a stream covers between two cursors, ordered by key and then newest first.</summary>
/// <param name="After">Exclusive; empty for the beginning.</param>
/// <param name="Until">Inclusive; empty for the end.</param>
/// <param name="Versions">
/// Those with a backlog entry may differ. The list includes uncovered versions that have a replica at a third-party S3 target;
/// those are never repaired.
/// </param>
/// <param name="Deep">True to also read and compare the data at both ends.</param>
public sealed record ReplicatedRange(ByteString After, ByteString Until, IReadOnlyList<BacklogVersion> Versions, bool Deep)
{
    /// <summary>True to repair changed and damaged replicas, or to report them as missing or behind.</summary>
    public bool Repair { get; init; }

    /// <summary>
    /// The versions of the range that no rule covers. They are not revealed to the target, which may have replicas of some.
    /// </summary>
    public IReadOnlyList<BacklogVersion> Uncovered { get; init; } = [];
}

/// <summary>The differences in a range.</summary>
/// <param name="Findings">At most <see cref="ReplicationLimits.ItemsMax"/> beyond those of the range's own versions.</param>
/// <param name="Until">The cursor up to which the range was compared. It may lie before the end of the range.</param>
public sealed record ComparisonResult(IReadOnlyList<Finding> Findings, ByteString Until)
{
    /// <summary>One item for each version that was not compared, apart from uncovered ones and those in the backlog.</summary>
    public IReadOnlyList<SkipReason> Skipped { get; init; } = [];

    /// <summary>Those of <see cref="ReplicatedRange.Uncovered"/> that have a replica, and were compared with it.</summary>
    public IReadOnlyList<BacklogVersion> Replicated { get; init; } = [];
}
