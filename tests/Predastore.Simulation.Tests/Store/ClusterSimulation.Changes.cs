using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Simulation.Tests.Store;

/// <content>What operators do while clients work: new disks, and rings that change.</content>
internal sealed partial class ClusterSimulation
{
    // Longer than any write waits for its end: what a write had on the old disk is decided when the new one comes.
    private const int ExchangeMs = 40_000;

    private readonly HashSet<(ShardKey Shard, uint StorageId)> _lost = [];
    private int _removedDisks;

    private void ExchangeDisk(SimHost host)
    {
        uint id = _troubleRandom.Pick(host.StorageIds);
        if (Newest() is not { } replica || StoragesOf(replica).Any(row => row.State == StorageState.StorageHealing)
            || TakeOut(host, id) is not { } old)
            return;
        Note($"the disk of storage id {id} is exchanged");
        host.Exchange(id);
        if (Settings.DisksReturn)
            Clock.After(ExchangeMs + _troubleRandom.Next(10_000), () => ReturnDisk(host, id, old));
    }

    // Only where every object keeps as many good shards as it takes to read it, and as far as a replica knows that for certain.
    private RemovedDisk? TakeOut(SimHost host, uint id)
    {
        if (Clock.Now + ExchangeMs > _healsAt || Newest() is not { } replica || replica.Applied < KnownTo
            || host.Process is not { Frozen: false } process || process.Stores.Find(store => store.StorageId == id) is not { } store
            || StoragesOf(replica).Any(row => row.Id != id && row.State == StorageState.StorageHealing)
            || Hosts.Any(h => h.NewDisks.Count > 0))
            return null;
        IReadOnlyList<ShardRow> shards = AllOf(store.Store);
        Dictionary<ObjectHash, DataRow> rows = DataRows(replica).ToDictionary(row => new ObjectHash(row.ObjectHash.Span));
        if (!shards.All(shard => rows.TryGetValue(shard.Key.ObjectHash, out DataRow? row)
            ? Enumerable.Range(0, row.Placement.Count).Count(i => i != shard.Key.ShardIndex && IsBad(row, i)) < row.ParityShards
            : _damaged.All(damaged => damaged.Shard.ObjectHash != shard.Key.ObjectHash)))
            return null;

        Kill(host, reset: true, losePower: true);
        _removedDisks++;
        _lost.UnionWith(shards.Select(shard => (shard.Key, id)));
        var removed = new RemovedDisk(host.Disks[id], host.Uuids[id], _kept.Where(k => k.Key.StorageId == id).ToDictionary());
        foreach (var kept in removed.Kept.Keys)
            _kept.Remove(kept);
        host.AwayUntil = Clock.Now + ExchangeMs;
        Clock.After(ExchangeMs, () => Start(host));
        return removed;
    }

    private async Task ChangeRingAsync()
    {
        SimProcess[] running = [.. Hosts.Select(host => host.Process).OfType<SimProcess>()];
        if (running.Length == 0 || Newest() is not { } replica || RingOf(replica) is not { } ring)
            return;
        SimProcess process = _troubleRandom.Pick(running);
        HashSet<uint> members = [.. ring.Members.Select(member => member.StorageId)];
        uint[] outside = [.. StoragesOf(replica).Select(row => row.Id).Where(id => !members.Contains(id))];
        var admin = new StorageAdmin(process.Metadata, process.Time);
        try
        {
            if (_level >= Feature.NewCodes && _countRandom.Chance(400))
            {
                await ChangeCodeAsync(admin);
            }
            else if (outside.Length > 0 && _troubleRandom.Chance(600))
            {
                uint id = _troubleRandom.Pick(outside);
                Note($"storage id {id} comes into the ring");
                await admin.AddAsync([new RingMember { StorageId = id, Host = $"h{HostOf(id).Node}", Weight = 1 }], CancellationToken.None);
            }
            else if (members.Count > Settings.DataShards + Settings.ParityShards)
            {
                uint id = _troubleRandom.Pick([.. members.Order()]);
                Note($"storage id {id} is drained");
                await admin.DrainAsync(id, CancellationToken.None);
            }
        }
        catch (Exception error) when (error is StoreException or StorageChangeException)
        {
            // Nobody answered, or somebody else was first: whatever of it was done stays.
        }
    }
}
