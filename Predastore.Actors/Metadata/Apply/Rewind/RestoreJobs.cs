using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Metadata.Storage.Rewind;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>
/// Starts, advances and ends restores. The cursor is stored in the batch that writes the objects, so any leader can continue, and
/// no key is restored twice. A running restore keeps the history that it reads from expiring.
/// </summary>
internal sealed class RestoreJobs(ApplyContext context, ReplicationApplier replication)
{
    private const int StoredMax = 64, RunningMax = 16, ErrorCharsMax = 1000;

    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>The metadata has gone back in time, so history up to this log index may have lost its shards.</summary>
    public static void AfterRecovery(MetadataWriter rows, ulong index, long nowMs)
    {
        if (rows.Counters().Rewind is not { } counters)
            return;
        counters.RecoveredIndex = Math.Max(counters.RecoveredIndex, index);
        foreach (RestoreRow job in rows.Restores().Where(job => job.State == RestoreState.Running))
        {
            (job.State, job.Error) = (RestoreState.Failed, "The metadata was restored or rolled back while the restore ran.");
            Store(rows, job, nowMs);
        }
    }

    public CommandResult Start(StartRestore request)
    {
        if (RestorePlan.Create(_rows, context.Index, request, out CommandResult refusal) is not { } plan)
            return refusal;
        if (_rows.Counters().Rewind.RunningRestores >= RunningMax)
            return InvalidState($"{RunningMax} restores are running. Wait until one has ended.");
        if (plan.Target.Id == 0 || plan.Job.UndeletesBucket)
        {
            // The row gets a new name, which a running master key rotation may have passed already.
            if (context.MasterKeys.AdmitSecrets(plan.Target.Keys.Select(key => key.Blob)) is { } retired)
                return retired;
            if (plan.Job.UndeletesBucket)
                Undelete(plan.Target);
            else
                CreateClone(plan.Target);
        }

        List<RestoreRow> stored = _rows.Restores();
        if (stored.Count >= StoredMax)
            _rows.Delete(KeySchema.Restore(stored.Where(job => job.State != RestoreState.Running).MinBy(job => job.EndedMs)!.Id));
        (plan.Job.TargetId, plan.Job.StartedMs) = (plan.Target.Id, context.TimeMs);
        plan.Job.Ticket = context.Command.Fence is null ? 0 : context.Beginning;
        _rows.Counters().Rewind.RunningRestores++;
        return Step(plan);
    }

    public CommandResult Advance(ulong id)
    {
        RestoreRow? job = _rows.Restore(id);
        if (job is not { State: RestoreState.Running })
            return ResultOf(job);
        if (_rows.Bucket(job.TargetId) is not { Dropped: false } target)
            return Fail(job, $"The bucket {job.Target} was deleted while the restore ran.");
        if (_rows.Bucket(job.BucketId) is not { } source || _rows.Rewind(job.BucketId) is not { IsOn: true } state
            || state.Horizon > job.Index)
            return Fail(job, $"Rewind was turned off for the bucket {job.Bucket} while the restore ran.");
        return RestorePlan.CheckReady(_rows, source, target, job.Request.Mode) is { } refusal
            ? Fail(job, refusal.Message)
            : Step(new RestorePlan(job, new BucketSnapshot(source, job.Index, job.Stamp), target));
    }

    public CommandResult Stop(StopRestore stop)
    {
        RestoreRow? job = _rows.Restore(stop.Id);
        if (stop.Error.Length > ErrorCharsMax)
            return Refuse(ResultCode.ResultInvalidArgument, "the reason is too long");
        return job is { State: RestoreState.Running } ? Fail(job, stop.Error) : ResultOf(job);
    }

    private static CommandResult ResultOf(RestoreRow? job) => job is null
        ? Refuse(ResultCode.ResultNotFound, "There is no restore with that id.")
        : new CommandResult { Rewind = new RewindPage { Restores = { job } } };

    private static CommandResult Store(MetadataWriter rows, RestoreRow job, long nowMs)
    {
        if (job.State != RestoreState.Running)
        {
            (job.EndedMs, job.Cursor.Open, job.Request.Starter) = (nowMs, null, null);
            rows.Counters().Rewind.RunningRestores--;
        }

        rows.Put(KeySchema.Restore(job.Id), job);
        return ResultOf(job);
    }

    private CommandResult Fail(RestoreRow job, string error)
    {
        (job.State, job.Error) = (RestoreState.Failed, error);
        return Store(_rows, job, context.TimeMs);
    }

    private CommandResult Step(RestorePlan plan)
    {
        EventOrigin origin = context.Rewind.Origin = plan.Job.Request.Origin ?? new EventOrigin();
        var tally = new RestoreTally(plan.Job.Counts, new RestoreFindings(), listsAll: false);
        new RestoreStep(_rows, context.Index, plan, tally, new RestoreWriter(context, replication, plan.Target, origin)).Run();
        CommandResult result = Store(_rows, plan.Job, context.TimeMs);
        if (context.HasFeature(Feature.UndoableRestores))
            LeftOutKeys.Store(_rows, plan.Job.Id, context.Index, tally.Keys);
        return result;
    }

    private void CreateClone(BucketRow target)
    {
        (target.Id, target.CreatedMs) = (context.Index, context.TimeMs);
        context.Core.AddBucket(target);
        context.Rewind.OnBucketCreated(target);
    }

    private void Undelete(BucketRow target)
    {
        _rows.DeleteBucket(_rows.Bucket(target.Id)!);
        context.Core.AddBucket(target);
        RewindRow state = context.Rewind.StateOf(target.Id)!;
        (state.Name, state.Deleted, state.DeletedIndex, state.UndeletedIndex) = (target.Name, null, 0, context.Index);
        context.Rewind.Store(state);
    }
}
