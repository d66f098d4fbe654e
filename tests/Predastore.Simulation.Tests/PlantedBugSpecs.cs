using System.Collections.Concurrent;
using Predastore.Actors.Raft.Core;
using Predastore.Shards;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Rewind;
using Predastore.Simulation.Tests.Store;
using Predastore.Simulation.Tests.Store.Recovery;
using Xunit;
using Xunit.Abstractions;

namespace Predastore.Simulation.Tests;

/// <summary>
/// Every planted bug is found, because a simulation that misses them proves nothing. A change of timing moves the seeds that find
/// a bug, so the test searches for one. With <c>PREDA_HUNT=1</c> it counts the seeds of PREDA_SEEDS that find each bug.
/// </summary>
[Collection("seeds")]
[Trait("Tier", "Gate")]
public sealed class PlantedBugSpecs(ITestOutputHelper output)
{
    // Far more seeds than the rarest bug needs on average, so that no search ends by bad luck.
    private const ulong RaftSeedsMax = 20_000;
    private const ulong ClusterSeedsMax = 500;

    /// <summary>Where a search begins, if not at 1. An outdated hint only costs time.</summary>
    private static readonly Dictionary<string, ulong> Hints = new()
    {
        [nameof(RaftFault.HeartbeatCommitUnbounded)] = 51,
        [nameof(RaftFault.OverlappingMembership)] = 79,
        [nameof(RaftFault.LeaseRead)] = 75,
        [nameof(RaftFault.MembershipBeforeOwnTerm)] = 511,
        [nameof(PlantedBug.ClosedSessionApplied)] = 22,
        [nameof(PlantedBug.NonceKept)] = 15,
        [nameof(PlantedBug.CopyWithOldKey)] = 29,
        [nameof(PlantedBug.HeadersNotReadAgain)] = 11,
        [nameof(PlantedBug.UnknownLockIgnored)] = 4,
        [nameof(PlantedBug.StaleListingMerged)] = 87,
        [nameof(PlantedBug.HealedUnseen)] = 84,
        [nameof(PlantedBug.LoneMarkerExpiredEarly)] = 41,
        [nameof(PlantedBug.FailedSyncIgnored)] = 18,
        [nameof(PlantedBug.CopyNotCounted)] = 3,
        [nameof(PlantedBug.LateWriteApplied)] = 18,
        [nameof(PlantedBug.HostsNotCounted)] = 14,
        [nameof(PlantedBug.LogMarkIgnored)] = 10,
        [nameof(PlantedBug.WriteIdsReused)] = 84,
    };

    private static readonly Dictionary<string, ulong> LinkHints = new()
    {
        [nameof(PlantedBug.NewTargetNotWalked)] = 10,
        [nameof(PlantedBug.LostWriteNotCopied)] = 7,
        [nameof(PlantedBug.ReplacedNullForgotten)] = 44,
        [nameof(PlantedBug.ClockNotRaised)] = 10,
        [nameof(PlantedBug.SettingsNotAwaited)] = 388,
        [nameof(PlantedBug.RollbackNotDetected)] = 8,
        [nameof(PlantedBug.LinkIgnoresLock)] = 13,
        [nameof(PlantedBug.OwnProtectionForgotten)] = 17,
        [nameof(PlantedBug.LinkedMarkerExpiredEarly)] = 144,
        [nameof(PlantedBug.PendingVersionExpired)] = 3,
        [nameof(PlantedBug.NoFloor)] = 12,
        [nameof(PlantedBug.ForbiddenDeletionTaken)] = 13,
    };

    public static TheoryData<string> Bugs => [.. Names.Where(name => !IsOfLinks(name))];

    /// <summary>The floor hides these bugs from nearly all seeds of two clusters. The laws have no floor.</summary>
    private static readonly string[] OfLaws = [nameof(PlantedBug.NoGrave), nameof(PlantedBug.RetentionByLastWrite)];

    private static readonly string[] OfRewind =
        [nameof(PlantedBug.RewindSinceKept), nameof(PlantedBug.RewindReferenceMissing), nameof(PlantedBug.RewindLockIgnored)];

    /// <summary>No simulation reads MinIO's drives. The cluster tests plant these bugs in real servers.</summary>
    private static readonly string[] OfRealServers = [nameof(PlantedBug.MinioShardsSwapped)];

    public static TheoryData<string> BugsOfRewind => [.. OfRewind];

    public static TheoryData<string> BugsOfLaws => [.. OfLaws];

