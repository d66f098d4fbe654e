namespace Predastore.Actors.Replication;

/// <summary>The way to another Predastore, with one link key. Thread-safe.</summary>
public interface IReplicationPeer
{
    /// <summary>Sends a request once. A refusal of the target is in the answer.</summary>
    /// <param name="request">At most <see cref="ReplicationLimits.RequestBytesMax"/> bytes.</param>
    /// <param name="body">Has <see cref="ReplicationRequest.BodyBytes"/> bytes. What it throws reaches the caller as it is.</param>
    /// <param name="cancel">Ends the request.</param>
    /// <exception cref="ReplicationException">There is no answer, or the target does not know the key.</exception>
    Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel);
}
