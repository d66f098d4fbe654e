using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;

namespace Predastore.Host.Deployment.Definition;

/// <summary>
/// Lays a host's own file over the shared settings: <c>[s3]</c> key by key, and any other table as a whole, so that the
/// credentials of one file never go to a server that the other names. Pure.
/// </summary>
internal static class HostSettings
{
    private static readonly string[] Tables = ["s3", "metrics", "vault", "nats", "backup"];

    /// <param name="shared">The base.</param>
    /// <param name="own">A cluster file, or the file of <c>s3d server --config</c>.</param>
    /// <exception cref="ClusterFileException">The two contradict each other.</exception>
    public static ClusterFile Over(SharedSettings shared, ClusterFile own)
    {
        if (shared.Toml.Length == 0)
            return own;
        ClusterFile both = ClusterFileParser.AddSettings(own, Merge(shared, TablesOf(own.Text, own.Source)).ToToml(), own.Source);
        S3Table s3 = own.S3;
        return both with
        {
            S3 = both.S3 with { Bind = s3.Bind, Port = s3.Port, PlainPort = s3.PlainPort, ConsolePort = s3.ConsolePort },
        };
    }

    public static SettingTables Merge(SharedSettings shared, SettingTables own)
    {
        SettingTables tables = TablesOf(shared.Toml, shared.Source);
        tables.Overlay(own, replaces: table => table != "s3");
        return tables;
    }

    /// <summary>The settings in a file, without the addresses of S3, and with absolute paths.</summary>
    public static SettingTables TablesOf(string text, string source)
    {
        var tables = SettingTables.Parse(text, source, Tables);
        foreach (string key in SettingTables.AddressKeys)
            tables["s3", key] = null;
        foreach ((string table, string key) in LastStart.FileKeys.Append(("backup", "repository")))
        {
            if (tables[table, key] is string path && !path.StartsWith("s3://", StringComparison.Ordinal))
                tables[table, key] = Path.GetFullPath(path, Path.GetDirectoryName(Path.GetFullPath(source))!);
        }

        return tables;
    }
}