    public static TheoryData<string> BugsOfLinks => [.. Names.Where(IsOfLinks).Except(OfLaws).Append(nameof(PlantedBug.ClockNotRaised))];

    private static IEnumerable<string> Names
        => Enum.GetNames<RaftFault>().Concat(Enum.GetNames<PlantedBug>())
            .Except([nameof(PlantedBug.None), .. OfRewind, .. OfRealServers]);

    [Theory]
    [MemberData(nameof(Bugs))]
    public void Planted_bug_should_be_found(string bug) => Hunt(bug, Hints.GetValueOrDefault(bug, 1UL), (seed, planted) =>
    {
        if (Enum.TryParse(bug, out RaftFault fault))
            new RaftSimulation(SimSettings.Draw(seed, fault) with { Fault = planted ? fault : RaftFault.None }).Run();
        else if (RecoveryPlan.ActionFor(bug) is not null)
            RecoverySimulation.Run(RecoveryPlan.Draw(seed, bug, planted));
        else
            Seeds.Run(ClusterSettings.Draw(seed, bug) with { Bug = planted ? bug : "" }).Dispose();
    });

    [Theory]
    [MemberData(nameof(BugsOfLinks))]
    public void Planted_bug_of_links_should_be_found(string bug) => Hunt(
        bug, LinkHints.GetValueOrDefault(bug, 2UL),
        (seed, planted) => TwoClusters.Run(ReplicationSettings.Draw(seed, Enum.Parse<PlantedBug>(bug), planted)));

    [Theory]
    [MemberData(nameof(BugsOfLaws))]
    public void Planted_bug_of_links_should_break_the_laws_of_merge(string bug) => Hunt(
        bug, 1, (seed, planted) => MergeLaws.Check(ReplicationSettings.Draw(seed, Enum.Parse<PlantedBug>(bug), planted), 30, []));

    [Theory]
    [MemberData(nameof(BugsOfRewind))]
    public void Planted_bug_of_rewind_should_be_found(string bug)
        => Hunt(bug, 1, (seed, planted) => RewindSimulation.Run(seed, planted ? Enum.Parse<PlantedBug>(bug) : PlantedBug.None));

    private static bool IsOfLinks(string bug)
        => Enum.TryParse(bug, out PlantedBug planted) && planted is >= PlantedBug.CompleteNotDue and <= PlantedBug.RollbackNotDetected;

    private void Hunt(string bug, ulong hint, Action<ulong, bool> run)
    {
        if (SeedRunner.Number("PREDA_HUNT") is null)
            SeedRunner.Run(() => Search(bug, hint, run));
        else
            Count(bug, run);
    }

    private void Search(string bug, ulong hint, Action<ulong, bool> run)
    {
        ulong end = hint + (Enum.TryParse(bug, out RaftFault _) ? RaftSeedsMax : ClusterSeedsMax);
        for (ulong seed = hint; seed < end; seed++)
        {
            if (Find(run, seed) is not { } what)
                continue;

            // A long search could meet another fault and take it for this bug.
            if (seed != hint && Find(run, seed, planted: false) is { } other)
                Assert.Fail($"Seed {seed} fails without a planted bug too. Run it with PREDA_LEAN={bug}: {other}");
            output.WriteLine($"{bug} is found by seed {seed}: {what}");
            return;
        }

        Assert.Fail($"No seed from {hint} to {end - 1} finds {bug}. A check is gone, or the simulation no longer gets there.");
    }

    private void Count(string bug, Action<ulong, bool> run)
    {
        SeedRange range = SeedRange.Choose(100, 100);
        var finding = new ConcurrentBag<ulong>();
        TimeSpan before = Environment.CpuUsage.TotalTime;
        int seeds = SeedRunner.RunAll(range.First, range.Last, SeedRunner.Threads, seed =>
        {
            if (Find(run, seed) is not null)
                finding.Add(seed);
        }, SeedRunner.Until);
        output.WriteLine(
            $"{bug} is found by {finding.Count} of {seeds} seeds, CPU {(Environment.CpuUsage.TotalTime - before).TotalSeconds:0.0} s: "
            + string.Join(' ', finding.Order().Take(10)));
        Assert.False(finding.IsEmpty, $"No seed from {range} finds {bug}.");
    }

    /// <summary>What the seed finds of a bug, or null; without the bug, what it finds in spite of that.</summary>
    private static string? Find(Action<ulong, bool> run, ulong seed, bool planted = true)
    {
        try
        {
            run(seed, planted);
            return null;
        }
        catch (InvariantException violation)
        {
            return violation.Message.Split('\n')[0];
        }
    }
}
