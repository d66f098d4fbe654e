using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Shards.Striping;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// Rounds of heal, garbage and orphan collection, now here and now there, sometimes at two nodes at once. Partitions in which nothing is
/// to be done are left out: empty rounds would say nothing.
/// </content>
internal sealed partial class ClusterSimulation
{
    private const int Partitions = 64;

    private readonly SimRandom _keeperRandom = new(77);
    private int _rounds;

    private void StartMaintenance() => Clock.After(Settings.MaintenanceMs, Maintain);

    private void Maintain()
    {
        int mean = _healed ? Math.Min(Settings.MaintenanceMs, 1_000) : Settings.MaintenanceMs;
        Clock.After(1 + _keeperRandom.Next(2 * mean), Maintain);
        SimProcess[] keepers = [.. Hosts.Select(h => h.Process).OfType<SimProcess>()];
        if (keepers.Length == 0)
            return;
        for (int twice = _keeperRandom.Chance(150) ? 2 : 1; twice > 0; twice--)
            _ = RoundAsync(_keeperRandom.Pick(keepers), orphans: ++_rounds % Settings.OrphanRounds == 0);
    }

    private async Task RoundAsync(SimProcess keeper, bool orphans)
    {
        if (keeper.Keeps || keeper.Cluster.Current is null || keeper.MaintenanceSessions.Current is not { Closed: false })
            return;
        keeper.Keeps = true;
        try
        {
            await keeper.Maintenance.Away.AskAsync(keeper.Shards, CancellationToken.None);
            foreach (int partition in Queued(heals: true))
                await keeper.Heal.RunAsync((uint)partition, CancellationToken.None);
            foreach (int partition in Filled())
                await keeper.Disks.RunAsync((uint)partition, CancellationToken.None);
            foreach (int partition in Moving())
                await keeper.Rebalance.RunAsync((uint)partition, CancellationToken.None);
            await Task.WhenAll(Enumerable.Range(0, Settings.Compresses ? Partitions : 0)
                .Select(partition => keeper.Conversion.RunAsync((uint)partition, CancellationToken.None)));
            foreach (int partition in Queued(heals: false))
                await keeper.Garbage.RunAsync((uint)partition, CancellationToken.None);
            foreach (int partition in orphans ? Unnamed() : [])
                await SearchAsync(keeper, partition);
        }
        catch (Exception error) when (error is StoreException or IOException or ShardException or OperationCanceledException)
        {
            // The next round asks again.
        }
        catch (Exception error) when (error is not Predastore.Testing.Disk.SimulatedCrashException)
        {
            Fail(error);
        }
        finally
        {
            keeper.Keeps = false;
        }
    }

    // Each disk's own node searches it in the product. Here any node does, so searches also meet each other.
    private static async Task SearchAsync(SimProcess keeper, int partition)
    {
        byte[] from = ObjectHash.First.ToArray(), to = ObjectHash.Last.ToArray();
        (from[0], to[0]) = ((byte)(partition << 2), (byte)((partition << 2) | 3));
        foreach (uint storageId in keeper.Cluster.Require().NodesOfStorages().Keys.Order())
        {
            try
            {
                var request = new ListShardsRequest(storageId, new ObjectHash(from), new ObjectHash(to), default, OrphanWork.PageRows);
                if (keeper.Maintenance.Away.Look(storageId) == TimeSpan.Zero)
                    await keeper.Orphans.RunAsync(request, null, CancellationToken.None);
            }
            catch (Exception error) when (error is ShardException or IOException)
            {
                keeper.Maintenance.Away.Look(storageId);
            }
        }
    }

    // Looked up behind the scenes, at the replica that is furthest.
    private List<int> Queued(bool heals)
    {
        if (Newest() is not { } replica)
            return [];
        QueryResult counts = replica.Machine.Peek(new Query { GetCluster = new GetCluster() });
        if ((heals ? counts.HealBacklog : counts.GarbageBacklog) == 0)
            return [];
        return [.. Enumerable.Range(0, Partitions).Where(partition => heals
            ? replica.Machine.Peek(new Query { WalkHeals = new WalkHeals { Partition = (uint)partition, Limit = 1 } }).Heals.Count > 0
            : replica.Machine.Peek(new Query { WalkGarbage = new WalkGarbage { Partition = (uint)partition, Limit = 1 } }).Garbage.Count > 0)];
    }

    // Partitions that a new disk, or one that is back in the ring, does not have whole.
    private List<int> Filled()
    {
        if (!Settings.Troubles.Intersect(ClusterSettings.Changes).Any() || Newest() is not { } replica)
            return [];
        StorageRow[] healing = [.. StoragesOf(replica).Where(row => row.State == StorageState.StorageHealing)];
        return [.. Enumerable.Range(0, Partitions).Where(partition => healing.Any(row => ((row.Healed >> partition) & 1) == 0))];
    }

    // Partitions with rows, once the ring has changed, or if shards can crowd a host.
    private List<int> Moving()
        => Newest() is { } replica && (Settings.DisksPerNode > 1 || (Settings.Troubles.Contains(Trouble.NewRing) && RingOf(replica) is { Epoch: > 1 }))
            ? [.. DataRows(replica).Select(row => row.DataId[0] >> 2).Distinct().Order()]
            : [];

