using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>The targets of alerts. Invariant: an event target exists for as long as an alert target names it.</summary>
internal static class AlertTargetCommands
{
    private const int TargetsMax = 16;

    public static CommandResult Apply(ApplyContext context, ChangeAlertTarget change)
    {
        MetadataWriter rows = context.Rows;
        if (change.Put is not { Connection.Name: { Length: > 0 } name } target)
        {
            if (rows.AlertTarget(change.Remove) is null)
                return Refuse(ResultCode.ResultNotFound);
            rows.Delete(KeySchema.AlertTarget(change.Remove));
            return Ok();
        }

        if (rows.AlertTarget(name) is null && rows.AlertTargets().Count >= TargetsMax)
            return InvalidState($"A cluster has at most {TargetsMax} alert targets. Remove one first.");
        if (target.Kind == AlertKind.AlertEvents && rows.Target(target.EventTarget) is null)
            return InvalidState($"There is no event target {target.EventTarget}.");
        if (context.MasterKeys.AdmitSecrets([target.Connection.Secrets]) is { } retired)
            return retired;
        rows.Put(KeySchema.AlertTarget(name), target);
        return Ok();
    }

    /// <summary>Null unless alerts go to this event target.</summary>
    public static CommandResult? RefuseRemoval(MetadataWriter rows, string eventTarget)
        => rows.AlertTargets().Find(one => one.EventTarget == eventTarget)?.Connection.Name is { } user
            ? InvalidState($"Alerts go to the target {eventTarget}. Remove the alert target {user} first.")
            : null;
}
