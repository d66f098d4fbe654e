using Predastore.Shards;
using Predastore.Simulation.Tests.Raft;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Fresh seeds of two clusters. <c>PREDA_SEED=n</c> runs one, and shrinks it if it fails.</summary>
[Collection("seeds")]
[Trait("Tier", "Full")]
public sealed class ReplicationSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 8;
    private const int SeedsInFullTier = 16;

    [Fact]
    public void Two_clusters_should_keep_their_recovery_point_under_trouble_and_agree_after_it()
    {
        if (SeedRunner.Number("PREDA_SEED") is { } one)
        {
            SeedRunner.Run(() => RunOne(Draw(one)));
            return;
        }

        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInFullTier);
        output.WriteLine($"Seeds of two clusters: {range}");
        (TimeSpan before, int brought, int rejoins) = (Environment.CpuUsage.TotalTime, 0, 0);
        (int seeds, ulong digest) = range.Run(seed =>
        {
            (ulong Digest, int Brought, int Rejoins) run = TwoClusters.Run(Draw(seed));
            Interlocked.Add(ref brought, run.Brought);
            Interlocked.Add(ref rejoins, run.Rejoins);
            return run.Digest;
        }, seed => $"-l -s {seed}", SeedRunner.Until);
        output.WriteLine(
            $"{seeds} seeds, digest {digest:x16}, {brought} changes arrived, {rejoins} rejoins completed, "
            + $"CPU {Environment.CpuUsage.TotalTime - before}");
        output.WriteLine(range.UsedLimits);
        Assert.True(Draw(range.First).Lean != PlantedBug.None || rejoins >= seeds / 8 * 2, "too few rejoins have completed");
        Assert.True(seeds < SeedsInTests || brought > seeds * 10, "the simulation hardly does anything");
    }

    private static ReplicationSettings Draw(ulong seed)
    {
        string? bug = Environment.GetEnvironmentVariable("PREDA_BUG"), lean = Environment.GetEnvironmentVariable("PREDA_LEAN");
        ReplicationSettings settings = ReplicationSettings.Draw(
            seed, Enum.Parse<PlantedBug>(bug ?? lean ?? nameof(PlantedBug.None)), bug is not null);
        if (Environment.GetEnvironmentVariable("PREDA_TROUBLES") is { } names)
            settings =
                settings with { Troubles = [.. names.Split(',').Where(one => one != "").Select(Enum.Parse<ReplicationTrouble>)] };
        return settings with { TroubledMs = (int?)SeedRunner.Number("PREDA_UNTIL") ?? settings.TroubledMs };
    }

    private static InvariantException? FaultOf(ReplicationSettings settings)
        => Record.Exception(() => TwoClusters.Run(settings)) as InvariantException;

    private void RunOne(ReplicationSettings settings)
    {
        if (FaultOf(settings) is not { } found)
        {
            output.WriteLine($"{settings}: all holds");
            return;
        }

        while (!ReplicationWorld.Traces && settings.Smaller().FirstOrDefault(smaller => FaultOf(smaller) is not null) is { } next)
            settings = next;
        output.WriteLine($"shrunk to: PREDA_UNTIL={settings.TroubledMs} PREDA_TROUBLES={string.Join(',', settings.Troubles)}");
        throw found;
    }
}
