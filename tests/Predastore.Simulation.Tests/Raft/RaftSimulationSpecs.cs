using Predastore.Actors.Raft.Core;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Raft;

/// <summary>Fresh seeds of whole groups. The README lists the variables that choose other ones.</summary>
[Collection("seeds")]
public sealed class RaftSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 100;
    private const int SeedsInFullTier = 400;

    [Fact]
    public void Group_should_keep_its_invariants_under_trouble_and_work_again_after_it()
    {
        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInFullTier);
        output.WriteLine($"Seeds of Raft groups: {range}");
        TimeSpan before = Environment.CpuUsage.TotalTime;
        (long acknowledged, long reads, long old) = (0, 0, 0);
        (int seeds, ulong digest) = range.Run(seed =>
        {
            RaftSimulation simulation = Run(seed);
            Interlocked.Add(ref acknowledged, simulation.Acknowledged);
            Interlocked.Add(ref reads, simulation.ReadsServed);
            Interlocked.Add(ref old, simulation.HistoryReads);
            return simulation.Digest.Value;
        }, seed => $"-r {seed} {seed}", SeedRunner.Until);
        output.WriteLine(
            $"{seeds} seeds, digest {digest:x16}, {acknowledged} commands, {reads} reads, "
            + $"{old} reads of a history, CPU {Environment.CpuUsage.TotalTime - before}");
        Assert.True(
            seeds < SeedsInTests || (acknowledged > seeds * 20 && reads > seeds * 20 && old > seeds),
            "the simulation hardly does anything");
    }

    private static RaftSimulation Run(ulong seed)
    {
        _ = Enum.TryParse(Environment.GetEnvironmentVariable("PREDA_LEAN"), out RaftFault lean);
        var simulation = new RaftSimulation(SimSettings.Draw(seed, lean) with { Fault = RaftFault.None });
        simulation.Run();
        return simulation;
    }
}
