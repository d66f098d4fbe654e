using System.Collections;
using System.Net;
using System.Reflection;
using System.Text;
using Predastore.Actors.Hosting;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Host.Nodes;
using Predastore.Host.Tests.Commands;
using Predastore.Shards.Transport;

namespace Predastore.Host.Tests.Starts;

/// <summary>What a start has decided, as lines of the form NAME = VALUE. A value that is empty or false has no line.</summary>
internal sealed class StartFacts(TempFolder temp)
{
    private static readonly string[] Guide = ["node", "S3", "Console", "Root", "Region", "Data", "Master"];

    private static readonly string[] Unrecorded =
        ["System", "SettingLevels", "Disk", "Meters", "FileDigest", "Repair", "Hub", "Trust", "Overrides", "Accounts", "Address"];

    public IEnumerable<string> Of(FakeNode[] nodes, string[] output) =>
        from fact in nodes.Index().SelectMany(node => Of(node.Item).Select(
                fact => node.Index == 0 ? fact : ($"node {node.Item.Options.Node} {fact.Name}", fact.Value))
                .Where(fact => node.Index == 0 || fact.Item1.Split(' ')[2] is "Https" or "Metrics" or "AccessLog" or "CorsOrigins"))
            .Concat(Recorded(nodes[0].Options))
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
        NodeOptions plan = node.Options;
        ClusterFile file = plan.Cluster;
        using ClusterTrust? trust = plan.Tls is { } tls
            ? ClusterTrust.LoadFiles(tls.CaFile, tls.CertFile, tls.KeyFile)
            : plan.Membership!.IssueCertificate();
        using var launcher = new NodeLauncher();
        var actors = (ClusterNodeSettings)typeof(NodeLauncher)
            .GetMethod("Settings", BindingFlags.NonPublic | BindingFlags.Instance)!
            .Invoke(launcher, [plan, trust, new IPEndPoint(IPAddress.None, plan.Data.Port)])!;
        return
        [
            .. Properties(actors.System), .. Properties(actors).Select(one => one.Name is "FileKeys"
                ? (one.Name, actors.FileKeys.Where(key => key.Value is not "").Select(key => $"{key.Key}: {key.Value}"))
                : one),
            ("AccountsText", Encoding.UTF8.GetString(actors.Accounts).Replace('\t', ' ').Replace('\n', ';')),
            ("SharesProcess", actors.Hub is not null), ("HasCertificate", trust is not null), ("DataBind", plan.DataBind),
            ("Repair", actors.Repair is { } repair ? (repair.CanMove, repair.MayHaveUnknownPeers) : null),
            ("StartedAs", file.IsAlone ? "server" : file.IsGenerated ? "server-cluster" : "cluster-file"),
            ("IsDevelopment", plan.IsDevelopment), ("Tls", plan.Tls), ("BackedUpFile", file.IsAlone ? null : file.Source),
            ("Https", plan.S3), ("Plain", plan.S3Plain), ("Console", plan.Console), ("IsConsolePlain", plan.IsConsolePlain),
            ("Certificate", plan.Certificate?.Others.Prepend(plan.Certificate).Select(one => (one.Cert, one.Key))),
            ("Metrics", plan.Metrics.Listen), ("MetricsToken", plan.Metrics.Token), ("PushesMetrics", plan.Metrics.Push),
            ("MetricsBuckets", file.Metrics?.Buckets ?? 0), ("PushesTraces", plan.PushesTraces),
            ("AccessLog", plan.AccessLog), ("AuditLog", plan.AuditLog), ("SlowRequest", plan.SlowRequest),
            ("StopGrace", plan.StopGrace), ("LogLevel", plan.LogLevel), ("Hocon", plan.HoconFile),
            ("TlsEngine", plan.TlsEngine == TlsEngines.Default ? null : plan.TlsEngine),
            ("CorsOrigins", file.S3.CorsOrigins), ("Domains", file.S3.Domains), ("WebsiteDomains", file.S3.WebsiteDomains),
            ("PublicUrl", file.S3.PublicUrl), ("AnyBucketRegion", file.S3.AnyBucketRegion),
            ("StrictRegion", file.S3.StrictRegion), ("KeysOverHttp", file.S3.CustomerKeysOverHttp),
            ("TrustedProxies", file.S3.TrustedProxies), ("RevokedRootKeys", file.S3.RevokedRootKeys),
            ("Buckets", file.Buckets.Select(one => (one.Name, one.Region, one.AccountId, one.Public, one.Policy?.Length))),
            ("FindsBuckets", plan.FindBuckets is not null), ("AwaitsBuckets", !file.IsFromFile),
            ("IgnoresPublicAcls", plan.IgnoresPublicAcls), ("AllowsRewindOverride", plan.AllowsRewindOverride),
            ("Compression", plan.Compression is { } given ? (given.Source, given.Text, given.Switch) : null),
            ("Ldap", plan.Ldap is { } ldap ? ldap.Change?.Configuration.Url ?? "off" : null),
            ("ImportsMinio", plan.MinioImport is not null), ("Backup", plan.Membership!.Backup),
            ("Vault", plan.Vault is { } vault ? (vault.Address, vault.Mount, vault.TokenFile, vault.Ca, vault.Namespace) : null),
            ("Nats", plan.Nats is { } nats
                ? (Text(nats.Servers), nats.KeyId, nats.Prefix, nats.Queue, nats.User, nats.SecretFile, nats.Ca, nats.CredsFile,
                    nats.NKeyFile, nats.ClientCert, nats.ClientKey)
                : null),
        ];
    }

    // What a start passes on: to 's3d grow', to the other members, and to hosts that join.
    private IEnumerable<(string, object?)> Recorded(NodeOptions plan)
    {
        string home = Path.GetDirectoryName(plan.NodeFolder)!, last = Path.Combine(home, "last-start.toml");
        JoinTerms? terms = plan.Cluster.IsFromFile
            ? JoinTerms.Of(plan with { Cluster = ClusterFile.Load(temp["cluster.toml"]) })
            : null;
        return
        [
            .. Entries("last start", plan.Cluster.IsAlone && File.Exists(last) ? File.ReadAllText(last) : null),
            .. Entries("shared", MemberDirectories.StateIn(Path.GetDirectoryName(home)!)?.Definition.Settings.Toml),
            ("join terms", terms is null ? null : (terms.Name, terms.Transport, terms.PlainReadsPort, terms.Toml.Replace('\n', '|'))),
        ];
    }
}
