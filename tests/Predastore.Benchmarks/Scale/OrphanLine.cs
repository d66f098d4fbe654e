using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Maintenance;
using Predastore.Benchmarks.Scale.Rack;
using Predastore.Testing.Disk;

namespace Predastore.Benchmarks.Scale;

internal sealed class OrphanLine : IScaleLine
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    public int Number => 3;

    public string Title => "The search for orphans";

    public string Basis => SimulatedRack.Basis;

    public Task RunAsync(ScaleRun run)
    {
        long objects = run.Sized(1_000_000) / SimulatedRack.Code.Total;
        using (SimulatedRack full = new(run.Folder), empty = new(run.Folder))
        {
            full.Fill(objects, 5_000, []);
            TimeSpan before = ScaleRun.Cpu;
            Start(full, full.View.Storages.Keys);
            full.Time.Run(TimeSpan.FromMinutes(5));
            long shards = objects * SimulatedRack.Code.Total;
            ScaleRun.Note("shards", shards);
            ScaleRun.Note(
                "CPU of the first search and walk, for each shard", (ScaleRun.Cpu - before).TotalMicroseconds / shards, "us");

            Start(empty, empty.View.Storages.Keys);
            empty.Time.Run(TimeSpan.FromMinutes(5));
            long checks = full.Metadata.ExtentsChecked;
            (TimeSpan Full, TimeSpan Empty)[] hours = [.. Enumerable.Range(0, 3).Select(_ => (IdleHour(full), IdleHour(empty)))];
            run.AtMost("shards checked in an idle hour", 100.0 * (full.Metadata.ExtentsChecked - checks) / hours.Length / shards,
                1, "%");
            run.AtMost("CPU of that hour over that of an empty cluster",
                hours.Min(hour => hour.Full) / hours.Min(hour => hour.Empty), 1.2);
            run.AtMost("shards that a search checks again after a kill", Repeated(full), OrphanWork.PageRows);
        }

        run.AtLeast(
            "rate of healing during a search of all disks, over that without", Healing(run, true) / Healing(run, false), 0.8);
        return Task.CompletedTask;
    }

    private static TimeSpan IdleHour(SimulatedRack rack)
    {
        TimeSpan before = ScaleRun.Cpu;
        rack.Time.Run(Hour);
        return ScaleRun.Cpu - before;
    }

    private static OrphanSearch Search(SimulatedRack rack, uint disk, MemoryDisk positions)
    {
        positions.CreateDirectory($"/{disk}");
        return new(
            rack.PartsOf(disk), disk, () => rack.Disks[disk].Count, new(positions, $"/{disk}", "position"), NullLogger.Instance);
    }

    private static void Start(SimulatedRack rack, IEnumerable<uint> disks)
    {
        rack.StartKeepers();
        foreach (uint disk in disks)
        {
            OrphanSearch search = Search(rack, disk, new MemoryDisk());
            rack.Repeat(new MaintenanceSettings().OrphanIntervalMoved, () => search.StepAsync(CancellationToken.None));
        }
    }

    // Each step is that of a new process.
    private static long Repeated(SimulatedRack rack)
    {
        (long before, var positions, bool more) = (rack.Metadata.ExtentsChecked, new MemoryDisk(), true);
        rack.Repeat(Hour, async () => more = await Search(rack, 1, positions).StepAsync(CancellationToken.None));
        rack.Time.Run(Hour, () => !more);
        return rack.Metadata.ExtentsChecked - before - rack.Disks[1].Count;
    }

    private static double Healing(ScaleRun run, bool searches)
    {
        using var rack = new SimulatedRack(run.Folder);
        rack.Fill(Math.Max(500, run.Sized(3000)), 5_000, [1], onlyDoomed: true);
        rack.StartKeepers();
        rack.Disks.Down.Add(1);
        rack.Time.Run(Hour, () => rack.Disks.Written.Count > 0);
        // These never end, because each page is the first of a new search.
        foreach (uint disk in searches ? rack.View.Storages.Keys.Where(disk => disk != 1) : [])
        {
            var pause = TimeSpan.FromSeconds((double)OrphanWork.PageRows / new MaintenanceSettings().OrphanShardsPerSecond);
            rack.Repeat(pause, async () =>
            {
                await Search(rack, disk, new MemoryDisk()).StepAsync(CancellationToken.None);
                return false;
            });
        }

        return rack.Lose([1]);
    }
}
