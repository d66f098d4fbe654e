using Predastore.Simulation.Tests.Raft;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// Fresh seeds of whole clusters. <c>PREDA_SEED=n</c> runs one and shrinks it if it fails. The README lists the other variables.
/// </summary>
[Collection("seeds")]
public sealed class ClusterSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 12;
    private const int SeedsInFullTier = 32;

    [Fact]
    public void Cluster_should_keep_what_it_acknowledged_under_trouble_and_converge_after_it()
    {
        if (SeedRunner.Number("PREDA_SEED") is { } one)
        {
            SeedRunner.Run(() => RunOne(one));
            return;
        }

        SeedRange range = SeedRange.Choose(SeedsInTests, SeedsInFullTier);
        output.WriteLine($"Seeds of clusters: {range}");
        TimeSpan before = Environment.CpuUsage.TotalTime;
        (long definite, long all, long undecided, long flips, long converted, long staged) = (0, 0, 0, 0, 0, 0);
        long reclaimed = 0, reclaimedInTrouble = 0;
        (int seeds, ulong digest) = range.Run(seed =>
        {
            using ClusterSimulation simulation = Seeds.Run(Seeds.Draw(seed));
            Interlocked.Add(ref definite, simulation.Done.Definite);
            Interlocked.Add(ref all, simulation.Done.All);
            Interlocked.Add(ref undecided, simulation.History.Undecided);
            Interlocked.Add(ref flips, simulation.Flips);
            Interlocked.Add(ref converted, simulation.Compression.Converted);
            Interlocked.Add(ref staged, simulation.Compression.Staged);
            Interlocked.Add(ref reclaimed, simulation.Reclaimed.All);
            Interlocked.Add(ref reclaimedInTrouble, simulation.Reclaimed.InTrouble);
            return simulation.Digest.Value;
        }, seed => $"-s {seed}", SeedRunner.Until);
        output.WriteLine(
            $"{seeds} seeds, digest {digest:x16}, {definite} of {all} operations answered, {undecided} histories undecided, "
            + $"{flips} shards damaged, {converted} rows converted, {staged} keys staged, "
            + $"{reclaimed} versions deleted at a source ({reclaimedInTrouble} amid faults), "
            + $"CPU {Environment.CpuUsage.TotalTime - before}");
        output.WriteLine(range.UsedLimits);
        Assert.True(seeds < SeedsInTests || definite > seeds * 60, "the simulation hardly does anything");
        Assert.True(undecided * 1000 <= all, "too many histories were not decided");
    }

    private void RunOne(ulong seed)
    {
        ClusterSettings settings = Seeds.Override(
            Environment.GetEnvironmentVariable("PREDA_BUG") is { Length: > 0 } bug ? ClusterSettings.Draw(seed, bug) : Seeds.Draw(seed));
        try
        {
            using ClusterSimulation simulation = Seeds.Run(settings);
            output.WriteLine($"{settings}: {simulation.Done.Definite} of {simulation.Done.All} operations answered, digest {simulation.Digest.Value:x16}");
        }
        catch (InvariantException found)
        {
            ClusterSettings small = Shrinker.Shrink(settings, out InvariantException smallest);
            output.WriteLine($"shrunk to: {small}\n  PREDA_SEED={seed} PREDA_UNTIL={small.TroubledMs} PREDA_TROUBLES={string.Join(',', small.Troubles)}\n{smallest.Message}");
            throw new InvariantException(found.Message);
        }
    }
}

/// <summary>Runs of single seeds.</summary>
internal static class Seeds
{
    /// <summary>What a seed draws; with PREDA_LEAN it leans towards what a bug needs, and has it not.</summary>
    public static ClusterSettings Draw(ulong seed)
        => ClusterSettings.Draw(seed, Environment.GetEnvironmentVariable("PREDA_LEAN") ?? "") with { Bug = "" };

    /// <summary>Runs a seed to its end.</summary>
    /// <exception cref="InvariantException">Something did not hold.</exception>
    public static ClusterSimulation Run(ClusterSettings settings)
    {
        var simulation = new ClusterSimulation(settings);
        try
        {
            simulation.Run();
            return simulation;
        }
        catch
        {
            simulation.Dispose();
            throw;
        }
    }

    public static bool Fails(ClusterSettings settings, out InvariantException? found)
    {
        try
        {
            Run(settings).Dispose();
            found = null;
            return false;
        }
        catch (InvariantException violation)
        {
            found = violation;
            return true;
        }
    }

    /// <summary>A shrunk seed: PREDA_UNTIL and PREDA_TROUBLES.</summary>
    public static ClusterSettings Override(ClusterSettings settings)
    {
        if (SeedRunner.Number("PREDA_UNTIL") is { } until)
            settings = settings with { TroubledMs = (int)until };
        if (Environment.GetEnvironmentVariable("PREDA_TROUBLES") is { } troubles)
            settings = settings with { Troubles = [.. troubles.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Enum.Parse<Trouble>)] };
        return settings;
    }
}

/// <summary>Makes a failing seed smaller: fewer kinds of faults and less time, while anything still fails.</summary>
internal static class Shrinker
{
    public static ClusterSettings Shrink(ClusterSettings settings, out InvariantException smallest)
    {
        Seeds.Fails(settings, out InvariantException? found);
        smallest = found ?? new InvariantException("it does not fail any more");
        for (bool smaller = true; smaller;)
        {
            smaller = false;
            IEnumerable<ClusterSettings> tries = settings.Troubles
                .Select(trouble => settings with { Troubles = [.. settings.Troubles.Where(t => t != trouble)] })
                .Append(settings with { TroubledMs = settings.TroubledMs / 2 })
                .Append(settings with { TroubledMs = settings.TroubledMs * 3 / 4 });
            foreach (ClusterSettings next in tries)
            {
                if (next.TroubledMs < 500 || !Seeds.Fails(next, out found))
                    continue;
                (settings, smallest, smaller) = (next, found!, true);
                break;
            }
        }

        return settings;
    }
}
