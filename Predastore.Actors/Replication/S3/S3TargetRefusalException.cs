using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>What a store has refused of a write, if another way to write may help.</summary>
public enum Objection
{
    /// <summary>No other way helps.</summary>
    None,

    /// <summary>It does not know the storage class.</summary>
    StorageClass,

    /// <summary>The bytes do not match their MD5 or checksum.</summary>
    Digest,

    /// <summary>It does not understand some header, which may be the checksum.</summary>
    Header,

    /// <summary>The user metadata is too large.</summary>
    MetadataSize,

    /// <summary>It does not accept some tag.</summary>
    Tag,

    /// <summary>It takes no tags at all.</summary>
    Tagging,

    /// <summary>It cannot join the parts: their sizes differ, or it does not understand their checksums.</summary>
    Parts,
}

/// <summary>One version cannot be sent. The link goes on with the others.</summary>
/// <param name="fault">Why.</param>
/// <param name="message">For administrators: where, why, and what to do.</param>
/// <param name="inner">The cause.</param>
public sealed class S3TargetRefusalException(ReplicationFaultKind fault, string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>As rows hold it.</summary>
    public ReplicationError Error { get; } = ReplicationError.Of(fault, message);

    /// <summary>What the store has refused.</summary>
    public Objection Objection { get; init; }

    /// <summary>The version was deleted or replaced here while it was sent, so its row must be read again.</summary>
    internal bool IsStale { get; init; }
}
