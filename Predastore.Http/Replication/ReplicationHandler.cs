using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Http.Replication;

/// <summary>Answers a request of another Predastore, whose signature was checked.</summary>
/// <param name="key">That has signed it.</param>
/// <param name="request">The request.</param>
/// <param name="body">Has <see cref="ReplicationRequest.BodyBytes"/> bytes. The signature does not cover them.</param>
/// <param name="cancel">Ends the work.</param>
/// <exception cref="ReplicationException">The sender gets it as the error of the answer.</exception>
internal delegate Task<ReplicationResponse> ReplicationHandler(ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel);
