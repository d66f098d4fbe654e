namespace Predastore.Actors.Replication;

/// <summary>The connection to another Predastore, authenticated with one replication key. Thread-safe.</summary>
public interface IReplicationPeer
{
    /// <summary>Sends a request, without retries. A refusal by the target is returned in the response.</summary>
    /// <param name="request">At most <see cref="ReplicationLimits.RequestBytesMax"/> bytes.</param>
    /// <param name="body">
    /// Has <see cref="ReplicationRequest.BodyBytes"/> bytes. Its exceptions reach the caller unchanged.
    /// </param>
    /// <param name="cancel">Cancels the request.</param>
    /// <exception cref="ReplicationException">There is no response, or the target does not know the key.</exception>
    Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel);
}
