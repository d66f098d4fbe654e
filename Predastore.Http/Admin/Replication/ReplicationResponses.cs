namespace Predastore.Http.Admin.Replication;

/// <summary>How far replication is.</summary>
/// <param name="Outgoing">What this cluster sends.</param>
/// <param name="Incoming">What other clusters send here.</param>
/// <param name="Warnings">What an administrator should look at.</param>
public sealed record ReplicationReport(
    IReadOnlyList<OutgoingReplication> Outgoing, IReadOnlyList<IncomingReplication> Incoming, IReadOnlyList<string> Warnings)
{
    /// <summary>Null if the cluster has no second site.</summary>
    public ReplicationSite? Site { get; init; }
}

/// <summary>The place of this cluster in a pair of sites.</summary>
/// <param name="Role"><c>primary</c>, <c>draining</c>, <c>handing-over</c>, <c>standby</c> or <c>former</c>.</param>
/// <param name="Era">It grows with each change of the primary.</param>
/// <param name="Remote">The other site.</param>
/// <param name="CompleteUntil">
/// Everything that the primary acknowledged before this time is at the standby, settings too; null if that is not known.
/// </param>
public sealed record ReplicationSite(string Role, ulong Era, string Remote, DateTimeOffset? CompleteUntil);

/// <summary>A bucket and one destination, or the sum of several buckets that go to one remote.</summary>
/// <param name="Bucket">Null in a sum.</param>
/// <param name="Target">The bucket of the remote; null in a sum.</param>
/// <param name="State">
/// The first that fits: <c>paused</c>, <c>blocked</c>, <c>failing</c>, <c>listing</c>, <c>sending</c> or <c>current</c>.
/// </param>
public sealed record OutgoingReplication(string? Bucket, string Remote, string? Target, string State)
{
    /// <summary>True if it goes to the standby site.</summary>
    public bool Site { get; init; }

    /// <summary>How many buckets it stands for.</summary>
    public int Buckets { get; init; }

    /// <summary>How many of them are paused.</summary>
    public int Paused { get; init; }

    /// <summary>How many of them can send nothing now.</summary>
    public int Blocked { get; init; }

    /// <summary>How many of them have no enabled rule. The state and the time then say nothing of their later changes.</summary>
    public int Disabled { get; init; }

    /// <summary>Replicated versions that were deleted, replaced or retagged, and wait until a rule fits them again.</summary>
    public long Held { get; init; }

    /// <summary>How many of them are deleted here, and still send their last deletions.</summary>
    public int Deleted { get; init; }

    /// <summary>
    /// Everything acknowledged before this time is there, or something newer has replaced it. Null while existing versions are
    /// still being listed or moved in.
    /// </summary>
    public DateTimeOffset? CompleteUntil { get; init; }

    /// <summary>The age of the oldest change that is known to wait or to have failed; 0 if there is none.</summary>
    public double LagSeconds { get; init; }

    /// <summary>Versions that have not arrived, with the failed ones.</summary>
    public long Waiting { get; init; }

    /// <summary>The size of those.</summary>
    public long WaitingBytes { get; init; }

    /// <summary>Versions whose last try failed. They are tried for ever.</summary>
    public long Failed { get; init; }

    /// <summary>Some of those. All lists of one answer have at most 100 together.</summary>
    public IReadOnlyList<UnsentVersion> Failures { get; init; } = [];

    /// <summary>Why nothing can be sent now.</summary>
    public ReplicationFault? Error { get; init; }

    /// <summary>Since when nothing can be sent.</summary>
    public DateTimeOffset? ErrorSince { get; init; }

    /// <summary>Versions that were sent.</summary>
    public long Sent { get; init; }

    /// <summary>The size of those.</summary>
    public long SentBytes { get; init; }

    /// <summary>Deletions that the destination has not carried out, because it has a lock or takes no deletions.</summary>
    public long Kept { get; init; }

    /// <summary>Versions that have arrived without attributes which a third-party target rejects.</summary>
    public long Degraded { get; init; }

    /// <summary>Some of those. All lists of one answer have at most 100 together.</summary>
    public IReadOnlyList<DegradedVersion> DegradedVersions { get; init; } = [];

    /// <summary>The comparison that runs.</summary>
    public ReplicationComparison? Comparing { get; init; }

    /// <summary>The last comparison that has ended.</summary>
    public ReplicationComparison? Compared { get; init; }
}

