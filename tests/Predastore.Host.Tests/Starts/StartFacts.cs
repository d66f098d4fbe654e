using System.Collections;
using System.Net;
using System.Text;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Features.Monitoring;
using Predastore.Host.Nodes;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Commands;
using Predastore.Shards.Transport;
using static Predastore.Host.Config.NodeSetting;

namespace Predastore.Host.Tests.Starts;

/// <summary>What a start has decided, as lines of the form NAME = VALUE. A value that is empty or false has no line.</summary>
internal static class StartFacts
{
    private static readonly string[] Guide = ["node", "S3", "Console", "Root", "Region", "Data", "Master"];

    private static readonly string[] Unrecorded =
    [
        "System", "SettingLevels", "Disk", "Meters", "FileDigest", "Repair", "Hub", "Trust", "Overrides", "Accounts", "Address",
        "ReadLockedKeys",
    ];

    public static IEnumerable<string> Of(FakeNode[] nodes, string[] output) =>
        from fact in nodes.Index().SelectMany(node => Of(node.Item).Select(
                fact => node.Index == 0 ? fact : ($"node {node.Item.Plan.Node} {fact.Name}", fact.Value))
                .Where(
                    fact => node.Index == 0 || fact.Item1.Split(' ')[2] is "Https" or "Metrics" or "AccessLog" or "CorsOrigins"))
            .Concat(Recorded(nodes[0]))
            .Concat(output.Select(line => line.Split(' ', 2)).Where(words => Guide.Contains(words[0]))
                .GroupBy(words => $"guide {words[0]}", words => words[1].Trim(), (name, lines) => (name, (object?)lines)))
        let text = Text(fact.Item2)
        where text is not ("" or "False")
        select $"{fact.Item1} = {text}";

    private static string Text(object? value) => value switch
    {
        null => "",
        string text => text,
        Uri url => url.OriginalString,
        IEnumerable items => string.Join(", ", items.Cast<object?>().Select(Text)),
        _ => FormattableString.Invariant($"{value}"),
    };

    private static IEnumerable<(string Name, object? Value)> Properties(object value) => value.GetType().GetProperties()
        .Where(property => !Unrecorded.Contains(property.Name)).Select(property => (property.Name, property.GetValue(value)));

    private static IEnumerable<(string, object?)> Entries(string name, string? toml) => toml is null ? [] : SettingTables
        .Parse(toml, name).Entries.OrderBy(entry => entry.Name, StringComparer.Ordinal)
        .Select(entry => ($"{name} {entry.Name}", (object?)(entry.Key is "" ? "present" : entry.Value)));

