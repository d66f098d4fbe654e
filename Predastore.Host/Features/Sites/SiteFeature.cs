using Predastore.Actors.Hosting;
using Predastore.Actors.Sites;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Http.Admin;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Http.Sites;
using Predastore.Shards.Transport;

namespace Predastore.Host.Features.Sites;

/// <summary>The pair of a primary site and its standby.</summary>
internal sealed class SiteFeature(NodeContext context) : NodeFeature
{
    // A node serves with the keys and settings that it has started with, whatever its file says by now.
    private readonly SiteOptions _options = new(context.Node.Store, () => FactsOf(context.Plan), context.RootAccount)
    {
        Node = context.Plan.Node,
        Address = context.PublicUrl,
        Authority = () => context.Plan.Self is { Ports.Certificate: null, Tls.CaFile: var ca } ? PemText.Read(ca) : null,
    };

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with { Site = _options };

    public override IEnumerable<AdminAction> Actions(Gate gate) => new SiteAdmin(gate, _options).Actions();

    public override IEnumerable<Job> Jobs(S3Endpoint gateway)
    {
        yield return gateway.Site!.WatchJob(() => context.Node.IsReady);
        yield return gateway.Site.ComparisonJob;
        if (context.Node.LeaderRows is not null)
            yield return gateway.Site.Sender.Job;
    }

    // What the metadata does not hold, and clients need alike at both sites.
    private static Dictionary<string, string> FactsOf(NodePlan plan)
    {
        var facts = new Dictionary<string, string>
        {
            ["region"] = plan.Cluster.Region,
            [NodeSetting.Domains.Name] = string.Join(' ', plan.Of(NodeSetting.Domains).Order(StringComparer.Ordinal)),
            [NodeSetting.WebsiteDomains.Name] = string.Join(
                ' ', plan.Of(NodeSetting.WebsiteDomains).Order(StringComparer.Ordinal)),
            ["[vault]"] = plan.Settings.Has(NodeSetting.Vault)
                ? $"{plan.Of(NodeSetting.VaultAddress)} {plan.Of(NodeSetting.VaultMount)} {plan.Of(NodeSetting.VaultNamespace)}"
                : "",
        };
        foreach (AuthEntry auth in plan.Self.Accounts)
        {
            facts[SiteContext.AccountFact + auth.AccountId] = auth.CanonicalId;
            facts[SiteContext.RootKeyFact + auth.AccessKeyId] = $"{auth.AccountId} {auth.IsAdmin} {auth.SecretAccessKey}";
        }

        return facts;
    }
}
