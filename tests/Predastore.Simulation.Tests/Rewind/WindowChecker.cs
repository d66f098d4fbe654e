using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Simulation.Tests.Replication;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// Judges by the true time whatever shortens a history. Only an unlocked history loses something early, and only to a purge, an
/// eviction, or the decision to give up lost data. A clock that jumps may halve the window.
/// </summary>
internal sealed class WindowChecker(RewindWorld world)
{
    private static readonly RewindSetting Off = new();
    private static readonly KnownLimit HalfWindow = new("clock-jump-halves-window");

    // For each log index: when its command was proposed, and the true time of the last tick before it.
    private readonly List<(long Ms, long TickMs)> _times = [(world.NowMs, world.NowMs)];
    private readonly Dictionary<ulong, RewindSetting?> _ownSettings = [];
    private readonly Dictionary<ulong, (RewindSetting Setting, ulong Since)> _wanted = [];
    private readonly HashSet<ulong> _restoreSteps = [];
    private RewindSetting _default = Off;

    public void Observe(LogEntry entry)
    {
        ChangeRewind? change = entry.Result.Code == ResultCode.ResultOk ? entry.Command.ChangeRewind : null;
        long proposedMs = world.HasClockJumps ? world.NowMs : Math.Min(world.NowMs, entry.Command.TimeMs);
        _times.Add((proposedMs, change?.Tick is null ? _times[^1].TickMs : world.NowMs));
        if (change is { Restore: not null } or { HasAdvance: true })
            _restoreSteps.Add(world.Index);
        if (entry.Command.RaiseLevel is { Level: Feature.Rewind } raise)
            _default = new RewindSetting { KeepSeconds = raise.RewindSeconds };
        else if (change?.Set is { BucketId: 0 })
            _default = change.Set.Setting;
        else if (change?.Set is { } set)
            _ownSettings[set.BucketId] = set.Setting;
        if (change is { Tick: null, Mark: false } || entry.Result is { Bucket: not null } or { Cluster: not null })
            world.Rows.StoredBuckets().ToList().ForEach(bucket => CheckSetting(entry, bucket.Id));

        foreach ((byte[] key, byte[]? value) in entry.Batch.Operations)
        {
            if (key[0] < KeySchema.PastTable || entry.Before.View.Get(key) is not { } old)
                continue;
            if (key[0] == KeySchema.RewindTable)
                CheckHorizon(entry, RewindRow.Parser.ParseFrom(old));
            else if (key[0] == KeySchema.PastTable && change?.Evict is not null)
                CheckEviction(entry, PastRow.Parser.ParseFrom(old), isGone: value is null);
            else if (key[0] == KeySchema.PastTable && PastRow.Parser.ParseFrom(old) is var row)
                CheckLoss(entry, entry.Before.Rewind(row.Version.BucketId)!, row.Until);
            else if (key[0] == KeySchema.TimeMarkTable && value is null)
                CheckDeletedMark(entry, TimeMark.Parser.ParseFrom(old));
        }
    }

    private static bool Weakens(RewindSetting from, RewindSetting to)
        => from.Locked && (!to.Locked || to.KeepSeconds < from.KeepSeconds);

    private void CheckSetting(LogEntry entry, ulong bucketId)
    {
        RewindSetting wanted = _ownSettings.GetValueOrDefault(bucketId) ?? _default;
        if (!wanted.Equals(_wanted.GetValueOrDefault(bucketId).Setting))
            _wanted[bucketId] = (wanted, world.Index);
        RewindRow? state = world.Rows.Rewind(bucketId);
        (RewindSetting before, RewindSetting now) = (entry.Before.Rewind(bucketId)?.Setting ?? Off, state?.Setting ?? Off);
        Check(
            wanted.Equals(state?.Pending ?? now) && (state?.Pending is null || Weakens(now, wanted)),
            $"Bucket {bucketId} was set to {wanted}, and has {state}");
        if (!Weakens(before, now) || entry.Command.ChangeRewind?.Set is { OverrideLock: true })
            return;
        Check(IsOlder(_wanted[bucketId].Since, before.KeepSeconds), $"The lock {before} became {now} before a window had passed");
        world.Reached.Add("delayed unlock");
    }

    private void CheckHorizon(LogEntry entry, RewindRow before)
    {
        RewindRow? now = world.Rows.Rewind(before.BucketId);
        if (world.Rows.Bucket(before.BucketId) is null)
            CheckLoss(entry, before, before.DeletedIndex == 0 ? world.Index : before.DeletedIndex);
        else if (now is not null && before.Setting.KeepSeconds > 0)
            CheckLoss(entry, before, now.Horizon);
    }

    private void CheckEviction(LogEntry entry, PastRow row, bool isGone)
    {
        RewindRow state = world.Rows.Rewind(row.Version.BucketId)!;
        Check(!state.Setting.Locked, $"Change {row.Until} was evicted from the locked {state}");
        Check(
            !_restoreSteps.Contains(row.Until) || IsOlder(row.Until, PastRow.RestoreProtectionSeconds),
            $"{Brief.Of(entry.Command)} has evicted what the restore step #{row.Until} displaced");
        Check(!isGone || state.EarliestIndex >= row.Until, $"The time before change {row.Until} lacks a row, and can be read");
        world.Reached.Add(isGone ? "row evicted" : "data evicted");
    }

    // The state before this change can no longer be read.
    private void CheckLoss(LogEntry entry, RewindRow before, ulong change)
    {
        if (change <= before.Horizon)
            return;
        (RewindSetting wanted, ulong since) = _wanted[before.BucketId];
        RewindSetting setting = world.Rows.Rewind(before.BucketId)?.Setting
            ?? (IsOlder(since, before.Setting.KeepSeconds) ? wanted : before.Setting);
        bool isOnRequest = entry.Command.ChangeRewind is { Purge: not null } or { Expire.EvictBytes: > 0 }
            || entry.Command.ChangeLoss?.GiveUp is not null;
        Check(
            (isOnRequest && !setting.Locked) || IsOlder(change, setting.KeepSeconds),
            $"{Brief.Of(entry.Command)} has freed change {change} of {before} after {world.NowMs - _times[(int)change].Ms} ms");
        world.Reached.Add(isOnRequest ? "history freed on request" : "history expired");
    }

    private void CheckDeletedMark(LogEntry entry, TimeMark mark) => Check(
        entry.Command.ChangeRewind?.Tick is { } tick
            && (mark.Second > entry.Command.TimeMs / 1000 || IsOlder(mark.Index, tick.KeepSeconds)),
        $"{Brief.Of(entry.Command)} has deleted the time mark {mark}");

    private bool IsOlder(ulong index, uint seconds) => seconds * 1000L <= world.NowMs - _times[(int)index].Ms + world.SkewMs + 1
        || HalfWindow.Allows(world.HasClockJumps && seconds * 1000L <= 2 * (world.NowMs - _times[(int)index].TickMs));
}