    private static IEnumerable<(string Name, object? Value)> Of(FakeNode node)
    {
        (NodePlan plan, LocalNode self, ClientPorts ports) = (node.Plan, node.Plan.Self, node.Plan.Self.Ports);
        using ClusterTrust? trust = self.Tls is { } tls
            ? ClusterTrust.LoadFiles(tls.CaFile, tls.CertFile, tls.KeyFile)
            : node.Membership.IssueCertificate();
        ClusterNodeSettings actors = ActorSettings.Of(plan, node.Membership, node.Process, trust, IPAddress.None);
        MetricsOptions metrics = MonitoringFeature.MetricsOf(plan);
        return
        [
            .. Properties(actors.System), .. Properties(actors).Select(one => one.Name is "FileKeys"
                ? (one.Name, actors.FileKeys.Where(key => key.Value is not "").Select(key => $"{key.Key}: {key.Value}"))
                : one),
            ("AccountsText", Encoding.UTF8.GetString(actors.Accounts).Replace('\t', ' ').Replace('\n', ';')),
            ("SharesProcess", actors.Hub is not null), ("HasCertificate", trust is not null), ("DataBind", plan.DataBind.Host),
            ("Repair", actors.Repair is { } repair ? (repair.CanMove, repair.MayHaveUnknownPeers) : null),
            ("StartedAs", self.Facts.StartedAs), ("IsDevelopment", plan.IsDevelopment), ("Tls", self.Tls),
            ("BackedUpFile", plan.OpensPeerPorts ? plan.Cluster.Source : null),
            ("Https", ports.Https?.Address), ("Plain", ports.Plain?.Address), ("Console", ports.Console?.Address),
            ("IsConsolePlain", ports.IsConsolePlain),
            ("Certificate", ports.Certificate?.Others.Prepend(ports.Certificate).Select(one => (one.Cert, one.Key))),
            ("Metrics", metrics.Listen), ("MetricsToken", metrics.Token), ("PushesMetrics", metrics.Push),
            ("MetricsBuckets", plan.Of(MetricsBuckets)), ("PushesTraces", MonitoringFeature.PushesTraces(plan)),
            ("AccessLog", plan.Of(AccessLog)), ("AuditLog", plan.Of(AuditLog)),
            ("SlowRequest", plan.Of(SlowRequestMs) is int limit ? TimeSpan.FromMilliseconds(limit) : null),
            ("StopGrace", plan.StopGrace), ("LogLevel", plan.Of(MinimumLogLevel)), ("Hocon", plan.Of(HoconFile)),
            ("TlsEngine", plan.TlsEngine == TlsEngines.Default ? null : plan.TlsEngine),
            ("CorsOrigins", plan.Of(CorsOrigins)), ("Domains", plan.Of(Domains)), ("WebsiteDomains", plan.Of(WebsiteDomains)),
            ("PublicUrl", plan.Of(PublicUrl)), ("AnyBucketRegion", plan.Of(AnyBucketRegion)),
            ("StrictRegion", plan.Of(StrictRegion)), ("KeysOverHttp", plan.Of(CustomerKeysOverHttp)),
            ("TrustedProxies", plan.Of(TrustedProxies)), ("RevokedRootKeys", plan.Of(RevokedRootKeys)),
            ("Buckets", self.Buckets.Select(one => (one.Name, one.Region, one.AccountId, one.Public, one.Policy?.Length))),
            ("FindsBuckets", self.FindBuckets is not null), ("AwaitsBuckets", self.Facts.AwaitsBuckets),
            ("IgnoresPublicAcls", plan.Of(IgnoresPublicAcls)), ("AllowsRewindOverride", plan.Of(AllowsRewindOverride)),
            ("Compression", plan.Settings.SourceOf(NodeSetting.Compression) is { } given
                ? (given.Source, given.Text, given.Switch) : null),
            ("Ldap", self.Ldap is { } ldap ? ldap.Change?.Configuration.Url ?? "off" : null),
            ("ImportsMinio", self.MinioImport is not null), ("Backup", node.Membership.Backup),
            ("Vault", plan.Settings.Has(Vault)
                ? (plan.Of(VaultAddress), plan.Of(VaultMount), plan.Of(VaultTokenFile), plan.Of(VaultCa), plan.Of(VaultNamespace))
                : null),
            ("Nats", plan.Settings.Has(Nats)
                ? (Text(plan.Of(NatsBrokers)), plan.Of(NatsKeyId), plan.Of(NatsPrefix), plan.Of(NatsQueue), plan.Of(NatsUser),
                    plan.Of(NatsSecretFile), plan.Of(NatsCa), plan.Of(NatsCredsFile), plan.Of(NatsNKeyFile),
                    plan.Of(NatsClientCert), plan.Of(NatsClientKey))
                : null),
        ];
    }

    // What a start passes on: to 's3d grow', to the other members, and to hosts that join.
    private static IEnumerable<(string, object?)> Recorded(FakeNode node)
    {
        string home = Path.GetDirectoryName(node.Plan.Self.Folder)!, last = Path.Combine(home, "last-start.toml");
        JoinTerms? terms = (((Membership)node.Membership).Member.Input as FileInput)?.Terms();
        return
        [
            .. Entries("last start", !node.Plan.OpensPeerPorts && File.Exists(last) ? File.ReadAllText(last) : null),
            .. Entries("shared", MemberDirectories.StateIn(Path.GetDirectoryName(home)!)?.Definition.Settings.Toml),
            ("join terms", terms is null ? null : (
                terms.Name, terms.Transport, terms.PlainReadsPort, terms.Toml.Replace('\n', '|'))),
        ];
    }
}
