using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication;

/// <summary>Replication cannot proceed now.</summary>
/// <param name="fault">The class of the cause.</param>
/// <param name="message">For an administrator: where, why, and what to do.</param>
/// <param name="inner">The cause.</param>
public sealed class ReplicationException(ReplicationFaultKind fault, string message, Exception? inner = null) : Exception(
    message, inner)
{
    public ReplicationException(ReplicationError error)
        : this(error.Fault, error.Text)
    {
    }

    /// <summary>The error as it is stored in the metadata.</summary>
    public ReplicationError Error { get; } = ReplicationError.Of(fault, message);
}
