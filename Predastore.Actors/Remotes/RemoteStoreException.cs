namespace Predastore.Actors.Remotes;

/// <summary>Why a read from a remote failed.</summary>
public enum RemoteStoreFault
{
    /// <summary>
    /// The remote is offline or too slow, rejects the access key, lacks the bucket, or returns an invalid listing. Other requests
    /// fail too.
    /// </summary>
    Unusable,

    /// <summary>The version no longer exists, or now has a different ETag.</summary>
    Gone,

    /// <summary>Only this version cannot be read: access is denied, or it is archived or corrupted.</summary>
    Unreadable,

    /// <summary>The version can be read only with its SSE-C key.</summary>
    NeedsKey,
}

/// <summary>A failed request to a remote. The message is for administrators: it says where, why, and what to do.</summary>
public sealed class RemoteStoreException(RemoteStoreFault fault, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>The kind of failure.</summary>
    public RemoteStoreFault Fault { get; } = fault;
}
