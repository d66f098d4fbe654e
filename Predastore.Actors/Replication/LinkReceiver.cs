using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// Answers the requests of links. The state machine decides what a key may do, so a revoked key fails from the next command on.
/// Thread-safe.
/// </summary>
public sealed class LinkReceiver(ILinkStore store, ILinkKeys keys, TimeProvider? time = null)
{
    /// <summary>Carries out any call but that of a site. A refusal is in the answer.</summary>
    /// <param name="key">That has signed the request.</param>
    /// <param name="request">It is changed.</param>
    /// <param name="body">What follows the request.</param>
    /// <param name="cancel">Ends the work.</param>
    public async Task<LinkAnswer> AnswerAsync(LinkKeyRow key, LinkRequest request, Stream body, CancellationToken cancel)
    {
        try
        {
            if (request.History is { } call)
                return new() { History = await new HistoryTarget(store, key, cancel).AnswerAsync(call).ConfigureAwait(false) };
            LinkHead head = request.Test ?? request.Offer?.Head ?? request.Bytes?.Head ?? request.Compare?.Head
                ?? request.Repair?.Head ?? throw Malformed("it has no call that this version knows");
            head.KeyId = key.Id;
            if (request.Offer?.Items.Count > LinkLimits.ItemsMax
                || request.Compare?.Items.Count + request.Compare?.Pieces.Count > LinkLimits.ItemsMax)
                throw Malformed("it has too many versions");
            QueryResult target = await store.QueryAsync(new Query { ListLinked = new ListLinked { Head = head } }, cancel)
                .ConfigureAwait(false);
            if (target.Links.Error is not null || request.Test is not null)
                return new LinkAnswer { Error = target.Links.Error, Peer = target.Links.Peer };
            BucketRow bucket = target.Bucket ?? throw Malformed("it names no bucket");
            var guard = new UpgradeGuard(store, head, bucket, target.Links.Peer.Origin, time ?? TimeProvider.System, cancel);
            foreach (OfferedVersion? item in request.Offer?.Items.ToArray() ?? (OfferedVersion?[])[request.Bytes?.Item])
                await guard.EditAsync(item).ConfigureAwait(false);
            var intake = new LinkIntake(store, keys, key, head, bucket, cancel);
            LinkAnswer answer = await (request.CallCase switch
            {
                LinkRequest.CallOneofCase.Offer => intake.TakeAsync(request.Offer!),
                LinkRequest.CallOneofCase.Bytes => intake.TakeAsync(request.Bytes!, body, request.BodyBytes),
                LinkRequest.CallOneofCase.Repair => ReplicaRepair.TakeAsync(store, key, bucket, request, body, cancel),
                _ => new RangeComparer(store, key, bucket, request.Compare!, cancel).RunAsync(),
            }).ConfigureAwait(false);
            answer.Peer = target.Links.Peer;
            return answer;
        }
        catch (LinkException fault)
        {
            return new LinkAnswer { Error = fault.Error };
        }
        catch (StoreException fault)
        {
            string why = fault.Failure == StoreFailure.Full ? "is full" : "cannot serve now";
            LinkError error = LinkError.Of(LinkFault.Unreachable, $"The target {why}. 's3d status' there says why.");
            return new LinkAnswer { Error = error };
        }
    }

    internal static LinkException Malformed(string why)
        => new(LinkFault.Unsupported, $"The target cannot use the request: {why}. Upgrade both ends to the same version.");
}
