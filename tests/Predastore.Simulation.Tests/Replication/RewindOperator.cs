using Predastore.Actors.Metadata;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Turns rewind on in one of two clusters, and restores, undeletes, renames and evicts while streams run.</summary>
internal sealed class RewindOperator(ReplicationWorld world, SimCluster cluster)
{
    /// <param name="writes">False for the target of bucket replication, which only keeps its history.</param>
    public void Start(bool writes)
    {
        var set = new SetRewind { Setting = new RewindSetting { KeepSeconds = RewindSetting.DefaultSeconds } };
        cluster.Must(new Command { ChangeRewind = new ChangeRewind { Set = set } });
        Repeat(10_000, Evict);
        if (!writes)
            return;
        Repeat(15 * world.Settings.ClientMs, Restore);
        Repeat(8 * world.Settings.ClientMs, Rename);
    }

    /// <summary>Runs a restore to its end.</summary>
    public static void Restore(SimCluster cluster, StartRestore request)
    {
        CommandResult step = cluster.Apply(new Command { ChangeRewind = new() { Restore = request } });
        while (step.Rewind?.Restores is [{ State: RestoreState.Running } job])
            step = cluster.Apply(new Command { ChangeRewind = new() { Advance = job.Id } });
    }

    private void Repeat(int meanMs, Action<RewindRow> action) => world.Repeat(meanMs, () =>
    {
        if (cluster.Answer(new Query { Rewind = new() { Buckets = new ListRewind() } }).Rewind.Buckets is { Count: > 0 } buckets)
            action(world.Random.Pick(buckets).Row);
    });

    private void Evict(RewindRow state)
    {
        var find = new FindEvictable { BucketId = state.BucketId, Until = ulong.MaxValue, Bytes = state.Weight / 2 };
        (find.Pass, find.NowMs) = (world.Random.Pick(Enum.GetValues<EvictionPass>()), cluster.Nodes[0].NowMs);
        EvictRewind found = cluster.Answer(new Query { Rewind = new() { Evictable = find } }).Rewind.Evictable;
        cluster.Apply(new Command { ChangeRewind = new() { Evict = found } });
    }

    // Often to a moment ago, so that the deletions which it takes back are still on their way.
    private void Restore(RewindRow state)
    {
        List<SlotChange> changes = cluster.Ledger.Ever.FindAll(change => change.After.Row.BucketId == state.BucketId);
        if (changes.Count == 0)
            return;
        ulong index = changes[^(1 + world.Random.Next(Math.Min(changes.Count, world.Random.Pick([3, 30]))))].After.Index;
        var point = new RewindPoint { BucketId = state.BucketId, BeforeChange = index };
        var request = new StartRestore { Point = point, Mode = (RestoreMode)world.Random.Next(3), AllowUnverified = true };
        if (state.Deleted is not null && cluster.Rows.Bucket(state.Name) is { } successor && world.Random.Chance(300))
            new SimClient(world, cluster).Remove(successor);
        Restore(cluster, request);
    }

    private void Rename(RewindRow state)
    {
        var client = new SimClient(world, cluster);
        var rename = new RenameKey { Bucket = state.Name, Owner = SimClient.Owner };
        (rename.Source, rename.Destination) = (client.AnyKey(), client.AnyKey());
        cluster.Apply(new Command { RenameKey = rename });
    }
}
