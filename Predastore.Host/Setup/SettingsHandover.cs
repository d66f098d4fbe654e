using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;

namespace Predastore.Host.Setup;

/// <summary>Turns the settings of a single server into those of a cluster. What cannot stay the same gets a note.</summary>
internal static class SettingsHandover
{
    private static readonly string[] Logs = ["access_log", "audit_log"];

    // The plan sets these for all hosts.
    private static readonly SettingRow[] PlanKeys = [.. NodeSetting.S3.Rows.Where(row => row.IsAddress), NodeSetting.Domains];

    /// <param name="plan">A plan whose first host is the server.</param>
    /// <param name="recorded">The tables of the <see cref="LastStart"/>; null if there are none.</param>
    /// <param name="given">The variables of this command. They take precedence.</param>
    public static ClusterPlan Apply(ClusterPlan plan, SettingTables? recorded, ServerSettings given)
    {
        FormerServer server = plan.Server!;
        SettingTables tables = recorded ?? new SettingTables
        {
            ["s3", "console_port"] = given.Console?.Port,
            ["s3", "cors_origins"] = new List<string> { "*" },
            ["s3", "any_bucket_region"] = true,
        };
        tables.Overlay(given.Values.WithoutRows(PlanKeys.Contains).ToTables());

        // A cluster serves HTTPS. A server that had only plain HTTP gets new ports for it.
        int? https = tables["s3", "port"] as int?, console = tables["s3", "console_port"] as int?;
        if (https == server.PlainPort || https is null)
        {
            https = Unused(plan.S3Port);
            console = console is null ? null : Unused(ClusterText.ConsolePort);
        }

        if (plan.IsLocal)
            SeparateLogs(tables);
        List<string> notes =
        [
            recorded is null
                ? "The server has not recorded its settings, so its flags and --config file are NOT carried over: TLS, backups, "
                    + "logs, metrics, NATS and Vault. Restart it with this version, and run this command with a new --out."
                : "The cluster file has the settings of the server's last start, except --log-level, S3D_HOCON, "
                    + "S3D_DIRECT_WRITES and OTEL_*.",
            console is null ? "The console stays off." : $"The console is on port {console} with HTTPS.",
            .. plan.IsLocal ? [] : NotesForOtherHosts(tables),
        ];
        string[] domains = [.. (tables["s3", "domains"] as IEnumerable<string> ?? []).Union(plan.Domains)];
        foreach (SettingRow row in PlanKeys)
            tables[row] = null;
        tables["metrics", "bind"] = null;
        return plan with
        {
            S3Port = https.Value,
            Domains = domains,
            Server = server with { ConsolePort = console, Settings = tables, Notes = notes },
        };

        // Steps of two keep S3 and the console apart.
        int Unused(int port) => port == server.PlainPort || port == tables["metrics", "port"] as int? ? Unused(port + 2) : port;
    }

    // Nodes on one machine would overwrite each other's lines.
    private static void SeparateLogs(SettingTables tables)
    {
        foreach (string key in Logs)
        {
            if (tables["s3", key] is string log && Path.IsPathRooted(log)
                && !log.Contains(NodeSetting.NodePlaceholder, StringComparison.Ordinal))
                tables["s3", key] = Path.ChangeExtension(log, NodeSetting.NodePlaceholder + Path.GetExtension(log));
        }
    }

    private static IEnumerable<string> NotesForOtherHosts(SettingTables tables)
    {
        if (tables["s3", "bind"] is string bind && !HostAddress.IsWildcard(bind))
            yield return $"The server listened only on {bind}, but the nodes listen on ALL addresses. "
                + "Use a firewall, or remove plain_port from the cluster file to close plain HTTP.";
        yield return $"Metrics are on port {tables["metrics", "port"] ?? NodeSetting.MetricsPort.Default} of all addresses, "
            + "and need the token in [metrics].";
        foreach (SettingRow row in NodeSetting.FileKeys)
        {
            if (tables[row] is string file)
                yield return $"{row.Name}: copy {file} to every host, readable by the user predastore.";
        }

        foreach (string key in Logs)
        {
            if (tables["s3", key] is string log && Path.IsPathRooted(log))
                yield return $"[s3] {key}: create {Path.GetDirectoryName(log)} on every host, writable by the user predastore.";
        }

        if (tables["backup", "repository"] is string repository && Path.IsPathRooted(repository))
            yield return $"[backup] repository: any host may run the backup, so mount the same {repository} on all of them.";
        foreach ((string table, string key) in new[] { ("backup", "endpoint"), ("nats", "url"), ("vault", "address") })
        {
            if (tables[table, key] is string url)
                yield return $"[{table}] {key}: every host must reach {url}.";
        }
    }
}
