using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Reconciliation;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Status;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Storages;
using StorageEntry = Predastore.Http.Admin.Storages.StorageEntry;

namespace Predastore.Host.Operate;

/// <summary>The storage actions of an operator: host, zone and weight come from the cluster file, everything else from Raft.</summary>
internal sealed class RingAdmin(CurrentCluster current, ClusterNode node)
{
    private readonly ClusterSteps _steps = new(current, node);

    private ClusterMap Map => current.Now;

    public IEnumerable<AdminAction> Actions() =>
    [
        StorageActions.List.By(ListAsync),
        WithIds(StorageActions.Add, AddAsync),
        WithIds(StorageActions.Drain, DrainAsync),
        WithIds(StorageActions.Remove, RemoveAsync),
        StorageActions.Replace.By(ReplaceAsync),
        WithIds(StorageActions.Renew, RenewAsync),
        StorageActions.Scrub.By(ScrubAsync),
    ];

    private async Task<StorageList> ListAsync(CancellationToken cancel)
    {
        QueryResult rows = await node.Maintenance.Storages.RowsAsync(cancel);
        uint[] nodes = [.. rows.Storages.Select(storage => storage.Node).Concat(Map.Storages.Select(storage => storage.Node)).Distinct()];
        NodeReport?[] reports = await Task.WhenAll(nodes.Select(number => node.Reports.OfAsync(number, cancel)));
        return Show(rows, [.. reports.OfType<NodeReport>().SelectMany(report => report.Storages)]);
    }

    private async Task<StorageList> AddAsync(StorageIds ids, CancellationToken cancel)
    {
        await SetLeavingAsync(ids.Ids, false, cancel);
        await node.Maintenance.Storages.AddAsync([.. ids.Ids.Select(Member)], cancel);
        return await ListAsync(cancel);
    }

    private async Task<StorageList> DrainAsync(StorageIds ids, CancellationToken cancel)
    {
        await RequireKnownAsync(ids, cancel);
        await RefuseJoiningAsync(ids.Ids, cancel);
        foreach (uint id in ids.Ids)
            await node.Maintenance.Storages.DrainAsync(id, cancel);
        return await ListAsync(cancel);
    }

    // Taking such a disk out of the ring would change nothing, and the cluster would then fill it.
    private async Task RefuseJoiningAsync(IReadOnlyList<uint> ids, CancellationToken cancel)
    {
        QueryResult rows = await node.Maintenance.Storages.RowsAsync(cancel);
        StorageRow? joining = rows.Storages.FirstOrDefault(disk => ids.Contains(disk.Id)
            && Reconciler.AddsToRing(rows.Rings[0], disk.Id, disk.State) && Map.Storages.Any(listed => listed.Id == disk.Id));
        if (joining is not null && _steps.IsAutomatic)
        {
            throw new AdminException(AdminFault.Refused, $"Disk {joining.Id} is new, and is about to join the ring. Try again "
                + "once 's3d admin disk list' shows it in the ring, or remove it with 's3d admin disk remove'.");
        }
    }

    private async Task<StorageList> RemoveAsync(StorageIds ids, CancellationToken cancel)
    {
        await RequireKnownAsync(ids, cancel);
        try
        {
            foreach (uint id in ids.Ids)
                await node.Maintenance.Storages.RemoveAsync(id, cancel);
        }
        catch (StorageChangeException early) when (early.Refused && _steps.IsAutomatic)
        {
            StorageEntry[] left = [.. (await ListAsync(cancel)).Storages.IntersectBy(ids.Ids, disk => disk.Id)
                .Where(disk => disk.State != DiskStates.Removed)];
            if (left.Any(disk => disk.State != DiskStates.Draining || Map.Storages.All(listed => listed.Id != disk.Id)))
                throw;
            await SetLeavingAsync([.. left.Select(disk => disk.Id)], true, cancel);
            throw new StorageChangeException(refused: true, $"The drain has not finished: {early.Message.TrimEnd('.')}. "
                + "The removal follows without another command, and 's3d status' shows the progress.");
        }

        return await ListAsync(cancel);
    }

    private static AdminAction WithIds(
        AdminContract<StorageIds, StorageList> action, Func<StorageIds, CancellationToken, Task<StorageList>> run)
        => action.By((ids, cancel) => ids.Ids.Count > 0
            ? run(ids, cancel)
            : throw new AdminException(AdminFault.Invalid, $"{action.Name} requires disk IDs."));

    // A drain can be undone, so only a disk whose removal was asked for is removed when it is empty.
    private async Task SetLeavingAsync(IReadOnlyList<uint> ids, bool areLeaving, CancellationToken cancel)
    {
        foreach (IGrouping<uint, uint> disks in ids.GroupBy(id => Member(id).Node))
        {
            await _steps.RecordAsync(disks.Key, one => one with
            {
                LeavingDisks = [.. areLeaving ? one.LeavingDisks.Union(disks) : one.LeavingDisks.Except(disks)],
            }, cancel);
        }
    }

    private async Task<StorageList> ReplaceAsync(StorageReplacement ids, CancellationToken cancel)
    {
        await RefuseJoiningAsync([ids.Old], cancel);
        await SetLeavingAsync([ids.By], false, cancel);
        await node.Maintenance.Storages.ReplaceAsync(ids.Old, Member(ids.By), cancel);
        return await ListAsync(cancel);
    }

