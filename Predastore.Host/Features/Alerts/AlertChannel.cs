using System.Text;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Host.Features.Events;
using Predastore.Http.Admin.Events;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Alerts;

/// <summary>The outcome of one message.</summary>
/// <param name="IsAccepted">True if at least one recipient has it.</param>
/// <param name="Error">Null if all have it.</param>
internal readonly record struct AlertDelivery(bool IsAccepted, string? Error);

/// <summary>Sends one message to a target of any kind, on a connection of its own, within a bounded time.</summary>
internal sealed class AlertChannel(MasterKeys masters, TimeProvider time)
{
    public async Task<AlertDelivery> SendAsync(
        AlertTargetRow target, TargetRow? eventTarget, AlertMessage alert, CancellationToken cancel)
    {
        string? refusal = null;
        SinkOpener open = target.Kind switch
        {
            AlertKind.AlertMail => (row, _) => Task.FromResult<IEventSink>(
                new MailSink(target, TargetRows.SecretsOf(row, masters).Secret, reason => refusal = reason)),
            AlertKind.AlertHeartbeat => (row, _) => Task.FromResult<IEventSink>(TargetAccess.Heartbeat(row, masters)),
            _ => TargetAccess.Opener(masters),
        };
        EventMessage message = target.Kind switch
        {
            AlertKind.AlertMail => new(alert.Id, AlertText.MailSubject(alert), Encoding.UTF8.GetBytes(alert.Text)),
            AlertKind.AlertChat => new(alert.Id, alert.Type, alert.ToChatJson()),
            _ => new(alert.Id, alert.Type, alert.ToJson()),
        };
        await using var link = new TargetLink(open, time);
        string? error = (await link.SendAsync(eventTarget ?? target.Connection, [message], cancel))[0];
        return new AlertDelivery(error is null, error ?? refusal);
    }
}
