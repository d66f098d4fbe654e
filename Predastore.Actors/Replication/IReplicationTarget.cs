using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>
/// The far end of the links to one remote. A member throws <see cref="ReplicationException"/> if nothing can be sent now: the link then
/// waits, and its rows stay PENDING. Thread-safe.
/// </summary>
public interface IReplicationTarget
{
    /// <summary>Checks that the target would take a link, before it is made. It changes nothing there.</summary>
    Task TestAsync(ReplicationView view, CancellationToken cancel);

    /// <summary>Checks that the target takes the link now, and tells it how far the link is.</summary>
    /// <returns>Null if the target cannot say who it is.</returns>
    Task<PeerMark?> GreetAsync(ReplicationView view, CancellationToken cancel);

    /// <summary>Sends due rows. No two calls at once have the same key of one link.</summary>
    Task<Delivered> DeliverAsync(ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel);

    /// <summary>Compares a range of versions with the target.</summary>
    Task<Compared> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel);
}

/// <summary>What has arrived or has failed. A row that is not named stays due, and is read again.</summary>
/// <param name="Rows">Made by <see cref="ReplicationView.Settle"/>.</param>
/// <param name="Peer">Who has confirmed them; null if the target cannot say.</param>
public sealed record Delivered(IReadOnlyList<AcknowledgedEntry> Rows, PeerMark? Peer = null)
{
    /// <summary>Must succeed before the rows are settled. It needs none of the memory of the delivery.</summary>
    public Func<CancellationToken, Task> ConfirmAsync { get; init; } = static _ => Task.CompletedTask;
}

/// <summary>The versions that a link covers between two places, by key and newest first.</summary>
/// <param name="After">Exclusive; empty for the beginning.</param>
/// <param name="Until">Inclusive; empty for the end.</param>
/// <param name="Versions">
/// Those that are due may differ. Some are not covered, but have a copy in a third-party store: those are never repaired.
/// </param>
/// <param name="Deep">True to read the bytes at both ends.</param>
public sealed record ReplicatedRange(ByteString After, ByteString Until, IReadOnlyList<BacklogVersion> Versions, bool Deep)
{
    /// <summary>True to repair changed and damaged replicas, or to report them as missing or behind.</summary>
    public bool Repair { get; init; }

    /// <summary>The other versions of the range. The target must not learn of them, but may have replicas of some.</summary>
    public IReadOnlyList<BacklogVersion> Uncovered { get; init; } = [];
}

/// <summary>The differences in a range.</summary>
/// <param name="Findings">At most <see cref="ReplicationLimits.ItemsMax"/> beyond those of the range's own versions.</param>
/// <param name="Until">The place up to which it was compared. It may lie before the end of the range.</param>
public sealed record Compared(IReadOnlyList<Finding> Findings, ByteString Until)
{
    /// <summary>One entry for each version that was not compared, apart from those that are due or uncovered.</summary>
    public IReadOnlyList<SkipReason> Skipped { get; init; } = [];

    /// <summary>Those of <see cref="ReplicatedRange.Uncovered"/> that have a replica, and were compared with it.</summary>
    public IReadOnlyList<BacklogVersion> Replicated { get; init; } = [];
}