    private static IReadOnlyList<StorageRow> StoragesOf(SimReplica replica) => replica.Machine.Peek(new Query { GetCluster = new GetCluster() }).Storages;

    // Null for a replica that has applied nothing yet.
    private static RingRow? RingOf(SimReplica replica)
        => replica.Machine.Peek(new Query { GetCluster = new GetCluster { RingHistory = 1 } }).Rings.FirstOrDefault();

    // Partitions with an extent that no row names in this place or that is there twice, and one other.
    private List<int> Unnamed()
    {
        if (Newest() is not { } replica)
            return [];
        HashSet<(ShardKey Shard, uint StorageId)> named = [.. DataRows(replica).SelectMany(row => row.Placement.Select(
            (storageId, shard) => (new ShardKey(new ObjectHash(row.ObjectHash.Span), (uint)shard), storageId)))];
        var partitions = new SortedSet<int> { _keeperRandom.Next(Partitions) };
        foreach (SimStore store in Hosts.SelectMany(h => h.Process?.Stores ?? []))
        {
            ShardKey? last = null;
            foreach (ShardRow row in AllOf(store.Store))
            {
                if (row.Key == last || !named.Contains((row.Key, store.StorageId)))
                    partitions.Add(row.Key.ObjectHash.ToArray()[0] >> 2);
                last = row.Key;
            }
        }

        return [.. partitions];
    }

    internal static IReadOnlyList<ShardRow> AllOf(SegmentStore store)
    {
        byte[] last = new byte[ObjectHash.SizeBytes];
        last.AsSpan().Fill(0xFF);
        return store.Scan(new ObjectHash(new byte[ObjectHash.SizeBytes]), new ObjectHash(last), ReadOnlyMemory<byte>.Empty, int.MaxValue).Rows;
    }

    private IEnumerable<DataRow> DataRows(SimReplica replica)
    {
        for (uint partition = 0; partition < Partitions; partition++)
            foreach (DataRow row in replica.Machine.Peek(new Query { WalkData = new WalkData { Partition = partition } }).DataRows)
                yield return row;
    }

    // What a scrub finds, told in the command that a scrub uses.
    private void Scrub()
    {
        Clock.After(4_000, Scrub);
        if (Newest() is not { } replica || Hosts.Select(h => h.Process).FirstOrDefault(p => p?.Sessions.Current is { Closed: false }) is not { } teller)
            return;
        foreach (DataRow row in DataRows(replica).ToArray())
        {
            var queue = new QueueHeal { DataId = row.DataId, Reason = "scrub" };
            for (int shard = 0; shard < row.Placement.Count; shard++)
                if (!row.Missing.Contains((uint)shard) && Verify(replica, row, shard) != ShardState.Good)
                    queue.Places.Add(new ShardPlace { Shard = (uint)shard, StorageId = row.Placement[shard] });
            if (queue.Places.Count > 0)
                _ = GuardAsync(teller.Proposer.RunAsync(new Command { QueueHeal = queue }, CancellationToken.None));
        }
    }

    private enum ShardState
    {
        Good,
        Missing,
        Damaged,

        /// <summary>Its process is down, or its disk fails just now.</summary>
        Away,
    }

    /// <summary>Opens every fragment of a shard where its row says it is.</summary>
    private ShardState Verify(SimReplica replica, DataRow row, int shard)
    {
        uint storageId = row.Placement[shard];
        SimStore? store = HostOf(storageId).Process?.Stores.Find(s => s.StorageId == storageId);
        if (store is null || HostOf(storageId).Disks[storageId].Fault is not null)
            return ShardState.Away;
        var hash = new ObjectHash(row.ObjectHash.Span);
        using ShardReader? reader = store.Store.TryOpenRead(new ShardKey(hash, (uint)shard));
        if (reader is null)
            return ShardState.Missing;
        StripeLayout layout = row.Layout;
        byte[] bytes = new byte[FragmentLayout.SealedBytes(layout.ShardBytes)];
        if (reader.Length != bytes.Length)
            return ShardState.Damaged;
        try
        {
            if (reader.Read(0, bytes) != bytes.Length)
                return ShardState.Damaged;
        }
        catch (IOException)
        {
            return ShardState.Damaged;
        }

        // By the key of each bucket that refers to it.
        bool opened = false;
        foreach (WrappedKey wrapped in row.Keys)
        {
            QueryResult bucket = replica.Machine.Peek(new Query { GetBucket = new GetBucket { Id = wrapped.BucketId } });
            if (bucket.Code != ResultCode.ResultOk)
                continue;
            using DataKey key = Census.Unwrap(bucket.Bucket, wrapped);
            using var opener = new FragmentOpener(key, hash, row.WriteId);
            byte[] plain = new byte[layout.ShardBytes];
            opened = opener.OpenShardRun((uint)shard, 0, (int)FragmentLayout.FragmentCount(layout.ShardBytes), layout.ShardBytes, bytes, plain).Ok;
            if (!opened)
                break;
        }

        return opened ? ShardState.Good : ShardState.Damaged;
    }

    private KeyCache Census => _keys ??= new KeyCache(Masters);

    private KeyCache? _keys;
}
