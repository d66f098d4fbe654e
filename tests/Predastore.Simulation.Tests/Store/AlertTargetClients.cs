using Predastore.Actors.Metadata;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <summary>One node adds and removes an event target, while another does the same with an alert target that names it.</summary>
internal sealed class AlertTargetClients
{
    private const string Name = "of-alerts";

    private bool _hasEventTarget, _hasAlertTarget;

    public static async Task ToggleAlertsAsync(SimProcess gate)
    {
        AlertTargets found = (await gate.Store.QueryAsync(new Query { ListAlertTargets = new() }, CancellationToken.None))
            .AlertTargets;
        InvariantException.Check(
            found.Targets.Count == found.EventTargets.Count, "an alert target was read without its event target");
        ChangeAlertTarget change = found.Targets.Count > 0
            ? new() { Remove = Name }
            : new() { Put = new() { Connection = new() { Name = Name }, Kind = AlertKind.AlertEvents, EventTarget = Name } };
        await gate.Store.ExecuteAsync(new Command { ChangeAlertTarget = change }, CancellationToken.None);
    }

    public static async Task ReplaceEventsAsync(SimProcess gate)
    {
        await gate.Store.ExecuteAsync(new Command { RemoveTarget = new() { Name = Name } }, CancellationToken.None);
        await gate.Store.ExecuteAsync(new Command { PutTarget = new() { Name = Name } }, CancellationToken.None);
    }

    public void CheckApplied(Command command)
    {
        _hasEventTarget = command.PutTarget?.Name == Name || (_hasEventTarget && command.RemoveTarget?.Name != Name);
        _hasAlertTarget = command.ChangeAlertTarget is { } change ? change.Put is not null : _hasAlertTarget;
        InvariantException.Check(_hasEventTarget || !_hasAlertTarget, "an alert target lost its event target");
    }
}
