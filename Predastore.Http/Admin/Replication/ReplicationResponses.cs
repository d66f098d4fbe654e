using System.Text.Json.Serialization;
using Predastore.Actors.Problems;

namespace Predastore.Http.Admin.Replication;

/// <summary>The status of replication.</summary>
/// <param name="Outgoing">What this cluster sends.</param>
/// <param name="Incoming">What other clusters send to this one.</param>
/// <param name="Warnings">What an administrator should look at.</param>
public sealed record ReplicationReport(
    IReadOnlyList<OutgoingReplication> Outgoing, IReadOnlyList<IncomingReplication> Incoming, IReadOnlyList<string> Warnings)
{
    /// <summary>Null if the cluster has no second site.</summary>
    public ReplicationSite? Site { get; init; }

    /// <summary>
    /// The buckets that replication leaves out, wholly or in part. Null if there are none, if nothing is sent, and in the status
    /// of one bucket or remote.
    /// </summary>
    public UnreplicatedBuckets? Unreplicated { get; init; }

    /// <summary>The warnings with their codes, for the status of the cluster.</summary>
    [JsonIgnore]
    public IReadOnlyList<Problem> Problems { get; init; } = [];
}

/// <summary>The buckets without a rule that replicates all their keys. Replicas of another cluster do not count.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Names">The first 20.</param>
public sealed record UnreplicatedBuckets(int Count, IReadOnlyList<string> Names);

/// <summary>The role of this cluster in a pair of sites.</summary>
/// <param name="Role"><c>primary</c>, <c>draining</c>, <c>handing-over</c>, <c>standby</c> or <c>former</c>.</param>
/// <param name="Era">The site epoch. It increases with each change of the primary.</param>
/// <param name="Remote">The other site.</param>
/// <param name="CompleteUntil">
/// The recovery point: the standby has everything that the primary acknowledged before this time, including settings. Null if it
/// is unknown.
/// </param>
public sealed record ReplicationSite(string Role, ulong Era, string Remote, DateTimeOffset? CompleteUntil);

/// <summary>
/// A replication stream (one bucket to one target), or the total of several buckets that replicate to one remote.
/// </summary>
/// <param name="Bucket">Null in a total.</param>
/// <param name="Target">The bucket of the remote; null in a total.</param>
/// <param name="State">
/// The first that applies: <c>paused</c>, <c>blocked</c>, <c>failing</c>, <c>listing</c>, <c>sending</c> or <c>current</c>.
/// </param>
public sealed record OutgoingReplication(string? Bucket, string Remote, string? Target, string State)
{
    /// <summary>True if it goes to the standby site.</summary>
    public bool Site { get; init; }

    /// <summary>The number of buckets included.</summary>
    public int Buckets { get; init; }

    /// <summary>How many of them are paused.</summary>
    public int Paused { get; init; }

    /// <summary>How many of them are blocked by an error.</summary>
    public int Blocked { get; init; }

    /// <summary>
    /// How many of them have no enabled rule. The state and the recovery point then ignore their later changes.
    /// </summary>
    public int Disabled { get; init; }

    /// <summary>
    /// Replicated versions that were deleted, replaced or retagged, and are held until a rule matches them again.
    /// </summary>
    public long Held { get; init; }

    /// <summary>How many of them were deleted at the source, and still replicate their last deletions.</summary>
    public int Deleted { get; init; }

    /// <summary>
    /// The recovery point: everything acknowledged before this time is at the target, or was replaced by something newer. Null
    /// while existing versions are still being scanned or migrated.
    /// </summary>
    public DateTimeOffset? CompleteUntil { get; init; }

    /// <summary>The age of the oldest change that is known to be pending or failed; 0 if there is none.</summary>
    public double LagSeconds { get; init; }

    /// <summary>The backlog: versions that are not replicated yet, including the failed ones.</summary>
    public long Waiting { get; init; }

    /// <summary>Their total size.</summary>
    public long WaitingBytes { get; init; }

    /// <summary>Versions whose last attempt failed. They are retried indefinitely.</summary>
    public long Failed { get; init; }

    /// <summary>A sample of them. All such lists in one response total at most 100.</summary>
    public IReadOnlyList<UnsentVersion> Failures { get; init; } = [];

    /// <summary>Why nothing can be sent now.</summary>
    public ReplicationFault? Error { get; init; }

    /// <summary>Since when nothing can be sent.</summary>
    public DateTimeOffset? ErrorSince { get; init; }

    /// <summary>Versions that were sent.</summary>
    public long Sent { get; init; }

    /// <summary>Their total size.</summary>
    public long SentBytes { get; init; }

    /// <summary>Deletions that the target has not applied, because of a lock or because it does not allow deletions.</summary>
    public long Kept { get; init; }

    /// <summary>Versions that were replicated without attributes that a third-party S3 target rejects.</summary>
    public long Degraded { get; init; }

    /// <summary>A sample of them. All such lists in one response total at most 100.</summary>
    public IReadOnlyList<DegradedVersion> DegradedVersions { get; init; } = [];

    /// <summary>The running comparison.</summary>
    public ReplicationComparison? Comparing { get; init; }

    /// <summary>The last finished comparison.</summary>
    public ReplicationComparison? Compared { get; init; }
}

