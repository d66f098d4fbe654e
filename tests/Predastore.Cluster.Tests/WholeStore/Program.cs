using System.Collections.Concurrent;
using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>Runs seeds and reports on them. <c>scripts/whole-store.sh</c> starts it in new namespaces.</summary>
internal static class Program
{
    private const int Replays = 3;

    // About what the start of a run and its last checks each take.
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(25);

    /// <summary>The directory of this series of seeds.</summary>
    public static string Results => Path.GetFullPath(Environment.GetEnvironmentVariable("WHOLE_STORE_RESULTS")!);

    public static async Task<int> Main()
    {
        long seed = TestVariables.Number("WHOLE_STORE_SEED", 1) - 1;
        int minutes = TestVariables.Number("WHOLE_STORE_MINUTES", 0);
        int jobs = minutes == 0 ? 1 : TestVariables.Number("WHOLE_STORE_JOBS", 1);
        ConcurrentQueue<Outcome> outcomes = [];
        await Parallel.ForEachAsync(
            TestVariables.Number("WHOLE_STORE_FAILED", 0) == 1 ? Seeds.Failed("whole-store") : [],
            new ParallelOptions { MaxDegreeOfParallelism = jobs },
            async (old, _) => outcomes.Enqueue(await RunAsync(Plan.Of((long)old))));

        DateTime lastStep = minutes == 0 ? DateTime.MaxValue : DateTime.UtcNow.AddMinutes(minutes) - Margin;
        await Task.WhenAll(Enumerable.Range(0, jobs).Select(async _ =>
        {
            do
                outcomes.Enqueue(await RunAsync(Plan.Of(Interlocked.Increment(ref seed)) with { End = lastStep }));
            while (minutes > 0 && DateTime.UtcNow + Margin < lastStep);
        }));

        ReportPairs(outcomes);
        Outcome[] failed = [.. outcomes.Where(outcome => outcome.Finding is not null)];
        DateTime end = DateTime.UtcNow.AddMinutes(TestVariables.Number("WHOLE_STORE_SHRINK_MINUTES", 0));
        foreach (Outcome outcome in failed.DistinctBy(one => one.Finding!.Kind))
            await ExplainAsync(outcome, end);
        Console.WriteLine($"{outcomes.Count - failed.Length} passed, {failed.Length} failed");
        return failed.Length == 0 ? 0 : 1;
    }

    private static async Task<Outcome> RunAsync(Plan plan)
    {
        if (Environment.GetEnvironmentVariable("WHOLE_STORE_STEPS") is { Length: > 0 } numbers)
            plan = plan with { Steps = [.. plan.Steps.Where(step => numbers.Split(',').Contains($"{step.Number}"))] };
        Outcome outcome = await Run.ExecuteAsync(plan, Path.Combine(Results, $"{plan.Seed}"));
        string line = $"seed {plan.Seed}, {outcome.LastStep} steps in {outcome.Time.TotalSeconds:0} s: {plan.Deployment}";
        Console.WriteLine(outcome.Finding is null ? $"ok     {line}" : $"FAILED {line}\n  {outcome.Finding.Message}");
        return outcome;
    }

    private static void ReportPairs(IEnumerable<Outcome> outcomes)
    {
        string[] features = [.. outcomes.SelectMany(outcome => outcome.Features).Distinct().Order()];
        (int Runs, string Pair)[] pairs =
        [
            .. from first in features
               from second in features.SkipWhile(one => one != first).Skip(1)
               select (outcomes.Count(one => one.Features.IsSupersetOf([first, second])), $"{first} + {second}"),
        ];
        string file = Path.Combine(Results, "pairs.txt");
        File.WriteAllLines(file, pairs.Order().Select(pair => $"{pair.Runs,4} {pair.Pair}"));
        Console.WriteLine($"The runs used {features.Length} features, and combined {pairs.Count(pair => pair.Runs > 0)} of their "
            + $"{pairs.Length} pairs: {file}");
    }

    private static async Task ExplainAsync(Outcome first, DateTime end)
    {
        (Plan plan, string directory) = (first.Plan, Path.Combine(Results, $"{first.Plan.Seed}"));
        int attempts = 0;
        async Task<bool?> FailsAsync(IReadOnlyList<Step> steps) => DateTime.UtcNow >= end ? null
            : (await Run.ExecuteAsync(
                plan with { Steps = steps, End = DateTime.MaxValue },
                Path.Combine(directory, $"replay-{Interlocked.Increment(ref attempts)}"))).Finding?.Kind == first.Finding!.Kind;

        IReadOnlyList<Step> steps = [.. plan.Steps.Where(step => step.Number <= first.LastStep)];
        bool?[] replays = await Task.WhenAll(Enumerable.Range(0, Replays).Select(_ => FailsAsync(steps)));
        if (replays.Contains(true))
            steps = await Shrinker.ShrinkAsync(steps, FailsAsync);
        string numbers = string.Join(',', steps.Select(step => step.Number).DefaultIfEmpty());
        string recurrence = replays[0] is null ? "There was no time to replay it"
            : $"It recurred in {replays.Count(one => one == true)} of {Replays} replays";
        Console.WriteLine($"""

            Seed {plan.Seed}: {first.Finding!.Kind}. {recurrence}.
              Steps: {string.Join(", ", steps.Select(step => $"{step.Number} {step.Operation.Name}"))}
              Replay: scripts/whole-store.sh --seed {plan.Seed} --steps {numbers}
              Requests and logs: {directory}
            """);
    }
}