    private async Task<StorageList> RenewAsync(StorageIds ids, CancellationToken cancel)
    {
        if (node.Store.FeatureLevel < Feature.RenewedDisks)
        {
            throw new AdminException(AdminFault.Refused,
                "The upgrade is not finished. Run 's3d admin upgrade finish', or start the node with --new-disk.");
        }

        foreach (RingMember disk in ids.Ids.Distinct().Select(Member).ToArray())
        {
            if (await node.DiskChanges.RenewAsync(disk.Node, disk.StorageId, cancel) is { } why)
                throw new AdminException(AdminFault.Refused, $"Disk {disk.StorageId} was not reinitialized: {why}.");
            await AdminAudit.WriteAsync(node.Store, $"renewed {disk.StorageId}");
        }

        return await ListAsync(cancel);
    }

    private async Task<ScrubStart> ScrubAsync(StorageIds ids, CancellationToken cancel)
    {
        IEnumerable<uint> inService = (await RequireKnownAsync(ids, cancel))
            .Where(disk => disk.State is not (DiskStates.Removed or DiskStates.Unregistered)).Select(disk => disk.Id);
        IReadOnlyList<uint> begun = await node.Scrubs.BeginAsync([.. ids.Ids], cancel);
        uint[] missed = [.. (ids.Ids.Count > 0 ? ids.Ids : inService).Except(begun)];
        if (begun.Count > 0)
            await AdminAudit.WriteAsync(node.Store, $"began on {string.Join(',', begun)}");
        return missed.Length > 0 && (ids.Ids.Count > 0 || begun.Count == 0)
            ? throw new AdminException(AdminFault.Refused, $"The scrub did not start on disk {string.Join(", ", missed)}. "
                + (begun.Count > 0 ? $"It runs on disk {string.Join(", ", begun)}. " : "")
                + "A disk must be in service, and its node must respond: see 's3d status'.")
            : new ScrubStart(begun, missed);
    }

    // All IDs are checked first, so that a mistyped one does not leave the change half done. Returns all disks.
    private async Task<IReadOnlyList<StorageEntry>> RequireKnownAsync(StorageIds ids, CancellationToken cancel)
    {
        IReadOnlyList<StorageEntry> disks = Show(await node.Maintenance.Storages.RowsAsync(cancel), []).Storages;
        return ids.Ids.Except(disks.Select(disk => disk.Id)).ToArray() is [_, ..] unknown
            ? throw new AdminException(
                AdminFault.NotFound, $"There is no disk {string.Join(", ", unknown)}. 's3d admin disk list' shows the disk IDs.")
            : disks;
    }

    private RingMember Member(uint id)
    {
        Config.StorageEntry entry = Map.Storages.FirstOrDefault(storage => storage.Id == id)
            ?? throw new AdminException(AdminFault.NotFound,
                $"Node {node.Node} does not know disk {id}. 's3d admin disk list' shows the disk IDs."
                + (current.Facts.HasListedPaths ? " A new disk must be listed in the cluster file of every node." : ""));
        return ClusterSteps.RingMemberOf(Map, entry);
    }

    private StorageList Show(QueryResult rows, StorageReport[] reports)
    {
        RingRow ring = rows.Rings.FirstOrDefault() ?? throw new AdminException(AdminFault.Unavailable, "The cluster has no ring yet: its nodes are still starting.");
        IEnumerable<uint> ids = ring.Members.Select(member => member.StorageId)
            .Concat(rows.Storages.Select(storage => storage.Id)).Concat(Map.Storages.Select(storage => storage.Id));
        return new StorageList
        {
            Epoch = ring.Epoch,
            Shards = (int)(ring.DataShards + ring.ParityShards),
            Storages = [.. ids.Distinct().Order().Select(id => Show(id, ring, rows, Array.Find(reports, disk => disk.Id == id)))],
        };
    }

    private StorageEntry Show(uint id, RingRow ring, QueryResult rows, StorageReport? report)
    {
        RingMember? member = ring.Members.FirstOrDefault(of => of.StorageId == id);
        StorageRow? row = rows.Storages.FirstOrDefault(of => of.Id == id);
        uint onNode = row?.Node ?? member?.Node ?? Map.Storages.First(of => of.Id == id).Node;
        string state = row is null ? DiskStates.Unregistered : row.State switch
        {
            StorageState.StorageHealing => DiskStates.Healing,
            StorageState.StorageDraining => DiskStates.Draining,
            StorageState.StorageRemoved => DiskStates.Removed,
            _ => DiskStates.Normal,
        };
        long named = (long)(rows.StorageUse.FirstOrDefault(use => use.StorageId == id)?.DataRows ?? 0);
        var names = ClusterNames.Of(current, node);
        return new StorageEntry(
            id, onNode, member is not null, state, named, member?.Weight ?? 0, member?.Zone ?? "", member?.Host ?? "")
        {
            Name = names.OfDisk(id, onNode),
            Condition = report switch
            {
                null => state is DiskStates.Removed or DiskStates.Unregistered ? null : DiskStates.Unreachable,
                { Failure: not "" } or { FencedSegments: > 0 } => DiskStates.Failed,
                _ => report.Space == DiskStates.Normal ? DiskStates.Ok : report.Space,
            },
            Failure = report switch
            {
                { Failure: not "" } => report.Failure,
                { FencedSegments: > 0 } => "some segments are read-only, because a sync failed: check the drive",
                _ => null,
            },
            Path = names.PathOf(id),
            Device = report?.Device is { Length: > 0 } device ? device : null,
            Serial = names.SerialOf(id),
            Reachable = report is not null,
            HostInFile = member is not null && Map.Nodes.Contains(onNode) && Map.HostOf(onNode) is var now && now != member.Host ? now : null,
        };
    }
}
