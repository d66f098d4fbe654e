using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Remotes;

/// <summary>
/// What another Predastore cluster may replicate to this one. A name that already has a replication key keeps it.
/// </summary>
/// <param name="Name">A name of your choice for the other cluster.</param>
public sealed record Acceptance(string? Name = null)
{
    /// <summary>Patterns of the buckets that it may write to; <c>*</c> matches any text. Replaces the previous list.</summary>
    public IReadOnlyList<string>? Buckets { get; init; }

    /// <summary>Only with buckets: true if it may permanently delete versions and overwrite unversioned objects.</summary>
    public bool Deletes { get; init; }

    /// <summary>Only with buckets: true if it may read its replicas back, to restore objects that it has lost.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Restores { get; init; }

    /// <summary>
    /// Instead of buckets: true for the other site of a pair, which replicates all buckets, deletions and settings.
    /// </summary>
    public bool Site { get; init; }

    /// <summary>Accept versions with timestamps up to this time, however far in the future a wrong clock has put them.</summary>
    public DateTimeOffset? AheadUntil { get; init; }
}

/// <summary>A replication key that was issued or changed.</summary>
/// <param name="Secret">Set only for a new key. It cannot be shown again.</param>
public sealed record Accepted(AcceptedKey Key, string? Secret)
{
    /// <summary>Omits the secret, so that it cannot reach a log.</summary>
    public override string ToString() => $"key {Key.KeyId}";
}

/// <summary>A replication key with which another Predastore cluster replicates to this one.</summary>
/// <param name="Buckets">The patterns of the buckets that it may write to.</param>
/// <param name="Deletes">True if it may permanently delete versions.</param>
/// <param name="Site">True if it belongs to the other site of a pair.</param>
/// <param name="AheadUntil">Versions with timestamps up to this time are accepted, however far in the future.</param>
/// <param name="Arriving">The inbound streams that use this key.</param>
public sealed record AcceptedKey(
    string Name, string KeyId, IReadOnlyList<string> Buckets, bool Deletes, bool Site, DateTimeOffset Created,
    DateTimeOffset? AheadUntil, IReadOnlyList<ArrivingBucket> Arriving)
{
    /// <summary>True if it may read its replicas back.</summary>
    public bool Restores { get; init; }
}

/// <summary>An inbound stream: a bucket of this cluster that another cluster replicates to.</summary>
/// <param name="Source">The source bucket in the other cluster.</param>
/// <param name="CompleteUntil">
/// The recovery point: all writes that the source acknowledged before this time have been replicated. Null if unknown.
/// </param>
/// <param name="Heard">When the source last reported its progress.</param>
public sealed record ArrivingBucket(string Bucket, string Source, DateTimeOffset? CompleteUntil, DateTimeOffset? Heard);
