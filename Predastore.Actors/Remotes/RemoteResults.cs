using Predastore.Actors.Metadata;

namespace Predastore.Actors.Remotes;

/// <summary>A page of a listing.</summary>
/// <param name="Versions">Sorted by key, and within a key newest first.</param>
/// <param name="Next">An opaque cursor with the store's own markers; null on the last page.</param>
public sealed record RemotePage(IReadOnlyList<ListedVersion> Versions, object? Next)
{
    /// <summary>True if the store returned the keys unsorted. Its key markers may then skip keys.</summary>
    public bool WasUnsorted { get; init; }
}

/// <summary>Identifies a version in a remote.</summary>
/// <param name="Bucket">Its bucket.</param>
/// <param name="Listed">Its key, version ID, size and ETag.</param>
/// <param name="HasLocks">
/// True if the bucket has Object Lock. A missing permission to read locks must then not look like an unlocked version.
/// </param>
public sealed record RemoteVersion(string Bucket, ListedVersion Listed, bool HasLocks)
{
    /// <summary>The SSE-C key, if a client has supplied it.</summary>
    public ClientKey? Key { get; init; }
}

/// <summary>A version as read from a remote.</summary>
/// <param name="Headers">Size, attributes, tags, retention, legal hold, checksum and KMS key.</param>
public sealed record RemoteObject(VersionRow Headers)
{
    /// <summary>The data, if it was requested. The caller disposes it.</summary>
    public Stream? Body { get; init; }

    /// <summary>True if the store encrypted it in such a way that its ETag is not an MD5.</summary>
    public bool HasOpaqueEtag { get; init; }

    /// <summary>True if its decryption, which this cluster carries out, fails for any wrong byte.</summary>
    public bool IsAuthenticated { get; init; }

    /// <summary>
    /// True if this cluster decodes the source's format itself. A bug in that would give the same wrong bytes twice.
    /// </summary>
    public bool IsDecodedHere { get; init; }

    /// <summary>Sentences for the migration report about what could not be kept; empty if everything was.</summary>
    public string Loss { get; init; } = "";
}
