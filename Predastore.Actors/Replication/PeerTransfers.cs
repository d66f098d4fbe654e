using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Replication;

/// <summary>
/// Adds the data to a request that the leader has prepared for another Predastore, and sends it. The target tolerates repeated
/// and delayed requests, so the leader may send the same request itself at any time. Thread-safe.
/// </summary>
public sealed class PeerTransfers(IReplicationStore store, Func<RemoteRow, IReplicationPeer> open)
{
    /// <summary>The <see cref="TransferHandler"/>.</summary>
    public async Task<ByteString> RunAsync(
        ByteString bytes, Func<long, CancellationToken, Task> throttle, CancellationToken cancel)
    {
        PeerTransfer task = PeerTransfer.Parser.ParseFrom(bytes);
        try
        {
            IReplicationPeer peer = open(task.Remote);
            Task<ReplicationResponse> call = task.Request.Bytes is null
                ? OfferAsync(peer, task, cancel)
                : new StoredVersion(store, task.Bucket, task.Versions[0]).SendAsync(peer, task.Request, throttle, cancel);
            return (await call.ConfigureAwait(false)).ToByteString();
        }
        catch (Exception error) when (error is VersionGoneException or StoreException or ReplicationException)
        {
            bool isVersionAtFault = error is VersionGoneException or StoreException { Failure: StoreFailure.Damaged };
            throw new TransferException(error, blamesNode: !isVersionAtFault);
        }
    }

    /// <summary>Has a worker send a request with the data of some versions.</summary>
    /// <exception cref="TransferException">The worker has failed.</exception>
    internal static async Task<ReplicationResponse> CallAsync(
        Transfer transfer, ReplicationView view, ReplicationRequest request, Dictionary<int, VersionRow> versions,
        CancellationToken cancel)
    {
        var task = new PeerTransfer { Remote = view.Remote, Bucket = view.BucketForWorker(), Request = request };
        foreach ((int index, VersionRow row) in versions)
            task.Versions[index] = new VersionRow(row.Name()) { Inline = row.Inline };
        return ReplicationResponse.Parser.ParseFrom(
            await transfer.RunAsync(TransferKind.Peer, task, cancel).ConfigureAwait(false));
    }

    private async Task<ReplicationResponse> OfferAsync(IReplicationPeer peer, PeerTransfer task, CancellationToken cancel)
    {
        foreach (KeyValuePair<int, VersionRow>[] group in task.Versions.Chunk(PeerDelivery.ConcurrentReads))
        {
            await Task.WhenAll(group.Select(
                one => new StoredVersion(store, task.Bucket, one.Value).AddBodyAsync(task.Request.Offer.Items[one.Key], cancel)))
                .ConfigureAwait(false);
        }

        return await peer.CallAsync(task.Request, null, cancel).ConfigureAwait(false);
    }
}
