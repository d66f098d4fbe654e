using Predastore.Actors.Client;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Benchmarks.Scale.Rack;

namespace Predastore.Benchmarks.Scale;

internal sealed class ChatterLine : IScaleLine
{
    private const uint Hosts = 100;

    // Frames and TLS records around a question and its answer.
    private const int EnvelopeBytes = 250;

    public int Number => 16;

    public string Title => "What an idle node without a replica receives, among 100 nodes with 1,200 disks";

    public string Basis => "real queries on a simulated clock; the rest is computed, and Akka's membership is left out";

    public Task RunAsync(ScaleRun run)
    {
        using var rack = new SimulatedRack(run.Folder, Hosts);
        rack.Fill(2000, 5_000, []);
        rack.Metadata.IsLocal = false;
        var reader = new ClusterReader(rack.Metadata, rack.Time);
        var span = TimeSpan.FromMinutes(10);
        ClusterView? view = null;
        rack.Repeat(TimeSpan.FromSeconds(3), async () => (view = await reader.ReadAsync(view, CancellationToken.None)) is null);
        rack.Time.Run(span);

        double rows = (rack.Metadata.AnswerBytes + (rack.Metadata.Queries * EnvelopeBytes)) / span.TotalSeconds;
        // Every 30 s it asks each node for its clock, and is asked by each. Every 4 minutes it asks each disk, and is asked for
        // its own.
        int clock = new LoadReport { ClockMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() }.CalculateSize() + EnvelopeBytes;
        double probes = (2.0 * (Hosts - 1) * clock / 30) + (2.0 * Hosts * SimulatedRack.DisksPerHost * EnvelopeBytes / 240);
        ScaleRun.Note("rows of the cluster", rows / 1000, "KB/s");
        run.AtMost("with the checks of clocks and disks", (rows + probes) / 1000, 10, "KB/s");
        return Task.CompletedTask;
    }
}
