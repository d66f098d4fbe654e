using Predastore.Shards;
using Predastore.Simulation.Tests.Raft;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Fresh seeds of two clusters. <c>PREDA_SEED=n</c> runs one, and shrinks it if it fails.</summary>
[Collection("seeds")]
[Trait("Tier", "CI")]
public sealed class ReplicationSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 8;
    private const int SeedsInCi = 16;

    [Fact]
    public void Two_clusters_should_keep_their_recovery_point_under_trouble_and_agree_after_it()
    {
        if (SeedRunner.Number("PREDA_SEED") is { } one)
        {
            SeedRunner.Run(() => RunOne(Draw(one)));
            return;
        }

        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInCi);
        output.WriteLine($"Seeds of two clusters: {range}");
        (TimeSpan before, int brought) = (Environment.CpuUsage.TotalTime, 0);
        (int seeds, ulong digest) = range.Run(seed =>
        {
            (ulong Digest, int Brought) run = TwoClusters.Run(Draw(seed));
            Interlocked.Add(ref brought, run.Brought);
            return run.Digest;
        }, seed => $"-l -s {seed}", SeedRunner.Until);
        output.WriteLine(
            $"{seeds} seeds, digest {digest:x16}, {brought} changes arrived, CPU {Environment.CpuUsage.TotalTime - before}");
        Assert.True(seeds < SeedsInTests || brought > seeds * 10, "the simulation hardly does anything");
    }

    // In this seed a site rejoins a primary that was restored meanwhile, and is then promoted.
    [Fact]
    public void Promoted_site_should_send_again_what_a_restore_has_lost() => SeedRunner.Run(() => RunOne(Draw(1204)));

    // In this seed lifecycle removes a replicated version, rewind puts it back, and a client deletes it before it is sent again.
    [Fact]
    public void Deletion_of_a_restored_version_should_reach_the_target() => SeedRunner.Run(() => RunOne(Draw(163)));

    // In this seed the source is restored, and the target is rolled back before it gets a token of the new chain.
    [Fact]
    public void Restored_source_should_send_again_what_a_rollback_of_its_target_has_lost()
        => SeedRunner.Run(() => RunOne(Draw(1073899711837)));

    // In this seed rewind puts a deleted object back, and a multipart upload replaces it while it is being sent.
    [Fact]
    public void Standby_should_keep_a_restored_object_that_its_recovery_point_covers()
        => SeedRunner.Run(() => RunOne(Draw(703730)));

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
