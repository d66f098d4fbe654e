namespace Predastore.Actors.Metadata;

/// <content>What a replication key looks like, and what it is for.</content>
public sealed partial class ReplicationKeyRow
{
    /// <summary>Each id begins with this, and has <see cref="IdChars"/> characters.</summary>
    public const string IdPrefix = "LINK-";

    /// <summary>Length of an id.</summary>
    public const int IdChars = 25;

    /// <summary>True for the id of a replication key.</summary>
    public static bool IsId(string id) => id.Length == IdChars && id.StartsWith(IdPrefix, StringComparison.Ordinal);

    /// <summary>True if the key may delete versions permanently, and replace null versions.</summary>
    internal bool MayDelete => Deletes || Site;

    /// <summary>True if the key may write replicas into a bucket.</summary>
    public bool IsFor(string bucket) => Site || Buckets.Any(pattern => BucketPattern.Fits(pattern, bucket));
}
