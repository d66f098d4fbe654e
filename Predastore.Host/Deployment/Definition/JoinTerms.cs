using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Definition;

/// <summary>What the hosts without a cluster file take from the file of one node.</summary>
/// <param name="Node">That node. Only it changes the terms, so that files which differ cannot make them alternate.</param>
/// <param name="Name">The name of the cluster.</param>
/// <param name="Toml">Its settings, without addresses, and with absolute paths.</param>
/// <param name="Transport">How shards travel.</param>
/// <param name="PlainReadsPort">The port for sealed fragments; null for none.</param>
internal sealed record JoinTerms(uint Node, string Name, string Toml, TransportChoice Transport, int? PlainReadsPort)
{
    private const string Source = "the cluster file";

    /// <param name="written">A node as its file and its flags describe it.</param>
    public static JoinTerms Of(NodeOptions written)
    {
        ClusterFile file = written.Cluster;
        SettingTables tables = HostSettings.TablesOf(file.Text, file.Source);
        tables["s3", "access_log"] = file.S3.AccessLog is null or "off" ? written.AccessLog : file.S3.AccessLog;
        tables["s3", "audit_log"] = file.S3.AuditLog is null or "off" ? written.AuditLog : file.S3.AuditLog;
        if (file.Metrics?.Bind is { } bind && !HostAddress.IsWildcard(bind))
            tables["metrics", "bind"] = null;
        return new JoinTerms(written.Node, file.Cluster.Name, tables.ToToml(), file.Transport, file.PlainReadsPort);
    }

    /// <summary>Once no node has a file, its settings become shared ones, because nobody could change them otherwise.</summary>
    public static ClusterDefinition Inherit(ClusterDefinition definition)
    {
        if (definition.Import?.Joins is not { Toml.Length: > 0 } terms || terms.WriterIn(definition) is not null)
            return definition;
        string merged = HostSettings.Merge(definition.Settings, terms.Settings().Tables).ToToml().TrimStart();
        return definition with
        {
            Settings = definition.Settings with { Toml = merged, Revision = $"inherited-{definition.Version}" },
            Import = definition.Import with { Joins = terms with { Toml = "" } },
        };
    }

    /// <summary>The node whose file counts; null if no node has a file any more.</summary>
    public uint? WriterIn(ClusterDefinition definition)
        => definition.Members.Where(member => member.Location.IsFromFile).MaxBy(member => member.Node == Node)?.Node;

    public OwnSettings Settings() => OwnSettings.Of(Toml, Source);

    /// <summary>The settings of a joined host. As with a cluster file, no web page may use a bucket without CORS rules.</summary>
    public ClusterFile Over(SharedSettings shared, string region)
    {
        ClusterFile file = HostSettings.Over(shared, new SharedSettings(Toml, Source, "").Parse(region));
        return file with { S3 = file.S3 with { HasCorsOrigins = true }, PlainReadsPort = PlainReadsPort };
    }
}
