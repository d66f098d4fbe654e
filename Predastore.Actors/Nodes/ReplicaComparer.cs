using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Apply;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Nodes;

/// <summary>
/// The part of the metadata scrub that compares the replicas. The leader begins a comparison, and each replica hashes its state
/// and reports. <see cref="ReplicaComparisons"/> decides. The position of a pass is in the metadata, so any leader continues it.
/// </summary>
internal sealed partial class ReplicaComparer(IRaftGroup group, MetadataMachine machine, MaintenanceParts parts, ILogger log)
{
    public const string JobName = "comparison of the metadata replicas";

    private const int StepBytes = 512 << 10;
    private const long RangeSeconds = 60, RangeBytesMax = 2L << 30;

    // Also the time that a node runs before it begins a routine comparison, so that none adds to the load of a start.
    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(10);

    // Hashing all keys can take days. A replica that cannot finish says so, and one that is replaced begins a new comparison.
    private static readonly TimeSpan AllKeysWaitMax = TimeSpan.FromDays(30);

    private readonly long _startedAt = parts.Time.GetTimestamp();
    private string? _logged;

    /// <summary>The applied index when an administrator last asked for a scrub, or 0.</summary>
    public Func<ulong> RequestedAt { get; init; } = static () => 0;

    /// <summary>The size of a key range. A replica must hash it in much less than <see cref="RetryPause"/>.</summary>
    public long RangeBytes { get; init; } = Math.Clamp(parts.Settings.ScrubBytesPerSecondMax * RangeSeconds, 1, RangeBytesMax);

    public Job Job => new(JobName, JobEffects.None, TimeSpan.FromSeconds(2), RunAsync)
    {
        Tolerates = error => error is StoreException,
    };

    private static ReplicaId IdOf(ReplicaHash replica) => new(replica.Node, replica.Incarnation);

    private static bool IsInPass(ReplicaComparisonRow row)
        => row.Divergence is null ? StateRanges.HasMore(row) : row.Divergence.InOneRange && row.Range is not null;

    private async Task RunAsync(JobRound round)
    {
        // In this order: a row that the status covers has had its state pinned, unless the replica has lost it.
        (RaftStatus status, PinnedState? pinned) = (group.Status, machine.Pinned);
        if (status is not { Phase: RaftPhase.Running, Readable: true } || machine.ClusterFeatureLevel < Feature.ReplicaHashes
            || Read() is not { } row || row.Index > status.Applied)
            return;

        Show(row, round);
        var command = new CompareReplicas { Index = row.Index };
        if (row.Replicas.FirstOrDefault(one => IdOf(one) == status.Id) is { HasHash: false } own)
        {
            (byte[] hash, byte[] end) = pinned?.Index == row.Index
                ? await HashAsync(pinned, round.Cancel).ConfigureAwait(false)
                : ([], []);
            command.Report = new ReplicaHash(own) { Hash = ByteString.CopyFrom(hash), End = ByteString.CopyFrom(end) };
        }
        else
        {
            pinned?.Dispose();
            round.SlowsWhenIdle = !IsInPass(row);
            if (status.Role != RaftRole.Leader || !IsDue(row, status.Members))
                return;
            command.Begin.Add(status.Members.All.Select(id => new ReplicaHash { Node = id.Node, Incarnation = id.Incarnation }));
            command.BytesMax = machine.ClusterFeatureLevel >= Feature.StateRanges ? (ulong)RangeBytes : 0;
        }

        await parts.ProposeAsync(new Command { CompareReplicas = command }, round.Cancel).ConfigureAwait(false);
    }

    private ReplicaComparisonRow? Read()
    {
        try
        {
            return machine.Answer(new Query { GetCluster = new GetCluster { Comparison = true } }).Comparison;
        }
        catch (Exception error) when (error is InvalidOperationException or IOException)
        {
            // The state was closed or is damaged, which the replica reports and repairs.
            return null;
        }
    }

    private bool IsDue(ReplicaComparisonRow row, Membership members)
    {
        if (row.Divergence is not null && !members.All.ToHashSet().SetEquals(row.Replicas.Select(IdOf)))
            return true;
        if (row.Divergence is null && members.All.Count() < 2)
            return false;
        ulong requestedAt = RequestedAt();
        if (requestedAt >= Math.Max(1, row.Index))
            return true;

        // A request in the middle of a pass gets another pass, because the earlier ranges were compared before it.
        StateRange? pass = row.Divergence is null ? row.Range : null;
        bool isComplete = row.Replicas.All(one => !one.Hash.IsEmpty);
        if (isComplete && (IsInPass(row) || requestedAt >= pass?.PassIndex))
            return true;

        // A pass that has skipped a replica is repeated early.
        isComplete &= pass is not { Skipped.Count: > 0 };

        // A new comparison discards the work of a slower replica, so one that lacks a report gets the longest period.
        // But a replica that is offline must not hold up each range of a pass for that long.
        double periodMs = ReplicaScrub.PeriodMax.TotalMilliseconds;
        double retryMs = Math.Min(RetryPause.TotalMilliseconds, parts.Settings.ScrubPeriod.TotalMilliseconds);
        if (isComplete)
            periodMs = Math.Min(periodMs, parts.Settings.ScrubPeriod.TotalMilliseconds);
        else if (row.Replicas.All(one => one.HasHash) || (IsInPass(row) && StateRanges.IsHashedByMajority(row)))
            periodMs = retryMs;
        else if (row is { Divergence.InOneRange: true, Range: null })
            periodMs = AllKeysWaitMax.TotalMilliseconds;

        long beganMs = isComplete && pass is not null ? pass.PassBeganMs : row.BeganMs;
        return parts.Time.GetElapsedTime(_startedAt).TotalMilliseconds >= retryMs
            && Math.Abs(parts.Time.GetUtcNow().ToUnixTimeMilliseconds() - beganMs) >= periodMs;
    }

    private async Task<(byte[] Hash, byte[] End)> HashAsync(PinnedState pinned, CancellationToken cancel)
    {
        var pause = TimeSpan.FromSeconds((double)StepBytes / parts.Settings.ScrubBytesPerSecondMax);
        try
        {
            while (pinned.Step(StepBytes))
                await parts.Time.PauseAsync(pause, cancel).ConfigureAwait(false);
            return (pinned.Hash, pinned.End);
        }
        catch (IOException error)
        {
            throw new ExpectedFault($"the metadata could not be read: {error.Message}");
        }
    }

    private void Show(ReplicaComparisonRow row, JobRound round)
    {
        string? problem = row.Divergence?.Describe();
        if (problem is not null && problem != _logged)
            LogDiverged(log, problem);
        else if (problem != _logged)
            LogAgree(log);
        _logged = problem;

        int agree = row.Replicas.Where(one => !one.Hash.IsEmpty && row.Range?.Skipped.Contains(one.Node) != true)
            .CountBy(one => one.Hash).Max(one => (int?)one.Value) ?? 0;
        string scope = StateRanges.HasMore(row) ? " on one key range" : "";
        round.Progress = row.Index == 0
            ? null
            : new($"{agree} of {row.Replicas.Count} replicas agree{scope} at log index {row.Index}");
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Problem}")]
    private static partial void LogDiverged(ILogger log, string problem);

    [LoggerMessage(Level = LogLevel.Information, Message = "The metadata replicas agree again")]
    private static partial void LogAgree(ILogger log);
}
