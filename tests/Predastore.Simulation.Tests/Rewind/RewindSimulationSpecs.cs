using System.Collections.Concurrent;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Fresh seeds of the rewind simulation.</summary>
[Collection("seeds")]
public sealed class RewindSimulationSpecs(ITestOutputHelper output)
{
    private const int SeedsInTests = 5, SeedsForCommonEvents = 20, SeedsInFullTier = 50, SeedsInLongRun = 1_000;

    private static readonly string[] CommonEvents =
    [
        "read of history", "read of a deleted bucket", "copy from history", "history expired", "history freed on request",
        "restore KeepNew", "restore Exact", "restore Undelete", "restore undone", "bucket undeleted", "incident undone",
        "recreated key named", "data evicted", "row evicted", "limited restore", "delayed restore", "delayed purge",
        "lost version given up", "lost version kept",
    ];

    private static readonly string[] RareEvents =
    [
        "clone KeepNew", "clone Exact", "clone Undelete", "restore of many keys", "restore of a long history",
        "restore skips a key", "delayed unlock", "future marks deleted", "delete marker removed", "evicted key named",
        "lost key named", "null version renamed",
    ];

    [Fact]
    public void History_should_equal_the_model_until_it_expires() => Run(SeedRange.Choose(SeedsInTests, SeedsInFullTier));

    [Fact]
    [Trait("Tier", "Long")]
    public void Long_run_should_reach_the_rare_events_too() => Run(SeedRange.Choose(SeedsInLongRun, SeedsInLongRun));

    private void Run(SeedRange range)
    {
        output.WriteLine($"Seeds of rewind: {range}");
        var reached = new ConcurrentBag<string>();
        TimeSpan before = Environment.CpuUsage.TotalTime;
        (int seeds, ulong digest) = range.Run(seed =>
        {
            (ulong Digest, HashSet<string> Reached) run = RewindSimulation.Run(seed);
            foreach (string kind in run.Reached)
                reached.Add(kind);
            return run.Digest;
        }, seed => $"-w {seed} {seed}", SeedRunner.Until);
        output.WriteLine($"{seeds} seeds, digest {digest:x16}, CPU {Environment.CpuUsage.TotalTime - before}");
        output.WriteLine($"Runs by event: {string.Join(' ', reached.Order(StringComparer.Ordinal).CountBy(kind => kind))}");
        output.WriteLine(range.UsedLimits);
        if (seeds >= SeedsForCommonEvents)
            Assert.Empty(CommonEvents.Concat(seeds >= SeedsInLongRun ? RareEvents : []).Except(reached));
    }
}
