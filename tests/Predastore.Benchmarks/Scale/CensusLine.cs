using Predastore.Actors.Maintenance;
using Predastore.Benchmarks.Scale.Rack;

namespace Predastore.Benchmarks.Scale;

internal sealed class CensusLine : IScaleLine
{
    public int Number => 15;

    public string Title => "A census whose node is killed";

    public string Basis => SimulatedRack.Basis;

    public Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder, hosts: 11);
        int rows = rack.Fill(run.Sized(250_000), 5_000, []).Count;
        (uint? next, long longest, long counted) = (0, 0, 0);
        TimeSpan before = ScaleRun.Cpu;
        rack.Repeat(TimeSpan.FromDays(1), async () =>
        {
            var census = new Census(1, rack.Metadata, rack.Disks, rack.View, next) { RowsOfStep = run.Sized(10_000) };
            CensusResult step = await census.RunAsync(CancellationToken.None);
            (next, longest, counted) = (step.Next, Math.Max(longest, step.Rows), counted + step.Rows);
            return next is not null;
        });
        rack.Time.Run(TimeSpan.FromHours(12), () => next is null);

        ScaleRun.Note("CPU for each object", (ScaleRun.Cpu - before).TotalMicroseconds / rows, "us");
        run.AtLeast("objects counted", counted, rows);
        run.AtMost("the longest step, which a kill repeats", 100.0 * longest / rows, 5, "%");
        return Task.CompletedTask;
    }
}
