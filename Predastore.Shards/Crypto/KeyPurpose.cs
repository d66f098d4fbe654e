namespace Predastore.Shards.Crypto;

/// <summary>
/// What a master key wraps. Each purpose has a key of its own, so a blob that was wrapped for one never unwraps for another.
/// A blob that a client presents needs a purpose for which no client can choose or learn the plaintext.
/// </summary>
public enum KeyPurpose
{
    /// <summary>The key of a bucket.</summary>
    BucketKey,

    /// <summary>
    /// A secret in a metadata row. Users choose many of them, and backups show their blobs. So unwrap only a blob that was read
    /// from its row, and never one from a request.
    /// </summary>
    StoredSecret,

    /// <summary>The random key of a session token. Nothing of this purpose is stored.</summary>
    SessionToken,
}
