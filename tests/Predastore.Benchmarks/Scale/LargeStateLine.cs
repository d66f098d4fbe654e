using System.Diagnostics;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale;

/// <summary>A large state must be as quick as a small one, and its flush must not stop the leader.</summary>
internal sealed class LargeStateLine : IScaleLine
{
    private const int FlushEntries = 10_000;
    private static readonly TimeSpan Held = TimeSpan.FromSeconds(5);

    public int Number => 7;

    public string Title => "A large metadata database";

    public string Basis => "real commands, queries, RocksDB and replicas; synthetic objects with 8+3, at random keys";

    public async Task RunAsync(ScaleRun run)
    {
        Measure(run);
        await HoldFlushAsync(run);
    }

    private static void Measure(ScaleRun run)
    {
        long objects = run.Sized(30_000_000), puts = run.Sized(1_000_000), gets = run.Sized(200_000);
        using var time = new SkippingTime();
        using var state = new SyntheticMetadata(new RocksKvFactory { Time = time }, run.Folder);
        var (database, random) = ((RocksKv)state.Database, new Random(1));
        BucketRow bucket = state.CreateBucket("large");
        state.Load(bucket, objects, withData: true);
        time.Skip();
        database.Upkeep.Wait(TimeSpan.FromMinutes(1));
        ScaleRun.Note("objects", objects);
        ScaleRun.Note("table files", database.Db.Number("rocksdb.live-sst-files-size") / 1e9, "GB");
        ScaleRun.Note("cache", database.Sizing.Sizes.CacheBytes >> 20, "MiB");

        // A replica that has run for a while has its indexes and filters in the cache.
        Get(state, random, objects, 2 * gets);
        (long reads, TimeSpan process, TimeSpan thread) = (ThreadCosts.Reads, ScaleRun.Cpu, ThreadCosts.Cpu);
        Task flush = Task.CompletedTask;
        for (long done = 0, flushed = 0; done < puts; done += SyntheticMetadata.BatchEntries)
        {
            state.Apply(Enumerable.Range(0, (int)Math.Min(SyntheticMetadata.BatchEntries, puts - done))
                .Select(_ => state.Put(bucket, SyntheticMetadata.Key(random.NextInt64(objects), "new"))));
            if (done - flushed > FlushEntries * database.Scale && flush.IsCompleted)
                (flush, flushed) = (Task.Run(state.Store.Flush), done);
        }

        run.AtLeast("PUTs for each CPU second of the thread that applies", puts / (ThreadCosts.Cpu - thread).TotalSeconds, 5_000);
        run.AtMost("file reads of a PUT", (double)(ThreadCosts.Reads - reads) / puts, 2);
        flush.Wait(TimeSpan.FromMinutes(5));
        ScaleRun.Note("PUTs for each CPU second, with flushes and compactions", puts / (ScaleRun.Cpu - process).TotalSeconds);
        reads = ThreadCosts.Reads;
        Get(state, random, objects, gets);
        run.AtMost("file reads of a GET", (double)(ThreadCosts.Reads - reads) / gets, 3);
    }

    private static void Get(SyntheticMetadata state, Random random, long objects, long count)
    {
        for (long done = 0; done < count; done++)
        {
            var get =
                new GetVersion { Bucket = "large", Key = SyntheticMetadata.Key(random.NextInt64(objects)), WithData = true };
            if (state.Store.Answer(new Query { GetVersion = get }).Code is not ResultCode.ResultOk and var code)
                throw new InvalidOperationException($"The GET of {get.Key} gave {code}.");
        }
    }

    private static async Task HoldFlushAsync(ScaleRun run)
    {
        await using ReplicaGroup group = await ReplicaGroup.StartAsync(run.Folder);
        ReplicaGroup.Member leader = group.Leader;
        (ulong term, int written) = (leader.Group.Status.Term, 0);
        leader.Databases.FlushDelay = Held;
        for (long start = Stopwatch.GetTimestamp(); leader.Databases.SlowFlushesEnded == 0;)
        {
            await group.WriteAsync(500, bytes: 521);
            written += leader.Databases.SlowFlushesBegun > 0 ? 500 : 0;
            if (Stopwatch.GetElapsedTime(start) > ReplicaGroup.Patience)
                throw new TimeoutException("The leader does not flush its state.");
        }

        ScaleRun.Note("commands applied while the leader's flush was held for 5 s", written);
        run.AtMost("elections meanwhile", group.Running.Max(member => member.Group.Status.Term) - term, 0);
        run.AtLeast("leaders that are left", group.Running.Count(member => member.Group.Status.Role == RaftRole.Leader), 1);
    }
}
