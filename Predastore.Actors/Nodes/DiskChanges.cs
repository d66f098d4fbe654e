using Google.Protobuf;
using Predastore.Actors.Nodes.Wire;

namespace Predastore.Actors.Nodes;

/// <summary>Gives running nodes other disks. Thread-safe.</summary>
public sealed class DiskChanges
{
    private const int RequestBytesMax = 1 << 10;

    private readonly NodeDisks _disks;
    private readonly NodePeers _peers;

    internal DiskChanges(NodeDisks disks, NodePeers peers)
    {
        (_disks, _peers) = (disks, peers);
        peers.Serve(QuestionKinds.Renew, RenewRequest.Parser, RequestBytesMax, (_, request) => disks.Renew(request));
    }

    /// <summary>Opens the disks of this node that it did not have yet.</summary>
    /// <returns>False if the node has to start again for these paths: one has changed or gone, or they are its first.</returns>
    public bool Take(IReadOnlyCollection<DiskPath> paths) => _disks.Add(paths);

    /// <summary>Lets a node take the empty folder of a disk that is out of service as a new disk, and waits for that.</summary>
    /// <returns>Null if the disk serves; else why it does not, and what to do.</returns>
    public async Task<string?> RenewAsync(uint node, uint storageId, CancellationToken cancel)
    {
        RenewReply? reply = await AskAsync(begins: false).ConfigureAwait(false);
        if (reply is { Serves: true })
            return "it is in service. Use 's3d admin disk replace' for a disk that still works";
        long began = TimeProvider.System.GetTimestamp();
        reply = reply is null ? null : await AskAsync(begins: true).ConfigureAwait(false);
        while (reply is { Serves: false, Renewing: true } && TimeProvider.System.GetElapsedTime(began) < DiskTries.RenewalMax)
        {
            await Task.Delay(Registrar.Pause, cancel).ConfigureAwait(false);
            reply = await AskAsync(begins: false).ConfigureAwait(false);
        }

        return reply switch
        {
            null => $"node {node} does not respond. Start it with --new-disk {storageId}",
            { Serves: true } => null,
            { Renewing: true } => $"node {node} is still opening it, or the disk hangs. Check 's3d status'",
            _ => reply.Failure,
        };

        Task<RenewReply?> AskAsync(bool begins)
        {
            var request = new RenewRequest { StorageId = storageId, Begins = begins };
            return node == _peers.Self
                ? Task.FromResult<RenewReply?>(_disks.Renew(request))
                : _peers.AskAsync(node, QuestionKinds.Renew, request.ToByteArray(), RenewReply.Parser, cancel);
        }
    }
}