/// <summary>Why replication fails.</summary>
/// <param name="Class">
/// <c>unreachable</c>, <c>denied</c>, <c>no bucket</c>, <c>bucket state</c>, <c>two-way</c>, <c>not allowed</c>, <c>quota</c>,
/// <c>locked</c>, <c>clock</c>, <c>key</c>, <c>unreadable</c>, <c>unsupported</c>, <c>conflict</c>, <c>role</c> or <c>other</c>.
/// </param>
/// <param name="Text">The details, often quoted from the remote.</param>
/// <param name="Advice">What to do.</param>
public sealed record ReplicationFault(string Class, string Text, string Advice);

/// <summary>A version or a deletion that is not replicated yet.</summary>
/// <param name="Deletion">True if the version was deleted at the source, and the deletion is pending.</param>
/// <param name="Since">The time of its oldest unreplicated change.</param>
/// <param name="Error">Why the last attempt failed; null if none has.</param>
public sealed record UnsentVersion(
    string Bucket, string Key, string VersionId, bool Deletion, DateTimeOffset Since, ReplicationFault? Error);

/// <summary>A version whose data, locks and encryption were replicated, but not all of its other attributes.</summary>
/// <param name="Dropped">
/// Up to 32 of <c>tag:NAME</c>, <c>metadata:NAME</c>, <c>header:NAME</c>, <c>checksum</c> and <c>part-sizes</c>. The last one is
/// <c>more</c> if there are more.
/// </param>
public sealed record DegradedVersion(string Bucket, string Key, string VersionId, IReadOnlyList<string> Dropped);

/// <summary>A comparison of both ends. In a total, the times are the oldest.</summary>
/// <param name="Ended">Null while it runs.</param>
/// <param name="Deep">True if it also compares the data.</param>
/// <param name="Buckets">The number of buckets included.</param>
/// <param name="Versions">How many it has compared.</param>
/// <param name="Mended">Versions that were missing or behind, and are sent again.</param>
/// <param name="Left">Versions that were changed at the target, or are corrupt. Resending does not repair them.</param>
/// <param name="Extra">Versions that only the target has. That is normal if deletions are not replicated.</param>
public sealed record ReplicationComparison(
    DateTimeOffset Started, DateTimeOffset? Ended, bool Deep, int Buckets, long Versions, long Mended, long Left, long Extra)
{
    /// <summary>True if it repairs changed replicas. Those count as sent again.</summary>
    public bool Repair { get; init; }

    /// <summary>The versions that it has not compared; null until it has counted some, and below feature level 4.</summary>
    public SkippedVersions? Skipped { get; init; }

    /// <summary>How many of its buckets have versions, of which it has compared none. It proves nothing about them.</summary>
    public int Unverified { get; init; }
}

/// <summary>The versions that a comparison has skipped, by reason.</summary>
/// <param name="NoRule">No enabled rule sends them, and the target has no replica.</param>
/// <param name="OlderThanRule">They are older than a rule without ExistingObjectReplication.</param>
/// <param name="Waiting">They were in the backlog.</param>
/// <param name="TargetClients">The target's own clients have written them.</param>
/// <param name="CustomerKey">They are encrypted with SSE-C.</param>
/// <param name="NotCurrent">They are noncurrent, and the target has no versioning.</param>
/// <param name="Unsupported">The target cannot hold them.</param>
public sealed record SkippedVersions(
    long NoRule, long OlderThanRule, long Waiting, long TargetClients, long CustomerKey, long NotCurrent, long Unsupported);

/// <summary>An inbound stream: a bucket that another cluster replicates to, or the total of several that use one key.</summary>
/// <param name="Bucket">Null in a total.</param>
/// <param name="Key">The name of the key that <c>remote/accept</c> has issued.</param>
/// <param name="Source">The bucket of the other cluster; null in a total.</param>
/// <param name="Site">True if the other site sends it.</param>
/// <param name="Buckets">The number of buckets included.</param>
/// <param name="CompleteUntil">
/// The recovery point: this cluster has everything that the source acknowledged before this time. Null until the source reports
/// it.
/// </param>
/// <param name="LagSeconds">The age of the recovery point.</param>
/// <param name="Heard">When the source last sent a request.</param>
public sealed record IncomingReplication(
    string? Bucket, string Key, string? Source, bool Site, int Buckets, DateTimeOffset? CompleteUntil, double? LagSeconds,
    DateTimeOffset? Heard);

/// <summary>The result of removing replication.</summary>
/// <param name="Removed">The status of each stream just before its removal.</param>
/// <param name="Unsent">Up to 1,000 of the unreplicated versions.</param>
public sealed record ReplicationRemoved(IReadOnlyList<OutgoingReplication> Removed, IReadOnlyList<UnsentVersion> Unsent);

/// <summary>A page of findings.</summary>
/// <param name="Counted">How many the comparisons have counted in all. A cluster keeps only the first ones of each.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record FindingList(IReadOnlyList<ReplicationFinding> Findings, long Counted, string? Next)
{
    /// <summary>The total of the comparisons that the findings come from; null if there has been none.</summary>
    public ReplicationComparison? Comparison { get; init; }
}

/// <summary>A difference between a bucket and its target.</summary>
/// <param name="Kind">
/// <c>missing</c> and <c>behind</c> are sent again. <c>changed</c>, <c>extra</c> and <c>damaged</c> stay as they are.
/// </param>
public sealed record ReplicationFinding(
    string Kind, string Bucket, string Remote, string Target, string Key, string VersionId, string Text);
