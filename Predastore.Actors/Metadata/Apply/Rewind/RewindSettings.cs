using Predastore.Shards;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Sets the rewind window of a bucket, or the default. Invariant: under a lock, a shorter window or an unlock takes effect only
/// after one whole window, so the owner has that long to notice a stolen key.
/// </summary>
internal sealed class RewindSettings(ApplyContext context)
{
    private readonly HistoryRecorder _history = context.Rewind;

    private RewindCounters Counters => context.Rows.Counters().Rewind ??=
        new RewindCounters { DefaultSetting = new RewindSetting(), Clock = new RewindTime { WallMs = context.TimeMs } };

    public static bool IsLocked(RewindRow state) => state.Setting.Locked && !Planted.Has(PlantedBug.RewindLockIgnored);

    public CommandResult Apply(SetRewind set)
    {
        if (set.Setting is { KeepSeconds: > RewindSetting.SecondsMax } or { KeepSeconds: 0, Locked: true }
            || set is { BucketId: 0, Setting: null })
            return Refuse(ResultCode.ResultInvalidArgument, "A rewind window is at most 365 days, and a lock needs a window.");

        // Some buckets would never get the lock of that default, or would lose their own to its override.
        if (set is { BucketId: 0 } or { Setting: null } && context.Rows.Site() is { IsSpreadingRewindDefault: true })
            return Refuse(ResultCode.ResultConflict, "The last default has not reached all buckets yet. Try again.");
        if (set.BucketId == 0)
        {
            SetDefault(set.Setting!, set.OverrideLock);
            return Ok();
        }

        if (context.Rows.Bucket(set.BucketId) is not { } bucket || !CanHaveHistory(bucket))
            return Refuse(ResultCode.ResultNoSuchBucket);
        RewindSetting byDefault = Counters.DefaultSetting;
        RewindRow state = Change(bucket, set.Setting ?? byDefault, isOwn: set.Setting is not null, set.OverrideLock);
        return new CommandResult { Rewind = new RewindPage { Buckets = { new RewindBucket { Row = state } } } };
    }

    public CommandResult SetLimit(long bytes)
    {
        if (bytes < 0)
            return Refuse(ResultCode.ResultInvalidArgument, "The size limit of the rewind history cannot be negative.");
        Counters.LimitBytes = bytes;
        return Ok();
    }

    public void SetDefault(RewindSetting setting, bool overridesLock)
    {
        Counters.DefaultSetting = setting;
        context.Core.StartTask(
            new StoreTask { Kind = overridesLock ? StoreTaskKind.InheritRewindDespiteLock : StoreTaskKind.InheritRewind });
    }

    /// <summary>Gives a bucket the default, unless it has a setting of its own.</summary>
    public void Inherit(BucketRow bucket, bool overridesLock)
    {
        if (CanHaveHistory(bucket) && _history.StateOf(bucket.Id) is not { HasOwnSetting: true })
            Change(bucket, Counters.DefaultSetting, isOwn: false, overridesLock);
    }

    public RewindRow Change(BucketRow bucket, RewindSetting wanted, bool isOwn, bool overridesLock)
    {
        RewindRow state = _history.StateOf(bucket.Id)
            ?? new RewindRow { BucketId = bucket.Id, Name = bucket.Name, Setting = new RewindSetting() };
        state.HasOwnSetting = isOwn;
        if (!IsLocked(state) || overridesLock || (wanted.Locked && wanted.KeepSeconds >= state.Setting.KeepSeconds))
        {
            PutInForce(state, wanted);
        }
        else if (!wanted.Equals(state.Pending))
        {
            // The mark keeps the leader ticking until the change is due.
            _history.Clock.Mark();
            state.Setting.KeepSeconds = Math.Max(state.Setting.KeepSeconds, wanted.KeepSeconds);
            (state.Pending, state.PendingSince) = (wanted.Clone(), _history.Clock.Now());
        }

        _history.Store(state);
        _history.OnBucketChanged(bucket);
        RemoveIfUnused(state);
        return state;
    }

    public void PutInForce(RewindRow state, RewindSetting setting)
    {
        if (state.IsOn != setting.KeepSeconds > 0)
        {
            _history.Clock.Mark();
            state.Horizon = context.Index;
        }

        (state.Setting, state.Pending, state.PendingSince) = (setting.Clone(), null, null);
        _history.Store(state);
    }

    public void RemoveIfUnused(RewindRow state)
    {
        if (state is { IsOn: false, HasOwnSetting: false, Rows: 0, Deleted: null })
            _history.Remove(state);
    }

    private bool CanHaveHistory(BucketRow bucket) => !bucket.Dropped || _history.StateOf(bucket.Id) is not null;
}
