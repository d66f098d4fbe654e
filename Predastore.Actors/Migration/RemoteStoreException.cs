namespace Predastore.Actors.Migration;

/// <summary>Why the old store did not give what was asked for.</summary>
public enum RemoteStoreFault
{
    /// <summary>
    /// It is away, too slow, refuses the key, lacks the bucket, or sends no sound listing. Other calls fail too.
    /// </summary>
    Unusable,

    /// <summary>The version is not there, or has another ETag by now.</summary>
    Gone,

    /// <summary>This version cannot be read: it is denied, archived or damaged.</summary>
    Unreadable,

    /// <summary>Only the key of a client opens this version (SSE-C).</summary>
    NeedsKey,
}

/// <summary>A fault of the old store. Its message is for administrators: where, why, and what to do.</summary>
public sealed class RemoteStoreException(RemoteStoreFault fault, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>Why.</summary>
    public RemoteStoreFault Fault { get; } = fault;
}
