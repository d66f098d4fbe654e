using System.Diagnostics;

namespace Predastore.Benchmarks.Scale;

/// <summary>A replica that is behind needs no snapshot, and a new one needs a single one.</summary>
internal sealed class CatchUpLine : IScaleLine
{
    private const int PutBytes = 500, InlinePutBytes = 4_360;

    public int Number => 2;

    public string Title => "A replica that is behind";

    public string Basis => "real replicas in one process; the entries are PUTs that are refused, so they cost little to apply";

    public async Task RunAsync(ScaleRun run)
    {
        await using ReplicaGroup group = await ReplicaGroup.StartAsync(run.Folder);
        long stateBytes = Math.Max(20 << 20, run.Sized(256 << 20));
        await group.FillAsync(stateBytes);
        await ReturnAsync(run, group);
        await JoinAsync(run, group, stateBytes);
    }

    private static async Task ReturnAsync(ScaleRun run, ReplicaGroup group)
    {
        long entries = run.Sized(2_000_000);
        uint away = group.Running.First(member => member != group.Leader).Node;
        await group.StopAsync(away);
        await group.WriteAsync(entries, PutBytes);
        long start = Stopwatch.GetTimestamp();
        await group.CatchUpAsync(group.Start(away));
        ScaleRun.Note("entries that a replica missed", entries);
        ScaleRun.Note("time until it had them", Stopwatch.GetElapsedTime(start).TotalSeconds, "s");
        run.AtMost("snapshots for that", group.SnapshotTries, 0);

        // Two voters and the new replica are enough for the rest, and cost less CPU.
        await group.StopAsync(away);
    }

    // The transfer advances as the log is written, and is cut once.
    private static async Task JoinAsync(ScaleRun run, ReplicaGroup group, long stateBytes)
    {
        (long logBytes, long written, long cutAt) = (run.Sized(2L << 30), 0, 0);
        group.Line.BeforeRead = async _ =>
        {
            await ReplicaGroup.UntilAsync(
                "writes", () => written >= Math.Min(1, (double)group.Line.Bytes / stateBytes) * logBytes);
            if (cutAt == 0 && group.Line.Bytes >= stateBytes * 0.9)
                throw new IOException($"the connection broke at byte {cutAt = group.Line.Bytes}");
        };
        long before = HeldBytes(), most = before;
        ReplicaGroup.Member added = await group.AddAsync(4);
        for (int step = 1; written < logBytes; step++, written += 1_000 * InlinePutBytes)
        {
            await group.WriteAsync(1_000, InlinePutBytes);
            most = step % 9 == 0 ? Math.Max(most, HeldBytes()) : most;
        }

        await group.CatchUpAsync(added);
        ScaleRun.Note("log written during the snapshot of a new replica", written >> 20, "MiB");
        run.AtMost("snapshots that it got", group.SnapshotsDelivered, 1);
        run.AtMost("growth of the live heap of the leader and two more replicas", (most - before) >> 20, 256, "MiB");
        run.AtLeast("place at which the transfer was cut", 100.0 * cutAt / stateBytes, 90, "%");
        run.AtMost("bytes that arrived beyond those of the objects", (100.0 * group.Line.Bytes / stateBytes) - 100, 20, "%");
    }

    private static long HeldBytes() => GC.GetTotalMemory(forceFullCollection: true);
}
