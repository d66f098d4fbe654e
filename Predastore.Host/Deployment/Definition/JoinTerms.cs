using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Definition;

/// <summary>What the hosts without a cluster file take from the file of one node.</summary>
/// <param name="Node">That node. Only it changes the terms, so that files which differ cannot make them alternate.</param>
/// <param name="Name">The name of the cluster.</param>
/// <param name="Toml">Its settings, with absolute paths. It has no addresses, and no transport: older hosts refuse that.</param>
/// <param name="Transport">How shards travel.</param>
/// <param name="PlainReadsPort">The port for sealed fragments; null for none.</param>
internal sealed record JoinTerms(uint Node, string Name, string Toml, TransportChoice Transport, int? PlainReadsPort)
{
    private const string Source = "the cluster file";

    /// <summary>Once no node has a file, its settings become shared ones, because nobody could change them otherwise.</summary>
    public static ClusterDefinition Inherit(ClusterDefinition definition)
    {
        if (definition.Import?.Joins is not { Toml.Length: > 0 } terms || terms.WriterIn(definition) is not null)
            return definition;
        string merged = SettingsFile.Parse(terms.Toml, Source).Over(definition.Settings.Values()).ToTables().ToToml().TrimStart();
        return definition with
        {
            Settings = definition.Settings with { Toml = merged, Revision = $"inherited-{definition.Version}" },
            Import = definition.Import with { Joins = terms with { Toml = "" } },
        };
    }

    /// <summary>The node whose file counts; null if no node has a file any more.</summary>
    public uint? WriterIn(ClusterDefinition definition)
        => definition.Members.Where(member => member.Location.IsFromFile).MaxBy(member => member.Node == Node)?.Node;

    /// <summary>The terms as the file of a joined host. Once no node has a file, a shared transport takes their place.</summary>
    public OwnSettings SettingsIn(ClusterDefinition definition, SharedSettings shared)
    {
        var transport = new SettingTables();
        if (definition.HasFileNodes || !shared.Values().Has(NodeSetting.Transport))
        {
            transport[NodeSetting.TransportKind] = Transport == TransportChoice.Auto ? null : SettingRow.Plain(Transport);
            transport[NodeSetting.PlainReadsPort] = PlainReadsPort;
        }

        return new(Source, SettingsFile.Parse(Toml + transport.ToToml(), Source));
    }
}
