using Predastore.Actors.Objects;
using Predastore.Benchmarks.Scale.Rack;
using Predastore.Shards.Crypto;

namespace Predastore.Benchmarks.Scale;

internal sealed class PlanLine : IScaleLine
{
    private const int Plans = 20_000;

    public int Number => 6;

    public string Title => "Choosing the disks of a PUT";

    public string Basis => "real classes";

    public Task RunAsync(ScaleRun run)
    {
        ObjectHash[] hashes = [.. Enumerable.Range(1, Plans).Select(i => ObjectHash.Compute(Guid.Empty, (ulong)i))];
        HashSet<uint> none = [];
        foreach (uint hosts in (uint[])[16, 100])
        {
            using var rack = new SimulatedRack(run.Folder, hosts);
            double best = Enumerable.Range(0, 5).Min(_ =>
            {
                TimeSpan before = ScaleRun.Cpu;
                foreach (ObjectHash hash in hashes)
                    UploadPlan.Make(rack.View, hash, rack.Disks.IsUsable, none);
                return (ScaleRun.Cpu - before).TotalMicroseconds / Plans;
            });
            run.AtMost($"CPU of a plan with {rack.View.Ring.Members.Count} disks", best, 50, "us");
        }

        return Task.CompletedTask;
    }
}
