using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Benchmarks.Scale.Rack;
using Predastore.Shards.Crypto;

namespace Predastore.Benchmarks.Scale;

internal sealed class HealingLine : IScaleLine
{
    // A disk of 20 TB at 85 %.
    private const long ObjectBytes = 2_400_000, ShardsOfDisk = 57_000_000;
    private const double ClientShare = 0.3;

    public int Number => 4;

    public string Title => "Healing";

    public string Basis => SimulatedRack.Basis;

    public Task RunAsync(ScaleRun run)
    {
        run.AtLeast("rate beside one HEAD a second, over the idle rate", BesideHeads(run, true) / BesideHeads(run, false), 0.5);

        (double rate, double shardsPerCommand) = UnderLoad(run, [1], run.Sized(8000));
        run.AtMost("a disk of 57 million shards, beside 30 % client load", ShardsOfDisk / rate / 3600, 24, "hours");
        run.AtLeast("shards for each command", shardsPerCommand, 100);

        uint[] host = [.. Enumerable.Range(1, (int)SimulatedRack.DisksPerHost).Select(id => (uint)id)];
        rate = UnderLoad(run, host, run.Sized(8000)).Rate;
        run.AtMost("a host of 12 such disks", host.Length * ShardsOfDisk / rate / 86_400, 7, "days");

        run.AtMost(
            "other shards that were done before the last of an object with one spare shard", DoneBeforeTheWorst(run), 25, "%");
        return Task.CompletedTask;
    }

    private static (double Rate, double ShardsPerCommand) UnderLoad(ScaleRun run, uint[] lost, long objects)
    {
        using var rack = new SimulatedRack(run.Folder) { IsBusy = () => true };
        rack.Fill(objects, ObjectBytes, lost, onlyDoomed: true);
        rack.Disks.ClientShare = ClientShare;
        rack.StartKeepers();
        double rate = rack.Lose(lost);
        ScaleRun.Note($"shards rebuilt in a second, with {lost.Length} of 192 disks lost", rate);
        ScaleRun.Note("seeks for each", (double)rack.Disks.Seeks / objects);
        ScaleRun.Note("mean wait of a request for its disk", rack.Disks.Waited.TotalMilliseconds / rack.Disks.Seeks, "ms");
        return (rate, (double)objects / rack.Metadata.Placings);
    }

    private static double BesideHeads(ScaleRun run, bool heads)
    {
        using var rack = new SimulatedRack(run.Folder);
        var session = new WriteSession(1, 1, time: rack.Time);
        var load = new GateLoad(new SessionHolder { Current = session }, new MaintenanceSettings(), rack.Time);
        rack.IsBusy = () => load.ClientsWait;
        rack.Repeat(heads ? TimeSpan.FromSeconds(1) : TimeSpan.FromDays(1), async () =>
        {
            OpenRead read = session.BeginRead();
            await rack.Time.WaitAsync(TimeSpan.FromMilliseconds(20));
            session.EndRead(read);
            return false;
        });
        rack.Fill(run.Sized(5000), 5_000, [1], onlyDoomed: true);
        rack.StartKeepers();
        return rack.Lose([1]);
    }

    // Two hosts lose three disks each. The nodes do not wait for each other, so the first to finish its worst rows begins with
    // the others.
    private static double DoneBeforeTheWorst(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder);
        uint[] lost = [1, 2, 3, 13, 14, 15];
        HashSet<ObjectHash> worst = [.. rack.Fill(run.Sized(10_000), 5_000, lost, onlyDoomed: true)
            .Where(row => row.Placement.Count(lost.Contains) == 2).Select(row => new ObjectHash(row.ObjectHash.Span))];
        rack.StartKeepers();
        rack.Lose(lost);
        int before = rack.Disks.Written.FindLastIndex(shard => worst.Contains(shard.Hash)) + 1 - (2 * worst.Count);
        return 100.0 * before / (rack.Disks.Written.Count - (2 * worst.Count));
    }
}
