using Predastore.Actors.Raft;
using Predastore.Benchmarks.Scale;

namespace Predastore.Benchmarks.Apply;

/// <summary>
/// <c>bench.sh apply</c>: the CPU time of each stage of the metadata applier for one object, beside the single thread of version
/// 0.5.0. The two take turns, and each figure is the median of its rounds.
/// </summary>
internal static class ApplyProgram
{
    private const int Objects = 16_000, Rounds = 5, WarmRounds = 2;
    private const double ShareMax = 0.25;

    private static readonly Operation[] Operations =
    [
        new("PUT 8+3", (log, keys) => log.Puts(RackLog.Plain, keys), HasGoal: true),
        new("overwrite 8+3", (log, keys) => log.Puts(RackLog.Plain, keys.Reverse()), HasGoal: true),
        new("DELETE 8+3", (log, keys) => log.Deletes(keys)),
        new("PUT 8+3, versioned", (log, keys) => log.Puts(RackLog.Versioned, keys)),
        new("PUT 1 KiB", (log, keys) => log.Puts(RackLog.Plain, keys, 1 << 10)),
    ];

    /// <param name="release">The directory with the assemblies of 0.5.0.</param>
    /// <param name="folder">An empty directory.</param>
    public static int Run(string release, string folder)
    {
        var run = new ScaleRun(folder, share: 1);
        using Applier released = Start(new ReleasedApplier(release, Path.Combine(folder, "released")));
        using PipelinedApplier current = Start(new PipelinedApplier(Path.Combine(folder, "current")));
        var costs = Operations.ToDictionary(one => one, _ => new List<(Cost[] Released, Cost[] Current)>());
        for (int round = 0; round < WarmRounds + Rounds; round++)
        {
            foreach (Operation operation in Operations)
                costs[operation].Add((Measure(released, operation, round), Measure(current, operation, round)));
        }

        foreach (Operation operation in Operations)
            Report(run, operation, costs[operation][WarmRounds..]);
        foreach (Operation operation in Operations[1..^1])
            ReportCold(run, operation, released, current);
        Console.WriteLine($"{run.Missed} goals missed");
        return run.Missed == 0 ? 0 : 1;
    }

    private static T Start<T>(T applier)
        where T : Applier
    {
        applier.Open();
        applier.Apply(applier.Log.Setup());
        return applier;
    }

    // The last cost is that of the prefetch.
    private static Cost[] Measure(Applier applier, Operation operation, int round)
    {
        IEnumerable<long> keys = Enumerable.Range(round * Objects, Objects)
            .Select(number => number * 387_420_489L % 1_000_000_007);
        List<Entry> entries = operation.Make(applier.Log, keys);
        string[] threads = [.. applier.SerialThreads, ApplierThreads.Prefetch];
        GC.Collect();
        (double Us, long Reads)[] before = [.. threads.Select(Applier.CostOf)];
        applier.Apply(entries);
        return [.. threads.Zip(before, (thread, earlier) => Applier.CostOf(thread) is var (us, reads)
            ? new Cost(thread, (us - earlier.Us) / Objects, (double)(reads - earlier.Reads) / Objects)
            : default)];
    }

    private static void Report(ScaleRun run, Operation operation, List<(Cost[] Released, Cost[] Current)> rounds)
    {
        Console.WriteLine(operation.Name);
        double released = Median(rounds.Select(round => round.Released[0].Us));
        double[] stages = [.. rounds[0].Current.Select((_, stage) => Median(rounds.Select(round => round.Current[stage].Us)))];
        ScaleRun.Note("the one thread of 0.5.0", released, "us");
        foreach ((Cost stage, double us) in rounds[0].Current.Zip(stages))
            ScaleRun.Note(stage.Thread, us, "us");
        const string Share = "busiest serial stage, as a share of 0.5.0";
        double share = stages.SkipLast(1).Max() / released;
        if (operation.HasGoal)
            run.AtMost(Share, share, ShareMax);
        else
            ScaleRun.Note(Share, share);
    }

    // The keys are those of the first round, so the rows that each operation needs are in the oldest files.
    private static void ReportCold(ScaleRun run, Operation operation, Applier released, PipelinedApplier current)
    {
        Console.WriteLine($"{operation.Name}, with cold caches: file reads for each object");
        released.Cool();
        current.Cool();
        ScaleRun.Note("the one thread of 0.5.0", Measure(released, operation, round: 0)[0].Reads);
        long before = current.SerialReads;
        Cost[] stages = Measure(current, operation, round: 0);
        ScaleRun.Note(stages[^1].Thread, stages[^1].Reads);
        run.AtMost("database reads of the serial stages, for all objects together", current.SerialReads - before, 0);
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(Rounds / 2);

    private sealed record Operation(string Name, Func<RackLog, IEnumerable<long>, List<Entry>> Make, bool HasGoal = false);

    private readonly record struct Cost(string Thread, double Us, double Reads);
}
