using System.Collections.Concurrent;
using System.Diagnostics;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>Runs seeds and reports on them. <c>scripts/whole-store.sh</c> starts it in new namespaces, and sets its variables.</summary>
internal static class Program
{
    private const int Replays = 3;

    private static readonly string Results = Environment.GetEnvironmentVariable("WHOLE_STORE_RESULTS")!;

    public static async Task<int> Main()
    {
        long next = long.Parse(Environment.GetEnvironmentVariable("WHOLE_STORE_SEED")!) - 1;
        var time = TimeSpan.FromMinutes(TestVariables.Number("WHOLE_STORE_MINUTES", 0));
        int[]? steps = Environment.GetEnvironmentVariable("WHOLE_STORE_STEPS") is { Length: > 0 } list ? [.. list.Split(',').Select(int.Parse)] : null;
        var clock = Stopwatch.StartNew();
        ConcurrentQueue<Outcome> outcomes = [];
        await Task.WhenAll(Enumerable.Range(0, time == TimeSpan.Zero ? 1 : TestVariables.Number("WHOLE_STORE_JOBS", 3)).Select(_ => Task.Run(async () =>
        {
            do
            {
                var plan = Plan.Of(Interlocked.Increment(ref next));
                plan = plan with { Steps = [.. plan.Steps.Where(step => steps?.Contains(step.Number) != false)] };
                Outcome outcome = await Run.ExecuteAsync(plan, Path.Combine(Results, $"{plan.Seed}"), keepsAlways: true);
                outcomes.Enqueue(outcome);
                Console.WriteLine($"{(outcome.Finding is null ? "ok    " : "FAILED")} seed {plan.Seed} ({outcome.Time.TotalSeconds:0} s): {plan.Deployment}"
                    + (outcome.Finding is null ? "" : $"\n  at step {outcome.LastStep} of {plan.Steps.Count}, {outcome.Finding.Message}"));
            }
            while (clock.Elapsed < time);
        })));

        ReportPairs(outcomes);
        Outcome[] failed = [.. outcomes.Where(outcome => outcome.Finding is not null)];
        DateTime end = DateTime.UtcNow.AddMinutes(TestVariables.Number("WHOLE_STORE_SHRINK_MINUTES", 0));
        foreach (Outcome outcome in failed.DistinctBy(one => one.Finding!.Kind))
            await ExplainAsync(outcome, end);
        Console.WriteLine($"{outcomes.Count - failed.Length} passed, {failed.Length} failed");
        return failed.Length == 0 ? 0 : 1;
    }

    private static void ReportPairs(IEnumerable<Outcome> outcomes)
    {
        string[] features = [.. outcomes.SelectMany(outcome => outcome.Features).Distinct().Order()];
        (int Runs, string Pair)[] pairs =
        [
            .. from first in features
               from second in features.SkipWhile(one => one != first).Skip(1)
               select (outcomes.Count(one => one.Features.Contains(first) && one.Features.Contains(second)), $"{first} + {second}"),
        ];
        string file = Path.Combine(Results, "pairs.txt");
        File.WriteAllLines(file, pairs.Order().Select(pair => $"{pair.Runs,4} {pair.Pair}"));
        Console.WriteLine($"The runs used {features.Length} features, and combined {pairs.Count(pair => pair.Runs > 0)} of their "
            + $"{pairs.Length} pairs: {file}");
    }

    private static async Task ExplainAsync(Outcome first, DateTime end)
    {
        (Plan plan, string directory) = (first.Plan, Path.Combine(Results, $"{first.Plan.Seed}"));
        async Task<bool?> FailsAsync(IReadOnlyList<Step> steps) => DateTime.UtcNow > end ? null
            : (await Run.ExecuteAsync(plan with { Steps = steps }, Path.Combine(directory, "replay"), keepsAlways: false)).Finding?.Kind
                == first.Finding!.Kind;

        IReadOnlyList<Step> steps = [.. plan.Steps.Where(step => step.Number <= first.LastStep)];
        bool?[] replays = await Task.WhenAll(Enumerable.Range(0, Replays).Select(_ => FailsAsync(steps)));
        if (replays.Contains(true))
            steps = await Shrinker.ShrinkAsync(steps, FailsAsync);
        Console.WriteLine($"""

            Seed {plan.Seed}: {first.Finding!.Kind}. It recurred in {replays.Count(one => one == true)} of {replays.Count(one => one is not null)} replays.
              Steps: {string.Join(", ", steps.Select(step => $"{step.Number} {step.Operation.Name}"))}
              Replay: scripts/whole-store.sh --seed {plan.Seed} --steps {string.Join(',', steps.Select(step => step.Number).DefaultIfEmpty())}
              Requests and logs: {directory}
            """);
    }
}
