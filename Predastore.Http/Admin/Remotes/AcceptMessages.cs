using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Remotes;

/// <summary>What another Predastore may replicate to this one. A name that has a key already keeps it.</summary>
/// <param name="Name">What you call the other cluster.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record Acceptance(string? Name = null)
{
    /// <summary>The buckets here that it may write to, in place of those before; <c>*</c> stands for any text.</summary>
    public IReadOnlyList<string>? Buckets { get; init; }

    /// <summary>With the buckets: true if it may delete versions for ever, and overwrite objects without versions.</summary>
    public bool Deletes { get; init; }

    /// <summary>Instead of the buckets: true for the other site, which replicates all buckets, deletions and settings.</summary>
    public bool Site { get; init; }

    /// <summary>Takes versions that a wrong clock has stamped up to this time, however far ahead that is.</summary>
    public DateTimeOffset? AheadUntil { get; init; }
}

/// <summary>A key that was issued or changed.</summary>
/// <param name="Secret">Only of a new key. It cannot be shown again.</param>
public sealed record Accepted(AcceptedKey Key, string? Secret)
{
    /// <summary>Without the secret, for whoever logs it.</summary>
    public override string ToString() => $"key {Key.KeyId}";
}

/// <summary>A key with which another Predastore replicates to this one.</summary>
/// <param name="Buckets">The patterns of the buckets that it may write to.</param>
/// <param name="Deletes">True if it may delete versions for ever.</param>
/// <param name="Site">True if it is that of the other site.</param>
/// <param name="AheadUntil">Versions with stamps up to this time are taken, however far ahead that is.</param>
/// <param name="Arriving">The buckets that replicate with it.</param>
public sealed record AcceptedKey(
    string Name, string KeyId, IReadOnlyList<string> Buckets, bool Deletes, bool Site, DateTimeOffset Created,
    DateTimeOffset? AheadUntil, IReadOnlyList<ArrivingBucket> Arriving);

/// <summary>A bucket here to which another cluster replicates.</summary>
/// <param name="Source">The bucket there.</param>
/// <param name="CompleteUntil">All that the source acknowledged before this time is here. Null if that is not known.</param>
/// <param name="Heard">When the source last said how far it is.</param>
public sealed record ArrivingBucket(string Bucket, string Source, DateTimeOffset? CompleteUntil, DateTimeOffset? Heard);
