using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Answers the requests of links. The state machine decides what a key may do, so a revoked key fails from the next command on.
/// Thread-safe.
/// </summary>
public sealed class ReplicationReceiver(IReplicationStore store, IReplicationKeyring keys, TimeProvider? time = null)
{
    /// <summary>Carries out any call but that of a site. A refusal is in the answer.</summary>
    /// <param name="key">That has signed the request.</param>
    /// <param name="request">It is changed.</param>
    /// <param name="body">What follows the request.</param>
    /// <param name="cancel">Ends the work.</param>
    public async Task<ReplicationResponse> AnswerAsync(ReplicationKeyRow key, ReplicationRequest request, Stream body, CancellationToken cancel)
    {
        try
        {
            if (request.History is { } call)
                return new() { History = await new HistoryTarget(store, key, cancel).AnswerAsync(call).ConfigureAwait(false) };
            ReplicationHeader head = request.Test ?? request.Offer?.Head ?? request.Bytes?.Head ?? request.Compare?.Head
                ?? request.Repair?.Head ?? throw Malformed("it has no call that this version knows");
            head.KeyId = key.Id;
            if (request.Offer?.Items.Count > ReplicationLimits.ItemsMax
                || request.Compare?.Items.Count + request.Compare?.Pieces.Count > ReplicationLimits.ItemsMax)
                throw Malformed("it has too many versions");
            QueryResult target = await store.QueryAsync(new Query { ListLinked = new ListLinked { Head = head } }, cancel)
                .ConfigureAwait(false);
            if (target.Links.Error is not null || request.Test is not null)
                return new ReplicationResponse { Error = target.Links.Error, Peer = target.Links.Peer };
            BucketRow bucket = target.Bucket ?? throw Malformed("it names no bucket");
            var guard = new UpgradeGuard(store, head, bucket, target.Links.Peer.Origin, time ?? TimeProvider.System, cancel);
            foreach (OfferedVersion? item in request.Offer?.Items.ToArray() ?? (OfferedVersion?[])[request.Bytes?.Item])
                await guard.EditAsync(item).ConfigureAwait(false);
            var intake = new ReplicationIntake(store, keys, key, head, bucket, cancel);
            ReplicationResponse answer = await (request.CallCase switch
            {
                ReplicationRequest.CallOneofCase.Offer => intake.TakeAsync(request.Offer!),
                ReplicationRequest.CallOneofCase.Bytes => intake.TakeAsync(request.Bytes!, body, request.BodyBytes),
                ReplicationRequest.CallOneofCase.Repair => ReplicaRepair.TakeAsync(store, key, bucket, request, body, cancel),
                _ => new RangeComparer(store, key, bucket, request.Compare!, cancel).RunAsync(),
            }).ConfigureAwait(false);
            answer.Peer = target.Links.Peer;
            return answer;
        }
        catch (ReplicationException fault)
        {
            return new ReplicationResponse { Error = fault.Error };
        }
        catch (StoreException fault)
        {
            string why = fault.Failure == StoreFailure.Full ? "is full" : "cannot serve now";
            ReplicationError error = ReplicationError.Of(ReplicationFaultKind.Unreachable, $"The target {why}. 's3d status' there says why.");
            return new ReplicationResponse { Error = error };
        }
    }

    internal static ReplicationException Malformed(string why)
        => new(ReplicationFaultKind.Unsupported, $"The target cannot use the request: {why}. Upgrade both ends to the same version.");
}
