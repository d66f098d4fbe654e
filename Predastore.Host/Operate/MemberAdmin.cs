using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Admin.Replicas;
using Predastore.Http.Admin.Storages;
using Predastore.Http.Migration.Volume;
using StorageEntry = Predastore.Http.Admin.Storages.StorageEntry;

namespace Predastore.Host.Operate;

/// <summary>Whole nodes for the operator: their metadata replica and their disks in one go, one step at a time.</summary>
internal sealed class MemberAdmin(CurrentFile current, ClusterNode node)
{
    // A node that has just started may miss a question, and the others need this long to read their cluster file.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ReplicaAdmin _replicas = new(current, node);
    private readonly RingAdmin _ring = new(current, node);

    public IEnumerable<AdminAction> Actions() =>
    [
        NodeActions.Add.By(AddAsync),
        NodeActions.Remove.By(RemoveAsync),
    ];

    /// <summary>One step of adding this node. A disk that the operator is draining stays out.</summary>
    public Task<NodeChange> AddSelfAsync(CancellationToken cancel)
        => AddOnceAsync(new NodeTarget(node.Node), disk => disk.State is DiskStates.Draining or DiskStates.Removed, cancel);

    private async Task<NodeChange> AddAsync(NodeTarget target, CancellationToken cancel)
    {
        if (await VolumeImport.IsUnfinishedAsync(node.Store, cancel))
        {
            throw new AdminException(AdminFault.Invalid, "This store is still importing a MinIO volume, which a cluster cannot "
                + "do. First run it with 's3d server --import-minio' until the import has ended.");
        }

        long started = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                return await AddOnceAsync(target, _ => false, cancel);
            }
            catch (Exception early) when (
                early is StorageChangeException or AdminException { Fault: AdminFault.Refused or AdminFault.NotFound }
                && current.Now.Nodes.Contains(target.Node) && TimeProvider.System.GetElapsedTime(started) < Patience)
            {
                await Task.Delay(Pause, cancel);
            }
        }
    }

    private async Task<NodeChange> RemoveAsync(NodeTarget target, CancellationToken cancel)
    {
        StorageList ring = await _ring.ListAsync(cancel);
        StorageEntry[] disks = [.. ring.Storages.Where(storage => storage.Node == target.Node
            && storage.State is not (DiskStates.Removed or DiskStates.Unregistered))];
        uint[] inRing = [.. disks.Where(storage => storage.InRing).Select(storage => storage.Id)];
        int left = ring.Storages.Count(storage => storage.InRing) - inRing.Length;
        if (inRing.Length > 0 && left < ring.Shards)
        {
            throw new AdminException(AdminFault.Refused,
                $"An object has {ring.Shards} shards, and without node {target.Node} only {left} disks would remain: "
                + "add a node first, or replace this one. Nothing was changed.");
        }

        // This may be refused, so it comes before the disks are drained.
        if ((await _replicas.ListAsync(cancel)).Replicas.Any(replica => replica.Node == target.Node
            && replica.Member != ReplicaMembers.None))
            await _replicas.RemoveAsync(new ReplicaTarget(target.Node, AcceptFewer: target.AcceptFewer), cancel);
        if (inRing.Length > 0)
            await _ring.DrainAsync(new StorageIds { Ids = inRing }, cancel);
        long shards = disks.Sum(disk => disk.DataRows);
        if (shards > 0)
        {
            return new NodeChange(false, $"Node {target.Node} is not empty yet: {shards} shards are still being moved to other "
                + "disks, as 's3d status' shows. Leave the node running, and run the same command again to continue.");
        }

        try
        {
            await _ring.RemoveAsync(new StorageIds { Ids = [.. disks.Select(disk => disk.Id)] }, cancel);
        }
        catch (StorageChangeException early) when (early.Refused)
        {
            // Gates need some seconds to learn the new ring, and a disk with few shards is empty sooner.
            return new NodeChange(false, $"Node {target.Node} is still needed: {early.Message.TrimEnd('.')}. "
                + "Leave it running, and run the same command again to continue.");
        }

        if (current.Membership is { } membership)
        {
            await membership.ForgetAsync(target.Node, cancel);
            return new NodeChange(true, $"Node {target.Node} is no longer needed, and stops by itself. "
                + "Disable its service, and erase its directories, because they hold the keys of the cluster.");
        }

        return new NodeChange(true, $"Node {target.Node} is no longer needed: "
            + "stop it, remove it from the cluster file, and copy the file to all other nodes.");
    }

    private async Task<NodeChange> AddOnceAsync(NodeTarget target, Func<StorageEntry, bool> staysOut, CancellationToken cancel)
    {
        ClusterFile file = current.Now;
        await RequireKnownAsync(file, target.Node, cancel);
        if (file.DbOf(target.Node) is not null && !await VotesAsync(target.Node, cancel))
        {
            ReplicaChange change = await _replicas.ReplaceAsync(new ReplicaTarget(target.Node), cancel);
            if (!change.Done)
                return new NodeChange(false,
                    $"Node {target.Node} is not finished yet: {change.Message}. Run the same command again to continue.");
        }

        uint[] disks = [.. file.StoragesOf(target.Node).Select(storage => storage.Id).Order()];
        StorageEntry[] listed = [.. (await _ring.ListAsync(cancel)).Storages.Where(storage => disks.Contains(storage.Id) && !staysOut(storage))];
        if (listed.FirstOrDefault(storage => storage.State == DiskStates.Unregistered) is { } closed)
            return new NodeChange(false, $"Node {target.Node} is not finished yet: it is still opening disk {closed.Id}. "
                + "Run the same command again to continue.");
        if (listed.Any(storage => !storage.InRing || storage.HostInFile is not null))
            await _ring.AddAsync(new StorageIds { Ids = [.. listed.Select(storage => storage.Id)] }, cancel);
        string votes = file.DbOf(target.Node) is null ? "" : " Its metadata replica is a voter.";
        string stores = disks.Length == 0 ? "" : $" New objects are also stored on its disks ({string.Join(", ", disks)}), "
            + "and the cluster rebalances or rebuilds shards onto them. "
            + "This is finished when 's3d status' shows no healing disk and 's3d admin fsck' finds nothing missing.";
        return new NodeChange(true, $"Node {target.Node} is part of the cluster.{votes}{stores}");
    }

    private async Task<bool> VotesAsync(uint number, CancellationToken cancel)
        => (await _replicas.ListAsync(cancel)).Replicas.Any(replica => replica.Node == number
            && replica is { Member: ReplicaMembers.Voter, Role: not ReplicaRoles.Unreachable });

    // A node that does not know the new one could neither store on it nor count its vote.
    private async Task RequireKnownAsync(ClusterFile file, uint number, CancellationToken cancel)
    {
        if (!file.Nodes.Contains(number))
        {
            throw new AdminException(AdminFault.NotFound,
                $"The cluster file of node {node.Node} does not list node {number}: add its [[db]] or [[storage]] entries, "
                + "and copy the file to every node. Running nodes reload it within 20 seconds.");
        }

        IReadOnlyDictionary<uint, NodeReport> reports = await node.Reports.AllAsync(cancel);
        byte[] digest = file.SharedDigest();
        uint[] others = [.. reports.Values.Where(report => !report.FileDigest.Span.SequenceEqual(digest)).Select(report => report.Node).Order()];
        if (others.Length > 0)
        {
            throw new AdminException(AdminFault.Refused,
                $"The cluster file of node {string.Join(" and ", others)} differs from that of node {node.Node}: "
                + "copy the same file to every node. Running nodes reload it within 20 seconds.");
        }

        if (!reports.ContainsKey(number))
        {
            throw new AdminException(AdminFault.Refused,
                $"Node {number} does not respond at {file.ControlOf(number)}: start it, and repeat this command. "
                + "If it replaces a lost server, start it with --new-replica.");
        }
    }
}
