using System.Text.Json;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary>
/// Stores the event targets of a node's environment. It does not contact them, because they may start after the node. It never
/// removes a target, whose queue may have the only copy of its events.
/// </summary>
/// <param name="gate">The services of the node.</param>
/// <param name="admin">Has <see cref="EventActions.Set"/>.</param>
/// <param name="targets">What the variables say.</param>
/// <param name="isNodeReady">False while the node has not joined its cluster.</param>
public sealed class NotifyVariableJob(
    Gate gate, AdminActions admin, IReadOnlyList<TargetVariables> targets, Func<bool> isNodeReady)
    : VariableJob(NotifyVariables.Prefix + "*", isNodeReady)
{
    private readonly HashSet<TargetVariables> _unstored = [.. targets.Where(one => one.Target is not null)];

    /// <inheritdoc/>
    public override Job Job => JobOf("event target variables", JobEffects.None);

    /// <inheritdoc/>
    protected override async Task StoreAsync(CancellationToken cancel)
    {
        List<string> faults = [];
        foreach (TargetVariables target in targets)
        {
            if ((target.Refusal ?? await StoreAsync(target, cancel)) is { } fault)
                faults.Add(fault);
        }

        WasStored = _unstored.Count == 0;
        if (faults.Count > 0)
            throw new ExpectedFault($"{string.Join("; ", faults)}.");
    }

    // Returns why the variables are not in force.
    private async Task<string?> StoreAsync(TargetVariables variables, CancellationToken cancel)
    {
        if (variables.Kind is not { } kind)
            return null;
        List<TargetRow> rows = await gate.ListTargetsAsync(cancel);
        string name = TargetNames.OfMinio(variables.Id, kind, rows);
        McStoredTarget? stored = rows.Find(row => row.Name == name) is { } found ? new(found, gate.Masters) : null;
        if (variables.Target is not { } target)
        {
            return stored is null ? null : $"{variables.Switch} is off, but the store has the target {name}, whose "
                + $"events are queued and not sent: remove the variable, or run 's3d admin events remove --name {name}'";
        }

        try
        {
            target = stored?.WithOwnSettings(target) ?? target with { Name = name };
            if (stored?.IsSameAs(target) != true && await ChangeAsync(variables, target, cancel) is { } fault)
                return fault;
            _unstored.Remove(variables);
            return null;
        }
        catch (AdminException error)
        {
            return $"{variables.Switch} is not in force yet: {error.Message.TrimEnd('.')}";
        }
    }

    private async Task<string?> ChangeAsync(TargetVariables variables, EventTarget target, CancellationToken cancel)
    {
        if (!_unstored.Contains(variables))
        {
            return $"the stored target {target.Name} differs from the variables of {variables.Switch} of this node, whose next "
                + "start would replace it: give all nodes the same variables, or remove them";
        }

        // Setting a target would end its pause.
        var query = new Query { ListEvents = new ListEvents { Target = target.Name, Limit = 1 } };
        if (gate.Store.FeatureLevel >= Feature.Events
            && await gate.Store.QueryAsync(query, cancel) is { Outboxes: [{ Outbox.IsPaused: true }] })
            return $"{variables.Switch} applies after 's3d admin events resume'";
        byte[] change = JsonSerializer.SerializeToUtf8Bytes(new TargetChange(target, SkipTest: true), EventActions.Set.Request);
        var caller = new AdminCaller(variables.Switch, "", "");
        await admin.Find(EventActions.Set.Name)!.RunAsync(change, caller, () => Stream.Null, cancel);
        return null;
    }
}
