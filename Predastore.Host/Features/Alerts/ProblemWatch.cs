using Predastore.Actors.Alerts;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Raft.Core;
using Predastore.Host.Status;
using Predastore.Http.Admin;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// Looks at the status, records the problems, and has their alerts sent. One node watches: the leader, or without a quorum the
/// lowest node among those that reach each other. The other nodes only ask themselves whether that is their turn. Both sides of
/// a partition send alerts, because neither knows whether the other can.
/// </summary>
internal sealed class ProblemWatch(NodeContext context, ProblemTracker tracker, AlertSender sender, TimeProvider time)
{
    // Measuring the directories is the most expensive part of a status, and only explains a lack of space.
    private static readonly TimeSpan SurveyAgeMax = TimeSpan.FromMinutes(10);

    private readonly ClusterNode _node = context.Node;
    private long _lookedAt, _topology;
    private bool _wasUnready;
    private volatile Watched? _last;

    /// <summary>Null unless this node watches.</summary>
    public Watched? Last => _last;

    private bool IsLeader => _node is { IsReady: true, Replica.Role: RaftRole.Leader };

    public async Task RoundAsync(CancellationToken cancel)
    {
        // An election takes a few seconds, and a start some more.
        bool isUnready = !_node.IsReady, standsIn = isUnready && _wasUnready && !context.HasJustStarted;
        _wasUnready = isUnready;
        if (_node.IsLeaving || !(IsLeader || standsIn))
        {
            Resign();
            return;
        }

        TimeSpan elapsed = _last is null ? TimeSpan.MaxValue : time.GetElapsedTime(_lookedAt);
        if (!tracker.IsUrgent && !sender.IsRetrying && !standsIn && _topology == _node.Topology.View.Version
            && elapsed < tracker.SlowPause - (tracker.FastPause / 2))
            return;
        (_lookedAt, _topology) = (time.GetTimestamp(), _node.Topology.View.Version);
        (ClusterStatus status, StatusInputs inputs) = await context.Status.ReadAsync(SurveyAgeMax, cancel);
        uint first = inputs.Reports.Values.Where(one => one is { Stopping: false, ProblemLogDigest: not 0 })
            .Select(one => one.Node).DefaultIfEmpty().Min();

        // No other node stands in for a leader that is not ready, as after a start with too few disks or a wrong clock.
        if (IsLeader || (inputs.Rows is null ? first == _node.Node : _node.Replica?.Role == RaftRole.Leader))
            await WatchAsync(status, inputs, elapsed, cancel);
        else
            Resign();
    }

    private async Task WatchAsync(ClusterStatus status, StatusInputs inputs, TimeSpan elapsed, CancellationToken cancel)
    {
        // The previous watcher may have sent alerts, and any node may have taken an acknowledgement.
        NodeProblems problems = _node.Problems;
        NodeReport[] others = [.. inputs.Reports.Values.Where(one => one.Node != _node.Node && one.ProblemLogDigest != 0)];
        ulong before = problems.Digest;
        await problems.ShareAsync(cancel, others.Where(one => one.ProblemLogDigest != before).Select(one => one.Node));
        if (_node.LeaderRows?.Ask(new Query { ListAlertTargets = new() })?.AlertTargets is { } targets)
            problems.Keep(targets);

        var seen = new Observation(
            status.Problems!, [.. status.Nodes.Select(one => one.Node).Except(inputs.Reports.Keys)], inputs.IsComplete)
        { Names = status.Nodes.ToDictionary(one => one.Node, one => one.Name) };
        problems.Change(log => tracker.Observe(log, seen, elapsed, time.GetUtcNow().ToUnixTimeMilliseconds()));
        _last = new Watched(status.Health, seen);
        await sender.SendAsync(status, seen, mayBeCopy: inputs.Rows?.Holds is { PausesJobs: true }, cancel);
        if (problems.Digest != before)
            await problems.ShareAsync(cancel, others.Select(one => one.Node));
    }

    private void Resign()
    {
        if (Interlocked.Exchange(ref _last, null) is not null)
            sender.Forget();
    }
}

/// <summary>What the watching node saw last.</summary>
internal sealed record Watched(string Health, Observation Seen);
