using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Striping;
using Ring = Predastore.Shards.Placement.Ring;

namespace Predastore.Actors.Maintenance;

/// <summary>A change of the storage ids that was not made; the message is one line for the operator.</summary>
/// <param name="refused">True if the cluster refused it as things stand, false if what was asked makes no sense.</param>
/// <param name="message">Why, and what would make it possible.</param>
public sealed class StorageChangeException(bool refused, string message) : Exception(message)
{
    /// <summary>True if it may be possible later.</summary>
    public bool Refused => refused;
}

/// <summary>
/// Changes which disks hold data, while the cluster serves requests. Every change of the ring is a new epoch, made through Raft by compare-and-set,
/// and the shards then move by themselves. Repeating a change does no harm. Members throw <see cref="StoreException"/> when the metadata group does
/// not answer, and <see cref="StorageChangeException"/> otherwise.
/// </summary>
public sealed class StorageAdmin(IMetadata metadata, TimeProvider time)
{
    private const int TriesMax = 8;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Puts storage ids into the ring. Their nodes have started with them, so that their disks are registered; one that was draining
    /// stays where it is and is checked for what it lost meanwhile.
    /// </summary>
    /// <param name="members">Host, zone and weight of each; the node is the one that registered it.</param>
    public Task<RingRow> AddAsync(IReadOnlyList<RingMember> members, CancellationToken cancel) => ChangeAsync(rows =>
    {
        foreach (RingMember member in members)
            Complete(member, rows);
        return [.. rows.Rings[0].Members.Where(old => members.All(member => member.StorageId != old.StorageId)), .. members];
    }, cancel);

    /// <summary>Takes a storage id out of the ring: it takes no new shards, and those it has move away.</summary>
    public Task<RingRow> DrainAsync(uint storageId, CancellationToken cancel) => ChangeAsync(rows =>
    {
        Find(rows, storageId);
        return [.. rows.Rings[0].Members.Where(member => member.StorageId != storageId)];
    }, cancel);

    /// <summary>Puts one storage id into the place of another in one epoch, and drains that one.</summary>
    public Task<RingRow> ReplaceAsync(uint storageId, RingMember by, CancellationToken cancel) => ChangeAsync(rows =>
    {
        Find(rows, storageId);
        Complete(by, rows);
        return [.. rows.Rings[0].Members.Where(member => member.StorageId != storageId && member.StorageId != by.StorageId), by];
    }, cancel);

    /// <summary>
    /// Removes a drained storage id for ever. Refused while a data row names it or a session still places by an older ring.
    /// </summary>
    public async Task RemoveAsync(uint storageId, CancellationToken cancel)
    {
        QueryResult rows = await RowsAsync(cancel).ConfigureAwait(false);
        StorageRow? storage = rows.Storages.FirstOrDefault(row => row.Id == storageId)
            ?? throw new StorageChangeException(refused: false, $"Disk {storageId} is not registered.");
        if (storage.State == StorageState.StorageRemoved)
            return;
        if (rows.Rings[0].Members.Any(member => member.StorageId == storageId))
            throw new StorageChangeException(refused: true, $"Disk {storageId} is in the ring: drain it first.");
        CommandResult result = await ProposeAsync(
            new Command { RemoveStorage = new RemoveStorage { Id = storage.Id, DiskUuid = storage.DiskUuid } }, cancel).ConfigureAwait(false);
        if (result.Code != ResultCode.ResultOk)
            throw new StorageChangeException(refused: true, result.Message);
    }

    /// <summary>Gives new objects another erasure code. The others are then rewritten.</summary>
    /// <param name="code">The new code.</param>
    /// <param name="acceptFewer">True if objects may then survive fewer losses than now.</param>
    /// <param name="cancel">Ends the wait for the metadata group.</param>
    public Task<RingRow> SetCodeAsync(Geometry code, bool acceptFewer, CancellationToken cancel) => ChangeAsync(
        rows => CodeCheck.WhyNot(ClusterView.From(rows)!, code, acceptFewer) is { } why
            ? throw new StorageChangeException(refused: true, $"{why} The erasure coding scheme is unchanged.")
            : rows.Rings[0].Members,
        cancel, code);

