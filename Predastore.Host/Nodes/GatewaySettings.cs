using System.Net;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Features;
using Predastore.Host.Features.Access;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Http.Identity;
using Predastore.Http.Server;

namespace Predastore.Host.Nodes;

/// <summary>Gives the plan of a node to the S3 gateway. Each <see cref="NodeFeature"/> then adds its part.</summary>
internal static class GatewaySettings
{
    public static async Task<S3EndpointOptions> OfAsync(
        NodeContext context, INodeHealth health, ReservedPorts reserved, CancellationToken cancel)
    {
        (NodePlan plan, ClusterNode node, ClientPorts ports) = (context.Plan, context.Node, context.Plan.Self.Ports);
        return new S3EndpointOptions
        {
            Endpoint = await ResolveAsync(ports.Https),
            Plain = await ResolveAsync(ports.Plain),
            Console = await ResolveAsync(ports.Console),
            IsConsolePlain = ports.IsConsolePlain,
            ReservedPorts = reserved,
            IsAlone = !plan.OpensPeerPorts,
            TlsEngine = plan.TlsEngine,
            Region = plan.Cluster.Region,
            PublicUrl = plan.Of(NodeSetting.PublicUrl),
            CorsOrigins = plan.Of(NodeSetting.CorsOrigins),
            AnyBucketRegion = plan.Of(NodeSetting.AnyBucketRegion),
            StrictRegion = plan.Of(NodeSetting.StrictRegion),
            AllowsKeysOverHttp = plan.Of(NodeSetting.CustomerKeysOverHttp),
            TrustedProxies = plan.Of(NodeSetting.TrustedProxies),
            Domains = [.. plan.Of(NodeSetting.Domains).OrderByDescending(domain => domain.Length)],
            WebsiteDomains = [.. plan.Of(NodeSetting.WebsiteDomains).OrderByDescending(domain => domain.Length)],
            Identities = new Identities(
                RootAccounts.Of(plan.Self.Accounts, plan.Settings), node.Store, node.Masters.Keys, TimeProvider.System),
            Store = node.Store,
            Masters = node.Masters.Keys,
            Listeners = node.Listeners,
            IsNearlyFull = () => node.IsNearlyFull,
            Health = health,
            Loggers = context.Loggers,
            Meters = context.Meters,
            Jobs = node.Jobs,
            LogsDeliverAfter = node.TimeOf("predastore.bucket-logs.deliver-after"),
            Limits = OpenFiles.ForClients(
                [.. Enumerable.Repeat(plan, plan.Self.SharesProcess ? plan.Cluster.Nodes.Count : 1)], OpenFiles.Limit()),
        };

        async Task<IPEndPoint?> ResolveAsync(Listener? listener)
            => listener is null ? null : new(await ListenAddress.ResolveAsync(listener.Address.Host, cancel), listener.Port);
    }
}
