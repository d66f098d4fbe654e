using System.Diagnostics.Metrics;
using Predastore.Actors.Tracing;
using Predastore.Shards.Metrics;

namespace Predastore.Actors.Raft;

/// <summary>Counts and times what happens in the metadata group, as one replica sees it. Thread-safe.</summary>
internal sealed class RaftMetrics : IDisposable
{
    private readonly Meter _meter;
    private readonly Histogram<double> _commits;
    private readonly Histogram<double> _syncs;
    private long _failures, _leaderChanges;

    public RaftMetrics(NodeMeters meters)
    {
        _meter = meters.Create("Raft");
        _commits = _meter.CreateHistogram(
            "predastore.raft.commit.duration", "s", "Time from a proposal on this node until this node has applied it.", null, DurationBounds.Disks);
        _syncs = _meter.CreateHistogram(
            "predastore.raft.sync.duration", "s", "Time until an entry of the Raft log is "
                + "durable on this node's disk.", null, DurationBounds.Disks);
        _meter.CreateObservableCounter(
            "predastore.raft.proposals.failed", () => Volatile.Read(ref _failures), null, "Proposals of this node that were not applied in time.");
        _meter.CreateObservableCounter(
            "predastore.raft.leader.changes", () => Volatile.Read(ref _leaderChanges), null,
            "Leader changes that this replica has seen.");
    }

    /// <summary>The phases of the newest entries, for traces.</summary>
    public RaftTimeline Timeline { get; } = new();

    /// <summary>Counts a proposal that has ended.</summary>
    public void Proposed(ProposeOutcome outcome, TimeSpan took)
    {
        if (outcome == ProposeOutcome.Applied)
            _commits.Record(took.TotalSeconds);
        else
            Interlocked.Increment(ref _failures);
    }

    /// <summary>Counts a write of the journal.</summary>
    public void Synced(TimeSpan took) => _syncs.Record(took.TotalSeconds);

    /// <summary>Counts a change of the leader.</summary>
    public void LeaderChanged() => Interlocked.Increment(ref _leaderChanges);

    public void Dispose() => _meter.Dispose();
}
