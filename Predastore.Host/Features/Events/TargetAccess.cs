using System.Security.Cryptography.X509Certificates;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Events;
using Predastore.Http.Outbound;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Features.Events;

/// <summary>What a client library needs to reach a target. A library is loaded only when a target of its kind is used.</summary>
internal sealed class TargetAccess
{
    /// <summary>What targets call this program.</summary>
    public const string ClientName = "predastore";

    /// <summary>Shorter than the sender's own limit, so that the library can say what it waited for.</summary>
    public static readonly TimeSpan Timeout = TargetLink.Timeout - TimeSpan.FromSeconds(5);

    private TargetAccess(TargetRow row, MasterKeys masters)
    {
        Row = row;
        Secrets = TargetRows.SecretsOf(row, masters);
        Address = TargetAddress.Parse(row.Kind, row.Address + Secrets.Query);
    }

    public TargetRow Row { get; }

    public TargetSecrets Secrets { get; }

    public TargetAddress Address { get; }

    /// <summary>Connects to targets of every kind.</summary>
    public static SinkOpener Opener(MasterKeys masters) => async (row, cancel) =>
    {
        var target = new TargetAccess(row, masters);
        return row.Kind switch
        {
            TargetKind.Webhook => new WebhookSink(target),
            TargetKind.Nats => await NatsSink.OpenAsync(target),
            TargetKind.Kafka => new KafkaSink(target),
            _ => await AmqpSink.OpenAsync(target, cancel),
        };
    };

    /// <summary>A webhook that gets a GET without a body, which all monitoring services accept.</summary>
    public static IEventSink Heartbeat(TargetRow row, MasterKeys masters)
        => new WebhookSink(new TargetAccess(row, masters)) { IsHeartbeat = true };

    /// <summary>Trusts only the target's own authorities, if it has any; null if only those of the system count.</summary>
    public X509ChainPolicy? Trust() => HttpHandlers.TrustOf(Row.Ca);
}