    /// <summary>Replaces the ring of an epoch. Its scheme changes in the same command, so no crash can separate the two.</summary>
    /// <param name="epoch">If the ring has another one by now, nothing is changed.</param>
    /// <param name="members">The disks of the new ring.</param>
    /// <param name="schemeOf">Proposes a scheme for the new ring. The current one stays if the disks lack the space.</param>
    /// <param name="cancel">Ends the wait for the metadata group.</param>
    public async Task SetAsync(
        ulong epoch, IReadOnlyList<RingMember> members, Func<ClusterView, Ring, Geometry> schemeOf, CancellationToken cancel)
    {
        if (members.Sum(disk => disk.Weight) > Ring.WeightSumMax)
            throw new StorageChangeException(refused: true, $"the weights may sum to at most {Ring.WeightSumMax}: lower them");
        ClusterView now = ClusterView.From(await RowsAsync(cancel).ConfigureAwait(false))!;
        var next = new Ring(members.Select(
            disk => new Shards.Placement.RingMember(disk.StorageId, disk.Node, disk.Host, disk.Zone, disk.Weight)));
        Geometry code = schemeOf(now, next);

        // An upload needs one disk more than the parity. A disk that is added to a full store must let uploads succeed again.
        bool fits = members.Count - now.LowDisks.Count > code.M && CodeCheck.WhyNot(now with { Ring = next }, code, true) is null;
        await ChangeAsync(
            rows => rows.Rings[0].Epoch == epoch ? members : throw new StorageChangeException(true, "the ring has just changed"),
            cancel, fits ? code : null).ConfigureAwait(false);
    }

    /// <summary>Says that the absence of a node moves no shard until a time; null ends that.</summary>
    public async Task SetMaintenanceAsync(uint node, DateTimeOffset? until, CancellationToken cancel)
    {
        if ((await RowsAsync(cancel).ConfigureAwait(false)).Cluster is not { FeatureLevel: >= Feature.Maintenance })
            throw new StorageChangeException(refused: true, CodeCheck.NeedsLevel("Maintenance", Feature.Maintenance));
        var set = new SetMaintenance { Node = node, UntilMs = until?.ToUnixTimeMilliseconds() ?? 0 };
        if ((await ProposeAsync(new Command { SetMaintenance = set }, cancel).ConfigureAwait(false)).Code != ResultCode.ResultOk)
            throw new StorageChangeException(refused: false,
                $"The cluster has no disk on node {node}: 's3d status' lists the nodes.");
    }

    /// <summary>The rows that all of this is decided on.</summary>
    public Task<QueryResult> RowsAsync(CancellationToken cancel)
        => metadata.QueryAsync(new Query { GetCluster = new GetCluster { RingHistory = 1 } }, Timeout, cancel);

    private async Task<RingRow> ChangeAsync(Func<QueryResult, IReadOnlyList<RingMember>> change, CancellationToken cancel, Geometry? newCode = null)
    {
        for (int attempt = 1; ; attempt++)
        {
            QueryResult rows = await RowsAsync(cancel).ConfigureAwait(false);
            if (ClusterView.From(rows) is not { } cluster)
                throw new StorageChangeException(refused: true, "The cluster has no ring yet.");
            IReadOnlyList<RingMember> members = change(rows);
            RingRow now = rows.Rings[0];
            Geometry code = newCode ?? cluster.Geometry;
            if (code == cluster.Geometry && members.OrderBy(member => member.StorageId).SequenceEqual(now.Members.OrderBy(member => member.StorageId)))
                return now;
            Check(code, members);
            var ring = new RingRow { DataShards = (uint)code.K, ParityShards = (uint)code.M };
            ring.Members.AddRange(members);
            CommandResult result = await ProposeAsync(
                new Command { SetRing = new SetRing { ExpectedEpoch = now.Epoch, Ring = ring } }, cancel).ConfigureAwait(false);
            if (result.Code == ResultCode.ResultOk)
                return result.Ring;
            if (result.Code != ResultCode.ResultConflict || attempt == TriesMax)
                throw new StorageChangeException(refused: true, $"The ring was not changed: {result.Message}");
        }
    }

    private static void Check(Geometry geometry, IReadOnlyList<RingMember> members)
    {
        if (members.Count < geometry.Total)
        {
            throw new StorageChangeException(
                refused: true,
                $"An object has {geometry.Total} shards and the ring would have {members.Count} disks: "
                    + "add a disk first, or replace this one.");
        }
    }

    // A zone whose accents the ring has in the other Unicode form is the same zone: two spellings would count as two places.
    private static void Complete(RingMember member, QueryResult rows)
    {
        member.Node = Find(rows, member.StorageId).Node;
        member.Zone = rows.Rings[0].Members.Select(other => other.Zone)
            .FirstOrDefault(zone => CanonicalText.Compose(zone) == CanonicalText.Compose(member.Zone)) ?? member.Zone;
    }

    private static StorageRow Find(QueryResult rows, uint storageId)
    {
        StorageRow? row = rows.Storages.FirstOrDefault(storage => storage.Id == storageId);
        return row switch
        {
            null => throw new StorageChangeException(
                refused: true, $"Disk {storageId} is not registered: start its node with that disk."),
            { State: StorageState.StorageRemoved } => throw new StorageChangeException(
                refused: true, $"Disk {storageId} was removed: use a new ID."),
            _ => row,
        };
    }

    private Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
        => metadata.ProposeAsync(command.WithLevelAndTime(time), Timeout, cancel);
}
