using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Replication;

/// <summary>
/// Decides when one replication stream needs a worker: for its backlog, a retry, a heartbeat or a comparison, and not before its
/// backoff has expired. It is kept only in memory. A new leader starts without it, and merely tries everything once sooner.
/// </summary>
internal sealed class ReplicationSchedule(TimeProvider time)
{
    private const long ComparisonIntervalMs = 7 * 86_400_000L;
    private static readonly TimeSpan IdleHeartbeatInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BusyHeartbeatInterval = TimeSpan.FromSeconds(1), RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(250), BackoffMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan BriefBackoffMax = TimeSpan.FromSeconds(2), TimeSlice = TimeSpan.FromSeconds(5);

    private long? _heartbeatAt, _failedAt, _retriedAt;
    private long _sentAtHeartbeat;
    private TimeSpan _backoff;
    private volatile bool _hasProgressed;

    /// <summary>The running or the last worker.</summary>
    public Task Worker { get; private set; } = Task.CompletedTask;

    public long WorkerStartedAt { get; private set; }

    /// <summary>True while other streams of the same remote are waiting for a worker.</summary>
    public bool OthersAreWaiting { get; set; }

    /// <summary>Where the next retry continues among the failing backlog entries.</summary>
    public ByteString FailingCursor { get; set; } = ByteString.Empty;

    public bool IsBackingOff => !HasElapsed(_failedAt, _backoff);

    /// <summary>True if the worker has used up its time slice and other streams are waiting.</summary>
    public bool MustYield => OthersAreWaiting && time.GetElapsedTime(WorkerStartedAt) > TimeSlice;

    /// <summary>True if it is time for the weekly comparison with the target.</summary>
    public static bool NeedsComparison(ReplicationStreamRow stream, long nowMs)
        => stream is { State: ReplicationStreamState.Active, Scanning: false, Check: null }
        && nowMs - (stream.Checked?.EndedMs ?? stream.CreatedMs) >= ComparisonIntervalMs;

    /// <summary>Null if the stream needs no worker now.</summary>
    public StreamNeed? NeedOf(ReplicationStreamRow stream, long nowMs) => stream switch
    {
        _ when IsBackingOff => null,
        { State: ReplicationStreamState.Removed } => StreamNeed.Upkeep,
        { Paused: true } => null,
        { HasWaiting: true, Error: null } => StreamNeed.Backlog,
        { Error: not null } or { Scanning: true } or { Check: not null } => StreamNeed.Upkeep,
        _ when NeedsComparison(stream, nowMs) || NeedsRetry(stream) => StreamNeed.Upkeep,
        { Watched: > 0 } when NeedsHeartbeat(stream) => StreamNeed.Upkeep,

        // The standby knows this bucket, and has nothing that a heartbeat would let it drop.
        { Site: true, Peer: not null, Sent: 0 } => null,
        _ => NeedsHeartbeat(stream) ? StreamNeed.Heartbeat : null,
    };

    public bool NeedsHeartbeat(ReplicationStreamRow stream)
    {
        if (stream.Error is not null || _heartbeatAt is null)
            return true;
        if (_hasProgressed || stream.Sent != _sentAtHeartbeat)
            return HasElapsed(_heartbeatAt, BusyHeartbeatInterval);

        // A site reports one recovery point for all its streams. Their heartbeats only let the target drop its tombstones.
        return !stream.Site && HasElapsed(_heartbeatAt, IdleHeartbeatInterval);
    }

    public bool NeedsRetry(ReplicationStreamRow stream) => stream.Failing > 0 && HasElapsed(_retriedAt, RetryInterval);

    public void StartWorker(Func<Task> run)
    {
        (WorkerStartedAt, OthersAreWaiting) = (time.GetTimestamp(), false);
        Worker = run();
    }

    // The Sent counter also reveals what a former leader delivers after this heartbeat.
    public void OnHeartbeat(ReplicationStreamRow stream)
        => (_heartbeatAt, _hasProgressed, _sentAtHeartbeat) = (time.GetTimestamp(), false, stream.Sent);

    /// <summary>The next heartbeat has something new to report.</summary>
    public void OnProgress() => _hasProgressed = true;

    public void OnRetry() => _retriedAt = time.GetTimestamp();

    public void ResetBackoff() => (_failedAt, _backoff) = (null, TimeSpan.Zero);

    /// <summary>Doubles the backoff. A switchover waits for the streams of a site, so their limit is lower.</summary>
    public void BackOffAfterError(ReplicationStreamRow stream) => BackOff(stream.Site ? BriefBackoffMax : BackoffMax);

    /// <summary>For a stream that was paused or removed while its worker ran.</summary>
    public void BackOffBriefly() => BackOff(BriefBackoffMax);

    private void BackOff(TimeSpan max)
        => (_failedAt, _backoff) = (time.GetTimestamp(), ExponentialBackoff.Next(_backoff, BackoffMin, max));

    private bool HasElapsed(long? since, TimeSpan span) => since is null || time.GetElapsedTime(since.Value) >= span;
}
