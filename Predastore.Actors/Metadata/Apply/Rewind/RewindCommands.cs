using Predastore.Actors.Metadata.Apply.Replication;
using static Predastore.Actors.Metadata.Apply.CommandResults;
using Step = Predastore.Actors.Metadata.ChangeRewind.StepOneofCase;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>Applies <see cref="ChangeRewind"/>. The hooks for all other commands are in <see cref="HistoryRecorder"/>.</summary>
internal static class RewindCommands
{
    public static CommandResult Apply(ApplyContext context, ReplicationApplier replication, ChangeRewind change)
    {
        bool wasEverSet = context.Rows.Counters().Rewind is not null;
        CommandResult result = change.StepCase switch
        {
            Step.Set => new RewindSettings(context).Apply(change.Set),
            Step.Purge => new HistoryExpiry(context).Apply(change.Purge),
            Step.Expire => new HistoryExpiry(context).Apply(change.Expire),
            Step.Evict => new HistoryEviction(context).Apply(change.Evict),
            Step.LimitBytes => new RewindSettings(context).SetLimit(change.LimitBytes),
            Step.Restore => new RestoreJobs(context, replication).Start(change.Restore),
            Step.Advance => new RestoreJobs(context, replication).Advance(change.Advance),
            Step.Stop => new RestoreJobs(context, replication).Stop(change.Stop),
            Step.Mark when wasEverSet => Mark(context),
            Step.Tick when wasEverSet => context.Rewind.Clock.Tick(change.Tick),
            Step.Mark or Step.Tick => Ok(),
            _ => Refuse(ResultCode.ResultInvalidArgument, "The rewind command names no step."),
        };
        if (result.Code != ResultCode.ResultOk)
            return result;
        context.Rewind.Commit();
        (result.Rewind ??= new RewindPage()).Counters = context.Rows.Counters().Rewind?.Clone();
        return result;
    }

    private static CommandResult Mark(ApplyContext context)
    {
        context.Rewind.Clock.Mark();
        return Ok();
    }
}
