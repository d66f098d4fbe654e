using System.Diagnostics;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale;

/// <summary>Deleted rows must not hold up listings or the Raft thread.</summary>
internal sealed class DeletedRowsLine : IScaleLine
{
    private const int KeysPerCommand = 1000;
    private const double CpuMsMax = 5;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    public int Number => 8;

    public string Title => "Deleted rows";

    public string Basis => "real commands, queries and RocksDB; synthetic empty objects; the pauses of the upkeep are skipped";

    public async Task RunAsync(ScaleRun run)
    {
        long keys = run.Sized(10_000_000), deleted = keys / 5;
        using var time = new SkippingTime();
        using var state = new SyntheticMetadata(new RocksKvFactory { Time = time }, run.Folder);

        // The deleted rows follow those of an empty bucket, and an empty prefix of their own.
        BucketRow warm = state.CreateBucket("warm"), empty = state.CreateBucket("empty"), bucket = state.CreateBucket("large");
        state.Load(bucket, keys, withData: false);
        List(state, "customers/");
        DeleteBucket(state, warm);
        for (long from = 0; from < deleted; from += KeysPerCommand)
        {
            var delete = new DeleteVersions { Bucket = bucket.Name };
            for (long number = from; number < Math.Min(deleted, from + KeysPerCommand); number++)
                delete.Items.Add(new DeleteItem { Key = SyntheticMetadata.Key(number) });
            state.Apply([new Command { DeleteVersions = delete }]);
        }

        ScaleRun.Note("keys", keys);
        ScaleRun.Note("keys deleted", deleted);
        run.AtMost("CPU of DeleteBucket, at once", CpuMs(() => DeleteBucket(state, empty)), CpuMsMax, "ms");
        run.AtMost("CPU of a LIST of another prefix, at once", CpuMs(() => List(state, "archive/")), CpuMsMax, "ms");
        ScaleRun.Note("CPU of a LIST over the deleted range, at once", CpuMs(() => List(state, "customers/")), "ms");

        (long start, TimeSpan skipped) = (Stopwatch.GetTimestamp(), TimeSpan.Zero);
        for (; skipped + Stopwatch.GetElapsedTime(start) < Patience && time.Skip(); skipped += RocksUpkeep.Pause)
            await ((RocksKv)state.Database).Upkeep.WaitAsync(Patience);
        run.AtMost("time until the upkeep has ended", (skipped + Stopwatch.GetElapsedTime(start)).TotalMinutes, 10, "min");
        run.AtMost("CPU of a LIST over the deleted range, then", CpuMs(() => List(state, "customers/")), CpuMsMax, "ms");
    }

    private static void DeleteBucket(SyntheticMetadata state, BucketRow bucket)
        => state.Apply([new Command { DeleteBucket = new DeleteBucket { Name = bucket.Name } }]);

    private static void List(SyntheticMetadata state, string prefix)
        => state.Store.Answer(new Query { ListVersions = new ListVersions { Bucket = "large", Prefix = prefix, Limit = 1 } });

    private static double CpuMs(Action work)
    {
        TimeSpan before = ThreadCosts.Cpu;
        work();
        return (ThreadCosts.Cpu - before).TotalMilliseconds;
    }
}
