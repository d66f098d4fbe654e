using Predastore.Benchmarks.Scale.Rack;

namespace Predastore.Benchmarks.Scale;

internal sealed class WalkLine : IScaleLine
{
    private const uint Lost = 1, Flapping = 100;

    public int Number => 14;

    public string Title => "Rebuilding a disk while another one comes and goes every minute";

    public string Basis => SimulatedRack.Basis;

    public Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder) { IsBusy = () => true };
        int rows = rack.Fill(run.Sized(100_000), 5_000, [Lost]).Count;
        // So slow that the rebuild sees many changes.
        rack.Disks.ClientShare = 0.995;
        rack.StartKeepers();
        rack.Time.Run(TimeSpan.FromMinutes(1));
        long before = rack.Metadata.RowsWalked;
        rack.Repeat(TimeSpan.FromSeconds(30), () =>
        {
            if (!rack.Disks.Down.Remove(Flapping))
                rack.Disks.Down.Add(Flapping);
            return Task.FromResult(false);
        });

        rack.Lose([Lost]);
        ScaleRun.Note("minutes that the rebuild took", (rack.Disks.Written[^1].At - rack.Disks.Written[0].At).TotalMinutes);
        rack.Time.Run(TimeSpan.FromMinutes(30));

        run.AtMost(
            "times that walks read each row, until 30 minutes after it", (double)(rack.Metadata.RowsWalked - before) / rows, 2);
        return Task.CompletedTask;
    }
}
