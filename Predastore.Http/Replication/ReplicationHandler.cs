using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Http.Replication;

/// <summary>Handles an authenticated request from another Predastore.</summary>
/// <param name="key">The replication key that has signed it.</param>
/// <param name="request">The request.</param>
/// <param name="body">Has <see cref="ReplicationRequest.BodyBytes"/> bytes. The signature does not cover them.</param>
/// <param name="cancel">Cancels the request.</param>
/// <exception cref="ReplicationException">It is returned to the sender as the error of the response.</exception>
internal delegate Task<ReplicationResponse> ReplicationHandler(
    ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel);
