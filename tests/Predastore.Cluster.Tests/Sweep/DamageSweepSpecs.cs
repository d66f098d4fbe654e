using System.Diagnostics;
using Predastore.Cluster.Tests.Chaos;
using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.Sweep;

/// <summary>
/// Damages every kind of file that a store writes, in every way. SWEEP_SEED chooses files, positions and the sample. The regular
/// expressions SWEEP_LAYOUTS, SWEEP_KINDS and SWEEP_DAMAGES choose cases. SWEEP_REPORT names a file for the results.
/// </summary>
[Collection(Alone.Name)]
public sealed class DamageSweepSpecs(ITestOutputHelper output)
{
    private static readonly string[] Layouts = [StoreLayout.OneDisk, StoreLayout.FourDisks, StoreLayout.ThreeNodes];

    private readonly int _seed = TestVariables.Number("SWEEP_SEED", 1);
    private readonly List<string> _failed = [];

    [Fact]
    public Task Sample_of_damaged_files_should_be_survived() => SweepAsync(TestVariables.Number("SWEEP_ROUNDS", 2));

    [SkippableFact]
    [Trait("Tier", "Long")]
    public Task Every_damage_of_every_kind_of_file_should_be_survived()
    {
        return SweepAsync(int.MaxValue);
    }

    // SWEEP_RESUME names the report of an interrupted run.
    private static IEnumerable<(string Damage, string Kind)> HeldBefore(string layout)
        => (Environment.GetEnvironmentVariable("SWEEP_RESUME") is { Length: > 0 } report ? File.ReadAllLines(report) : [])
            .Where(line => line.StartsWith($"held {layout} ", StringComparison.Ordinal))
            .SelectMany(line => line.Split('[', ']')[1].Split("; ")).Select(one => one.Split(' '))
            .Select(words => (words[0], DamageCase.KindOf(words[1])));

    private async Task SweepAsync(int roundsMax)
    {
        int[] counts = await Task.WhenAll(
            Layouts.Where(layout => TestVariables.Chooses("SWEEP_LAYOUTS", layout))
                .Select(layout => SweepAsync(layout, roundsMax)));

        Assert.True(counts.Sum() > 0, "the variables choose no case");
        Assert.True(_failed.Count == 0, $"SWEEP_SEED={_seed}\n{string.Join('\n', _failed)}");
    }

    private async Task<int> SweepAsync(string layout, int roundsMax)
    {
        using StoreLayout store = await StoreLayout.CreateAsync(layout);
        var image = new StoreImage(store);
        await image.BuildAsync();
        DamageCase[] cases = [.. SweepPlan.CasesOf(image, _seed)
            .Where(one => TestVariables.Chooses("SWEEP_KINDS", one.Kind))
            .Where(one => TestVariables.Chooses("SWEEP_DAMAGES", $"{one.Damage}"))
            .ExceptBy(HeldBefore(layout), one => ($"{one.Damage}", one.Kind))
            .OrderBy(one => SweepPlan.RandomFor(_seed, $"{layout} {one.Kind} {one.Damage}").Next())];
        DamageCase[][] rounds = [.. SweepPlan.RoundsOf(cases, store.IsRedundant).Take(roundsMax)];
        string[] kinds = [.. cases.Select(one => one.Kind).Distinct().Order(StringComparer.Ordinal)];
        Say($"{layout}: {rounds.Sum(round => round.Length)} of {cases.Length} cases in {rounds.Length} rounds; "
            + $"{kinds.Length} kinds: {string.Join(' ', kinds)}");
        foreach (DamageCase[] round in rounds)
        {
            string name = $"{layout} [{string.Join("; ", round.AsEnumerable())}]";
            long began = Stopwatch.GetTimestamp();
            try
            {
                string outcome = await new SweepRound(store, image, round).RunAsync();
                Say($"held {name}: {outcome} ({Stopwatch.GetElapsedTime(began).TotalSeconds:0} s)");
            }
            catch (Exception error)
            {
                Say($"FAILED {name}: {error.Message}\n{store.Hosts.Tails}");
                lock (_failed)
                    _failed.Add($"{name}: {error.Message}");
            }

            await store.Hosts.KillAllAsync();
        }

        return cases.Length;
    }

    private void Say(string text)
    {
        output.WriteLine(text);
        lock (_failed)
        {
            if (Environment.GetEnvironmentVariable("SWEEP_REPORT") is { Length: > 0 } report)
                File.AppendAllLines(report, [text]);
        }
    }
}