/// <summary>Why something does not arrive.</summary>
/// <param name="Class">
/// <c>unreachable</c>, <c>denied</c>, <c>no bucket</c>, <c>bucket state</c>, <c>two-way</c>, <c>not allowed</c>, <c>quota</c>,
/// <c>locked</c>, <c>clock</c>, <c>key</c>, <c>unreadable</c>, <c>unsupported</c>, <c>conflict</c>, <c>role</c> or <c>other</c>.
/// </param>
/// <param name="Text">The details, often in the words of the remote.</param>
/// <param name="Advice">What to do.</param>
public sealed record ReplicationFault(string Class, string Text, string Advice);

/// <summary>A version or a deletion that has not arrived.</summary>
/// <param name="Deletion">True if the version is gone here, and its deletion is to be sent.</param>
/// <param name="Since">When it was first changed without being sent.</param>
/// <param name="Error">Why the last try failed; null if none has.</param>
public sealed record UnsentVersion(
    string Bucket, string Key, string VersionId, bool Deletion, DateTimeOffset Since, ReplicationFault? Error);

/// <summary>A version whose bytes, locks and encryption have arrived, but not all of its other attributes.</summary>
/// <param name="Dropped">
/// Up to 32 of <c>tag:NAME</c>, <c>metadata:NAME</c>, <c>header:NAME</c>, <c>checksum</c> and <c>part-sizes</c>. The last one is
/// <c>more</c> if there are more.
/// </param>
public sealed record DegradedVersion(string Bucket, string Key, string VersionId, IReadOnlyList<string> Dropped);

/// <summary>A comparison of both ends. In a sum the times are the oldest.</summary>
/// <param name="Ended">Null while it runs.</param>
/// <param name="Deep">True if it reads the bytes too.</param>
/// <param name="Buckets">How many buckets it stands for.</param>
/// <param name="Versions">How many it has compared.</param>
/// <param name="Mended">Versions that were missing or behind, and are sent again.</param>
/// <param name="Left">Versions that were changed there, or are damaged. Sending does not mend that.</param>
/// <param name="Extra">Versions that only the destination has. That is usual where deletions stay here.</param>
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
/// <param name="NoRule">No enabled rule sends them, and the destination has no replica.</param>
/// <param name="OlderThanRule">They are older than a rule without ExistingObjectReplication.</param>
/// <param name="Waiting">They were still to be sent.</param>
/// <param name="TargetClients">The destination's own clients have written them.</param>
/// <param name="CustomerKey">They are encrypted with SSE-C.</param>
/// <param name="NotCurrent">They are noncurrent, and the destination has no versioning.</param>
/// <param name="Unsupported">The destination cannot hold them.</param>
public sealed record SkippedVersions(
    long NoRule, long OlderThanRule, long Waiting, long TargetClients, long CustomerKey, long NotCurrent, long Unsupported);

/// <summary>A bucket that another cluster sends to, or the sum of several that one key sends to.</summary>
/// <param name="Bucket">Null in a sum.</param>
/// <param name="Key">The name of the key that <c>remote/accept</c> has issued.</param>
/// <param name="Source">The bucket of the other cluster; null in a sum.</param>
/// <param name="Site">True if the other site sends it.</param>
/// <param name="Buckets">How many buckets it stands for.</param>
/// <param name="CompleteUntil">All that the source acknowledged before this time is here; null until it says so.</param>
/// <param name="LagSeconds">The age of that time.</param>
/// <param name="Heard">When the source was last heard.</param>
public sealed record IncomingReplication(
    string? Bucket, string Key, string? Source, bool Site, int Buckets, DateTimeOffset? CompleteUntil, double? LagSeconds,
    DateTimeOffset? Heard);

/// <summary>What a removal has ended.</summary>
/// <param name="Removed">Each as it stood just before.</param>
/// <param name="Unsent">Up to 1,000 of the versions that have not arrived.</param>
public sealed record ReplicationRemoved(IReadOnlyList<OutgoingReplication> Removed, IReadOnlyList<UnsentVersion> Unsent);

/// <summary>A page of findings.</summary>
/// <param name="Counted">How many the comparisons have counted in all. A cluster keeps only the first ones of each.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record FindingList(IReadOnlyList<ReplicationFinding> Findings, long Counted, string? Next)
{
    /// <summary>The sum of the comparisons that the findings come from; null if there has been none.</summary>
    public ReplicationComparison? Comparison { get; init; }
}

/// <summary>A difference between a bucket and its destination.</summary>
/// <param name="Kind">
/// <c>missing</c> and <c>behind</c> are sent again. <c>changed</c>, <c>extra</c> and <c>damaged</c> stay as they are.
/// </param>
public sealed record ReplicationFinding(
    string Kind, string Bucket, string Remote, string Target, string Key, string VersionId, string Text);
