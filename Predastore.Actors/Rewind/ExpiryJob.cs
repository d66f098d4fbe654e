using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Ages the history, frees what has left its window, and evicts history when space is short. It only proposes: the state machine
/// checks ages and locks itself. A round of an idle cluster reads the counters and nothing else. One round at a time.
/// </summary>
internal sealed class ExpiryJob
{
    private const long RoundMsMax = 1000, IdleAfterMs = 30_000, DistrustMs = 5000;
    private static readonly TimeSpan BusyPause = TimeSpan.FromSeconds(1), IdlePause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BacklogPause = TimeSpan.FromMilliseconds(25);

    private readonly ExpiryParts _parts;
    private readonly BucketCache _cache;
    private readonly Evictor _evictor;
    private readonly TickSchedule _ticks = new();
    private readonly Queue<ulong> _due = [];
    private IReadOnlyList<RewindBucket>? _examined;
    private TimeMark? _oldestMark;
    private long _changedMs, _distrustedUntilMs;

    public ExpiryJob(ExpiryParts parts, Evictor evictor)
    {
        _parts = parts;
        _cache = new BucketCache(parts.Rows, parts.Changes);
        _evictor = evictor;
    }

    public Job Job => new("rewind expiry", JobEffects.DeletesData, BusyPause, RunAsync)
    {
        Place = JobPlace.Leader,
        Tolerates = error => error is StoreException,
    };

    private long NowMs => _parts.NowMs;

    private async Task RunAsync(JobRound round)
    {
        if (_parts.Rows.Counters() is not { Rewind: not null } counters)
        {
            round.Pause = IdlePause;
            return;
        }

        _cache.Refresh(_parts.UptimeMs, isUrgent: false);
        bool hasMore = (await _evictor.RunAsync(request: null, round.Cancel).ConfigureAwait(false)).HasMore;
        await FindDueAsync(counters, round.Cancel).ConfigureAwait(false);
        await TickAsync(counters, round.Cancel).ConfigureAwait(false);
        await ExpireAsync(round.Cancel).ConfigureAwait(false);

        round.Progress = _parts.UptimeMs < _distrustedUntilMs ? new("waiting for a correct clock") : null;
        if (hasMore || _due.Count > 0)
            round.Pause = BacklogPause;
        else if (_parts.UptimeMs - _changedMs > IdleAfterMs)
            round.Pause = IdlePause;
    }

    // A bucket becomes due only through a command, if only a tick, so an unchanged list needs no second look.
    private async Task FindDueAsync(Counters counters, CancellationToken cancel)
    {
        if (ReferenceEquals(_examined, _cache.Buckets))
            return;
        _oldestMark = _parts.Rows.Ask(new Query { Rewind = new QueryRewind() })?.Rewind?.OldestMark;
        long nowMs = NowMs;
        RewindBucket[] due = [.. _cache.Buckets.Where(bucket => bucket.IsDue(counters.Rewind, nowMs))];
        bool isTrusted = due.Length > 0 && await TrustsClockAsync(counters, cancel).ConfigureAwait(false);
        ulong[] added = [.. due.Where(bucket => isTrusted || bucket.Row.Setting is not { KeepSeconds: > 0 })
            .Select(bucket => bucket.Row.BucketId).Except(_due)];
        Array.ForEach(added, _due.Enqueue);
        (_examined, _changedMs) = (_cache.Buckets, _parts.UptimeMs);
    }

    private async Task TickAsync(Counters counters, CancellationToken cancel)
    {
        RewindCounters rewind = counters.Rewind;
        bool hasWork = rewind.Rows > 0 || _cache.HasWaiting || _oldestMark is not null;
        if (_ticks.ElapsedIfDue(rewind, hasWork, _cache.ShortestSeconds, NowMs, _parts.UptimeMs) is not { } elapsedMs
            || !await TrustsClockAsync(counters, cancel).ConfigureAwait(false))
            return;

        // With an outdated longest window, the tick would delete time marks that a bucket still needs.
        if (!_cache.Refresh(_parts.UptimeMs, isUrgent: true))
            return;
        var tick = new TickRewind
        {
            IfAgeMs = rewind.Clock?.AgeMs ?? 0,
            ElapsedMs = elapsedMs,
            KeepSeconds = Math.Max(_cache.LongestSeconds, rewind.DefaultSetting?.KeepSeconds ?? 0),
        };
        CommandResult result = await _parts.Rows.ProposeAsync(new ChangeRewind { Tick = tick }, cancel).ConfigureAwait(false);
        if (result is { Code: ResultCode.ResultOk, Rewind: { } page })
            _ticks.Ticked(page, _parts.UptimeMs);
    }

    // The buckets take turns, and the round is short, so that a large backlog delays neither other buckets nor an eviction.
    private async Task ExpireAsync(CancellationToken cancel)
    {
        long endMs = _parts.UptimeMs + RoundMsMax;
        while (_parts.UptimeMs < endMs && _due.TryPeek(out ulong id))
        {
            var expire = new ChangeRewind { Expire = new ExpireRewind { BucketId = id } };
            CommandResult result = await _parts.Rows.ProposeAsync(expire, cancel).ConfigureAwait(false);
            _due.Dequeue();
            if (result.Rewind is { More: true })
                _due.Enqueue(id);
        }
    }

    private async Task<bool> TrustsClockAsync(Counters counters, CancellationToken cancel)
    {
        if (_parts.UptimeMs < _distrustedUntilMs)
            return false;

        // To a clock that is behind, correct time marks seem to lie in the future, and a tick would delete them.
        if (counters.Clock?.HasJumped(NowMs) != true && await _parts.Clock.MayActAsync(cancel).ConfigureAwait(false))
            return true;
        _distrustedUntilMs = _parts.UptimeMs + DistrustMs;
        return false;
    }
}
