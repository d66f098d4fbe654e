using System.Diagnostics;

namespace Predastore.Benchmarks.Scale;

/// <summary>A snapshot may take as long as it needs, and tries that fail must not fill the disk.</summary>
internal sealed class SlowSnapshotLine : IScaleLine
{
    private const int StateBytes = 20 << 20;
    private const int Breaks = 20;
    private static readonly TimeSpan Transfer = TimeSpan.FromSeconds(10);

    public int Number => 1;

    public string Title => "A slow snapshot";

    public string Basis => "real replicas in one process, whose boot counts grow every 300 ms; the receiver is slowed on purpose";

    public async Task RunAsync(ScaleRun run)
    {
        await using ReplicaGroup group = await ReplicaGroup.StartAsync(run.Folder);
        await group.FillAsync(StateBytes);
        long start = 0;
        group.Line.BeforeRead = given =>
        {
            start = given == 0 ? Stopwatch.GetTimestamp() : start;
            TimeSpan early = (Transfer * given / StateBytes) - Stopwatch.GetElapsedTime(start);
            return early > TimeSpan.Zero ? Task.Delay(early) : Task.CompletedTask;
        };
        await group.CatchUpAsync(await group.AddAsync(4));
        run.AtLeast("time of the transfer", Stopwatch.GetElapsedTime(start).TotalSeconds, Transfer.TotalSeconds, "s");
        run.AtMost("tries", group.SnapshotTries, 1);

        (int breaks, int foldersMax) = (0, 0);
        string states = Path.Combine(run.Folder, "replica-5", "state");
        group.Line.BeforeRead = given =>
        {
            foldersMax = Math.Max(foldersMax, Directory.GetDirectories(states).Length);
            if (given < StateBytes / Breaks / 2 || breaks == Breaks)
                return Task.CompletedTask;
            breaks++;
            throw new IOException("the connection broke");
        };
        await group.CatchUpAsync(await group.AddAsync(5));
        run.AtLeast("broken transfers", breaks, Breaks);
        run.AtMost("state folders at any time", foldersMax, 2);
    }
}
