using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Alerts;

/// <summary>What the actions for alert targets need of their node.</summary>
public interface IAlertDelivery
{
    /// <summary>Sends a message that is about no problem. Returns why the target, or one of its recipients, refused it.</summary>
    Task<string?> NotifyAsync(AlertTargetRow target, TargetRow? eventTarget, string title, string text, CancellationToken cancel);

    /// <summary>Gives all nodes the targets, so that they can alert even if the quorum is lost a moment later.</summary>
    Task ShareAsync(AlertTargets targets, CancellationToken cancel);

    /// <summary>The targets as this node knows them, also without a quorum.</summary>
    Task<AlertTargetList> ListAsync(CancellationToken cancel);
}

/// <summary>
/// The actions of the area <c>alert</c>. A stolen key must not silence the alerts unnoticed, so a target is told when it is
/// removed or changed.
/// </summary>
public sealed class AlertAdmin(Gate gate, IAlertDelivery delivery)
{
    private readonly AdminRows _rows = new(gate, Feature.Alerts, "alerts");

    public IEnumerable<AdminAction> Actions() =>
    [
        AlertActions.List.By(delivery.ListAsync), AlertActions.Add.By(AddAsync), AlertActions.Remove.By(RemoveAsync),
        AlertActions.Test.By(TestAsync),
    ];

    /// <summary>A new destination of an event target takes the alerts that go through it away from their recipients.</summary>
    public async Task TellRedirectAsync(TargetRow former, AdminCaller caller)
    {
        if (gate.Store.FeatureLevel < Feature.Alerts)
            return;
        AlertTargets all = await ReadAsync(CancellationToken.None);
        if (all.Targets.FirstOrDefault(one => one.EventTarget == former.Name) is not { } user)
            return;
        await TellFormerAsync(user, former, $"The event target {former.Name} was changed by {caller.Name}");
        await delivery.ShareAsync(all, CancellationToken.None);
    }

    private static AlertTargetRow Find(AlertTargets all, string? name)
        => all.Targets.FirstOrDefault(one => one.Connection.Name == name)
            ?? throw new AdminException(
                AdminFault.NotFound, $"There is no alert target {name}. 's3d admin alert list' shows them.");

    private async Task<AlertResult> AddAsync(AlertTargetChange asked, AdminCaller caller, CancellationToken cancel)
    {
        AlertTarget given = asked.Target ?? new AlertTarget();
        if (asked.AddressFromFile is not null && given.Address is not null)
            throw new AdminException(AdminFault.Invalid, "Give either --address or --address-file.");
        AlertTargetRow target = AlertTargetRows.Read(
            given with { Address = given.Address ?? asked.AddressFromFile }, gate.Masters,
            gate.Time.GetUtcNow().ToUnixTimeMilliseconds());
        string name = target.Connection.Name;
        AlertTargetRow? before = (await ReadAsync(cancel)).Targets.FirstOrDefault(one => one.Connection.Name == name);

        // A script that is run again must not repeat the alerts.
        bool isSame = before is not null && AlertTargetRows.AreAlike(before, target, gate.Masters);
        target.CreatedMs = isSame ? before!.CreatedMs : target.CreatedMs;
        if (!asked.SkipTest && await SendTestAsync(target, cancel) is { } error)
        {
            throw new AdminException(
                AdminFault.Refused,
                $"The target did not accept a test message: {error}. Nothing was changed. "
                + "Correct its settings, or save them untested with --skip-test.");
        }

        string note = await ChangeAsync(
            new() { Put = target }, name, isSame ? null : before, $"was changed by {caller.Name}", cancel);
        return new AlertResult(
            $"The alert target {name} {(asked.SkipTest ? "" : "accepted a test message and ")}is saved.{note}");
    }

    private async Task<AlertResult> RemoveAsync(AlertTargetName asked, AdminCaller caller, CancellationToken cancel)
    {
        AlertTargetRow target = Find(await ReadAsync(cancel), asked.Name);
        string note =
            await ChangeAsync(new() { Remove = asked.Name }, asked.Name!, target, $"was removed by {caller.Name}", cancel);
        return new AlertResult($"The alert target {asked.Name} is removed.{note}");
    }

    private async Task<AlertResult> TestAsync(AlertTargetName asked, CancellationToken cancel)
        => await SendTestAsync(Find(await ReadAsync(cancel), asked.Name), cancel) is { } error
            ? throw new AdminException(AdminFault.Refused, $"The target {asked.Name} did not accept a test message: {error}.")
            : new AlertResult($"The target {asked.Name} accepted a test message.");

    // A caller that hangs up must not prevent the last message. Returns a sentence if that has failed.
    private async Task<string> ChangeAsync(
        ChangeAlertTarget change, string name, AlertTargetRow? former, string what, CancellationToken cancel)
    {
        TargetRow? events = former is null ? null : await EventTargetAsync(former, cancel);
        await _rows.ChangeAsync(new Command { ChangeAlertTarget = change }, $"alert target {name}", CancellationToken.None);
        string? error = former is { Kind: not AlertKind.AlertHeartbeat }
            ? await TellFormerAsync(former, events, $"The alert target {name} {what}")
            : null;
        await delivery.ShareAsync(await ReadAsync(cancel), cancel);
        return error is null ? "" : $" Its former recipients were not told: {error}.";
    }

    private Task<string?> TellFormerAsync(AlertTargetRow former, TargetRow? events, string change) => delivery.NotifyAsync(
        former, events, "An alert target was changed", $"{change}. This address may get no further alerts.",
        CancellationToken.None);

    private async Task<string?> SendTestAsync(AlertTargetRow target, CancellationToken cancel) => await delivery.NotifyAsync(
        target, await EventTargetAsync(target, cancel), "Test message",
        $"The alert target {target.Connection.Name} works. Problems of this store, and their end, will arrive here.", cancel);

    private async Task<TargetRow?> EventTargetAsync(AlertTargetRow target, CancellationToken cancel)
    {
        if (target.Kind != AlertKind.AlertEvents)
            return null;
        QueryResult found = await _rows.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, cancel);
        return found.Outboxes.Select(state => state.Target).FirstOrDefault(one => one?.Name == target.EventTarget)
            ?? throw new AdminException(
                AdminFault.NotFound, $"There is no event target {target.EventTarget}. 's3d admin events list' shows them.");
    }

    private async Task<AlertTargets> ReadAsync(CancellationToken cancel)
        => (await _rows.QueryAsync(new Query { ListAlertTargets = new() }, cancel)).AlertTargets;
}
