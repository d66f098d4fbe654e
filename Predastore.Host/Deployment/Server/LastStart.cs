using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// The settings with which <c>s3d server</c> last started, as tables of a cluster file. <c>s3d grow --server</c> runs in another
/// process, and cannot see the server's flags and variables. Every start rewrites the file, and none fails without it.
/// </summary>
/// <param name="home">The <c>_predastore</c> with the node's own directory.</param>
internal sealed class LastStart(string home)
{
    /// <summary>The keys that name a file which every node reads.</summary>
    public static readonly (string Table, string Key)[] FileKeys =
    [
        ("s3", "cert"), ("s3", "key"), ("backup", "secret_file"), ("backup", "ca"), ("vault", "token_file"), ("vault", "ca"),
        ("nats", "secret_file"), ("nats", "ca"), ("nats", "creds_file"), ("nats", "nkey_file"), ("nats", "client_cert"),
        ("nats", "client_key"),
    ];

    private const string Heading = "# The settings of the last start, for 's3d grow --server'. Every start rewrites this file.\n";

    private const string FromEnvironmentFile = $"# Some came from {EnvironmentFile.Variable}.\n";

    // A truncated file would otherwise be valid TOML.
    private const string End = "\n# end\n";

    private readonly string _path = Path.Combine(home, "last-start.toml");

    /// <summary>Null if no start has recorded its settings.</summary>
    /// <exception cref="StartupException">The file is damaged or unreadable.</exception>
    public SettingTables? Read()
    {
        if (!File.Exists(_path))
            return null;
        try
        {
            string text = ClusterFile.ReadText(_path);
            return text.EndsWith(End, StringComparison.Ordinal) ? SettingTables.Parse(text, _path) : throw Damaged();
        }
        catch (ClusterFileException)
        {
            throw Damaged();
        }

        StartupException Damaged() => new($"{_path} is damaged; restart 's3d server', which rewrites it");
    }

    /// <summary>False if it is not known.</summary>
    public bool UsedHttps()
    {
        try
        {
            return Read()?["s3", "cert"] is not null;
        }
        catch (StartupException)
        {
            return false;
        }
    }

    /// <summary>False if it is not known.</summary>
    public bool UsedEnvironmentFile()
        => Encoding.UTF8.GetString(StoreFiles.Read(_path)).StartsWith(Heading + FromEnvironmentFile, StringComparison.Ordinal);

    /// <summary>Adds what flags and variables have set to the tables of <c>--config</c>.</summary>
    public static void AddFlags(SettingTables tables, NodeOptions node, NodeFlags flags)
    {
        string beside = Path.GetDirectoryName(Path.GetFullPath(node.Cluster.Source))!;
        foreach ((string table, string key) in FileKeys)
            tables[table, key] = tables[table, key] is string file ? Path.GetFullPath(file, beside) : null;
        S3Table s3 = node.Cluster.S3;
        tables.Overlay(new SettingTables
        {
            ["s3", "bind"] = node.Door.Address.Host,
            ["s3", "port"] = node.S3?.Port,
            ["s3", "plain_port"] = node.S3Plain?.Port,
            ["s3", "console_port"] = node.Console?.Port,
            ["s3", "cert"] = node.Certificate?.Cert,
            ["s3", "key"] = node.Certificate?.Key,
            ["s3", "domains"] = s3.Domains,
            ["s3", "cors_origins"] = s3.CorsOrigins,
            ["s3", "public_url"] = s3.PublicUrl?.OriginalString,
            ["s3", "disk_reserve"] = s3.DiskReserve?.ToString(),
            ["s3", "any_bucket_region"] = s3.AnyBucketRegion,
            ["s3", "access_log"] = flags.AccessLog is null ? null : node.AccessLog ?? "off",
            ["s3", "audit_log"] = flags.AuditLog is null ? null : node.AuditLog ?? "off",
            ["s3", "slow_request_ms"] = (int?)flags.SlowRequest?.TotalMilliseconds,
            ["s3", "stop_grace_seconds"] = flags.StopGraceSeconds,
            ["metrics", "port"] = node.Metrics.Listen?.Port,
            ["backup", "repository"] = node.Cluster.Backup?.Repository,
        });
    }

    public void Write(SettingTables tables, NodeOptions node, NodeFlags flags, EnvironmentFile variables)
    {
        AddFlags(tables, node, flags);
        string source = variables.Names.Any() ? FromEnvironmentFile : "";
        try
        {
            StoreFiles.Write(_path, Encoding.UTF8.GetBytes(Heading + source + tables.ToToml() + End));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The server must start on a full disk. Outdated settings are worse than none, which 's3d grow' reports.
            StoreFiles.Try(() => File.Delete(_path));
        }
    }
}
