namespace Predastore.Actors.Metadata;

/// <content>The documents of a bucket that matter outside the gateway too, and its replication rules.</content>
public sealed partial class BucketRow
{
    /// <summary>The name of the bucket policy among the documents.</summary>
    public const string PolicyDocument = "policy";

    /// <summary>The bucket drops leading slashes while it has this document. Its content says nothing.</summary>
    public const string SlashesDocument = "dropLeadingSlashes";

    /// <summary>True if requests for the key "/a" mean the key "a", as in MinIO.</summary>
    public bool DropsLeadingSlashes => Documents.ContainsKey(SlashesDocument);

    /// <summary>Its own compression setting, or else the default of the store.</summary>
    public bool Compresses(Counters store) => Compression == BucketCompression.CompressionDefault
        ? store.Compresses
        : Compression == BucketCompression.CompressionOn;

    /// <summary>The key that a request means. A key of only slashes stays, because an empty key would name the bucket.</summary>
    public string KeyOf(string requested)
        => DropsLeadingSlashes && requested.TrimStart('/') is { Length: > 0 } rest ? rest : requested;

    /// <summary>The rules of a stream; null unless it is an active stream of this bucket.</summary>
    internal BucketLink? LinkOf(ReplicationStreamRow stream) => Links.FirstOrDefault(link => link.Id == stream.Id);

    /// <summary>Why the bucket takes no version with this key from outside; null if it does.</summary>
    /// <remarks>No request could reach that version, and a request to delete it would delete another object.</remarks>
    internal string? RefusalOfKey(string key) => KeyOf(key) == key ? null
        : "The bucket drops the leading slashes of keys. Choose another bucket, or see 's3d admin move slashes'.";
}
