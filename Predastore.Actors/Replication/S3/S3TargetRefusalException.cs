using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Why a target has rejected a write, if writing it differently may help.</summary>
public enum Rejection
{
    /// <summary>Writing it differently does not help.</summary>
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

    /// <summary>It does not support tags.</summary>
    Tagging,

    /// <summary>It cannot complete the upload: the part sizes differ, or it does not support their checksums.</summary>
    Parts,

    /// <summary>Its current object is not the one that the precondition names.</summary>
    Condition,
}

/// <summary>One version cannot be replicated. The stream continues with the others.</summary>
/// <param name="fault">The class of the cause.</param>
/// <param name="message">For administrators: where, why, and what to do.</param>
/// <param name="inner">The cause.</param>
public sealed class S3TargetRefusalException(ReplicationFaultKind fault, string message, Exception? inner = null) : Exception(
    message, inner)
{
    /// <summary>The error as it is stored in the metadata.</summary>
    public ReplicationError Error { get; } = ReplicationError.Of(fault, message);

    /// <summary>What the target has rejected.</summary>
    public Rejection Rejection { get; init; }

    /// <summary>
    /// The version was deleted or replaced at the source while it was being sent, so its entry must be read again.
    /// </summary>
    internal bool IsStale { get; init; }
}
