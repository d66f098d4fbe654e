using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the target: handles replication requests. The state machine decides what a replication key may do, so revoking a key takes
/// effect from the next command on. Thread-safe.
/// </summary>
public sealed class ReplicationReceiver(IReplicationStore store, IReplicationKeyring keys, TimeProvider? time = null)
{
    /// <summary>Handles any request but a site call. A refusal is returned in the response.</summary>
    /// <param name="key">The replication key that has signed the request.</param>
    /// <param name="request">It is modified in place.</param>
    /// <param name="body">What follows the request.</param>
    /// <param name="cancel">Cancels the request.</param>
    public async Task<ReplicationResponse> HandleAsync(
        ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel)
    {
        try
        {
            if (request.History is { } call)
                return await new HistoryTarget(store, key, cancel).HandleAsync(call).ConfigureAwait(false);
            ReplicationHeader head = request.Test ?? request.Offer?.Head ?? request.Bytes?.Head ?? request.Compare?.Head
                ?? request.Repair?.Head ?? request.Fetch?.Head ?? throw Malformed("it has no call that this version knows");
            head.KeyId = key.Id;
            if (request.Offer?.Items.Count > ReplicationLimits.ItemsMax
                || request.Compare?.Items.Count + request.Compare?.Pieces.Count > ReplicationLimits.ItemsMax)
                throw Malformed("it has too many versions");
            if (request.Token is not null && (request.Offer is null || store.FeatureLevel < Feature.CarriedTokens))
                throw Malformed("it cannot carry a history token");
            QueryResult target = await store.QueryAsync(new Query { ListLinked = new ListLinked { Head = head } }, cancel)
                .ConfigureAwait(false);
            if (target.Links.Error is not null || request.Test is not null)
                return new ReplicationResponse { Error = target.Links.Error, Peer = target.Links.Peer };
            BucketRow bucket = target.Bucket ?? throw Malformed("it names no bucket");
            var guard = new UpgradeGuard(store, head, bucket, target.Links.Peer.Origin, time ?? TimeProvider.System, cancel);
            foreach (OfferedVersion? item in request.Offer?.Items.ToArray() ?? (OfferedVersion?[])[request.Bytes?.Item])
                await guard.EditAsync(item).ConfigureAwait(false);
            var intake = new ReplicationIntake(store, keys, key, head, bucket, cancel);
            ReplicationResponse response = await (request.CallCase switch
            {
                ReplicationRequest.CallOneofCase.Offer => intake.ReceiveAsync(request.Offer!, request.Token),
                ReplicationRequest.CallOneofCase.Bytes => intake.ReceiveAsync(request.Bytes!, body, request.BodyBytes),
                ReplicationRequest.CallOneofCase.Repair => TargetRepair.ReceiveAsync(store, key, bucket, request, body, cancel),
                ReplicationRequest.CallOneofCase.Fetch => ReplicaFetch.ServeAsync(store, key, bucket, request.Fetch!, cancel),
                _ => new RangeComparer(store, key, bucket, request.Compare!, cancel).RunAsync(),
            }).ConfigureAwait(false);
            response.Peer = target.Links.Peer;
            return response;
        }
        catch (ReplicationException failure)
        {
            return new ReplicationResponse { Error = failure.Error };
        }
        catch (StoreException failure)
        {
            string reason = failure.Failure == StoreFailure.Full ? "is full" : "is unavailable";
            ReplicationError error = ReplicationError.Of(
                ReplicationFaultKind.Unreachable, $"The target {reason}. Run 's3d status' at the target for the cause.");
            return new ReplicationResponse { Error = error };
        }
    }

    internal static ReplicationException Malformed(string reason)
        => new(
            ReplicationFaultKind.Unsupported,
            $"The target cannot process the request: {reason}. Upgrade both ends to the same version.");
}
