using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Http.Server;

namespace Predastore.Host.Features.Nats;

/// <summary>Serves S3 requests that arrive over NATS.</summary>
internal sealed class NatsFeature(NodeContext context) : NodeFeature
{
    public override S3EndpointOptions Configure(S3EndpointOptions gateway)
    {
        NatsLogin.Check(context.Plan.Settings);
        return gateway;
    }

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => context.Plan.Settings.Has(NodeSetting.Nats)
        ? [new NatsDoor(context.Plan.Settings, gateway.Inner, context.PublicUrl(), context.Loggers.CreateLogger<NatsDoor>()).Job]
        : [];
}
