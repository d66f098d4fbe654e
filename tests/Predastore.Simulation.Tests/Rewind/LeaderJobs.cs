using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>A model of the leader's background jobs. Any of their commands may be applied again much later.</summary>
internal sealed class LeaderJobs(RewindWorld world)
{
    private readonly List<Command> _sent = [];
    private long _tickMs = world.NowMs;

    /// <summary>A new leader does not know how much time has passed.</summary>
    public void Restart() => _tickMs = world.NowMs;

    /// <summary>Unlike the real job, it trusts every clock.</summary>
    public void Expire()
    {
        RewindPage page = world.Answer(new QueryRewind { Buckets = new ListRewind() }).Rewind;
        var tick = new TickRewind { IfAgeMs = page.Counters.Clock.AgeMs, ElapsedMs = world.NowMs - _tickMs + 1 };
        tick.KeepSeconds = page.Buckets.Select(bucket => bucket.Row.Setting.KeepSeconds).DefaultIfEmpty().Max();
        if (world.Rows.Counters().Rewind is null)
            return;
        RewindCounters counters = Send(new ChangeRewind { Tick = tick }).Rewind.Counters;
        Restart();
        foreach (RewindBucket bucket in page.Buckets.Where(bucket => bucket.IsDue(counters, world.ReadClock())))
        {
            for (bool hasMore = true; hasMore;)
                hasMore =
                    Send(new ChangeRewind { Expire = new ExpireRewind { BucketId = bucket.Row.BucketId } }).Rewind?.More == true;
        }
    }

    /// <summary>It also tries this on protected history, and sometimes with the command of feature level 4.</summary>
    public void Evict(BucketRow bucket)
    {
        if (world.Rows.Rewind(bucket.Id) is not { Rows: > 0 } state)
            return;
        if (world.Random.Chance(200))
        {
            Send(new() { Expire = new() { BucketId = bucket.Id, EvictBytes = state.Weight / 3, IfHorizon = state.Horizon } });
            return;
        }

        var find = new FindEvictable { BucketId = bucket.Id, Pass = (EvictionPass)world.Random.Next(4), Until = world.Index };
        (find.Bytes, find.NowMs) = (state.Weight / 3, world.ReadClock());
        EvictRewind evict = world.Answer(new QueryRewind { Evictable = find }).Rewind.Evictable;
        if (world.Random.Chance(300))
        {
            evict.Rows.Clear();
            evict.Rows.Add(world.Rows.Page(KeySchema.OfBucket(KeySchema.PastLogTable, bucket.Id), [], 500)
                .Where(_ => world.Random.Chance(500)).Select(row => ByteString.CopyFrom(row.Key)));
        }

        Send(new() { Evict = evict });
    }

    public void AdvanceRestores()
    {
        if (world.Rows.Counters().Rewind is not { RunningRestores: > 0 })
            return;
        foreach (RestoreRow job in world.Rows.Restores().Where(job => job.State == RestoreState.Running))
            Send(world.Random.Chance(100)
                ? new() { Stop = new() { Id = job.Id, Error = "cancelled" } }
                : new() { Advance = job.Id });
    }

    public void CollectGarbage()
    {
        var collect = new CollectGarbage();
        foreach (GarbageRow row in new ReferenceChecker(world.Rows).All(KeySchema.GarbageTable, GarbageRow.Parser))
        {
            collect.Rows.Add(new GarbageKey { Index = row.Index, Id = row.Id });
            if (row.Data is null)
                world.Apply(new Command { ExpandGarbage = new ExpandGarbage { Row = collect.Rows[^1] } });
        }

        world.Apply(new Command { CollectGarbage = collect });
    }

    /// <summary>Writes some data again. The world chooses its codec.</summary>
    public void Convert()
    {
        if (new ReferenceChecker(world.Rows).All(KeySchema.DataTable, DataRow.Parser) is not { Count: > 0 } all)
            return;
        DataRow old = all[world.Random.Next(all.Count)];
        var data = new DataRow(old) { Codec = DataCodec.CodecUntried, StoredSize = 0 };
        data.ObjectHash = ByteString.CopyFrom(SHA256.HashData(old.ObjectHash.Span));
        var replace = new ReplaceData { DataId = old.DataId, Generation = old.Generation, Data = data };
        CommandResult result = world.Apply(new Command { ReplaceData = replace });
        InvariantException.Check(result.Code == ResultCode.ResultOk, $"A conversion was refused: {result}");
    }

    public void RepeatOldCommand()
    {
        if (_sent.Count > 0)
            world.Apply(world.Random.Pick(_sent));
    }

    private CommandResult Send(ChangeRewind change)
    {
        _sent.Add(new Command { ChangeRewind = change });
        return world.Apply(_sent[^1]);
    }
}
