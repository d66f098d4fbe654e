using Predastore.Actors.Alerts;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;

namespace Predastore.Actors.Tests.Alerts;

/// <summary>A watching node with one target, in virtual time.</summary>
internal sealed class WatchBench
{
    public const long Start = 1_800_000_000_000;

    public static readonly Problem Offline = ProblemKinds.HostOffline.Of("host2", "It is offline.") with { Node = 2 };
    public static readonly Problem Full = ProblemKinds.DiskFull.Of("host3:/a", "It is full.") with { Node = 3 };

    private ulong _ids;
    private ProblemTracker _tracker = null!;

    public WatchBench() => Restart();

    public ProblemLog Log { get; set; } = new();

    public long NowMs { get; set; } = Start;

    public AlertTargetRow Target { get; set; } =
        new() { Connection = new() { Name = "ops" }, Severity = Severity.Notice, CreatedMs = Start };

    public bool IsReachable { get; set; } = true;

    /// <summary>Each with its second since the start, such as <c>70 Started host2</c>.</summary>
    public List<string> Messages { get; } = [];

    /// <summary>Another node takes over, and knows only the log.</summary>
    public void Restart() => _tracker = new ProblemTracker(TimeSpan.FromMinutes(1), () => ++_ids);

    public void See(int seconds, params Problem[] problems) => See(seconds, new Observation(problems, [], HasMetadata: true));

    public void See(int seconds, Observation seen)
    {
        for (int passed = 0; passed < seconds; passed += 10)
        {
            NowMs += 10_000;
            Log = _tracker.Observe(Log, seen, TimeSpan.FromSeconds(10), NowMs);
            if (!IsReachable || AlertPlan.For(Target, Log, seen, NowMs) is not [_, ..] items)
                continue;
            Messages.Add(
                $"{(NowMs - Start) / 1000} {string.Join(", ", items.Select(item => $"{item.Reason} {item.Problem.Subject}"))}");
            Log = AlertPlan.Sent(Log, Target, items, NowMs);
        }
    }
}
