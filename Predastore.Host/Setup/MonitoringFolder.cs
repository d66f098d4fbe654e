using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Files;

namespace Predastore.Host.Setup;

/// <summary>What somebody needs to watch a new cluster: a configuration for Prometheus with all nodes, the alert rules and the dashboard.</summary>
internal static class MonitoringFolder
{
    private const string ConfigName = "prometheus.yml", Targets = "- targets: [";

    private static readonly string[] SameForAll = ["alerts.yml", "grafana.json"];

    /// <summary>Names the nodes of a file as the targets, if the folder is still there and has one list of them.</summary>
    public static void Refresh(string folder, ClusterFile file)
    {
        string path = Path.Combine(folder, ConfigName);
        string[] lines = File.Exists(path) ? File.ReadAllLines(path) : [];
        if (lines.Where(line => line.Contains(Targets, StringComparison.Ordinal)).ToArray() is not [var old] || !old.EndsWith(']'))
            return;
        lines[Array.IndexOf(lines, old)] = old[..old.IndexOf(Targets, StringComparison.Ordinal)] + TargetsOf(file);
        PrivateFile.Replace(path, Encoding.UTF8.GetBytes(string.Join('\n', [.. lines, ""])));
    }

    /// <summary>Makes the folder.</summary>
    public static void Make(string folder, ClusterFile file)
    {
        PrivateFile.CreateFolder(folder);
        string token = file.Of(NodeSetting.MetricsToken) is { } secret ? $"    authorization:\n      credentials: {secret}\n" : "";
        PrivateFile.WriteNew(Path.Combine(folder, ConfigName), Encoding.UTF8.GetBytes(
            $"""
            scrape_configs:
              - job_name: predastore
                scrape_interval: 15s
                static_configs:
                  {TargetsOf(file)}
            {token}
            rule_files:
              - alerts.yml

            """));
        foreach (string name in SameForAll)
        {
            using Stream from = typeof(MonitoringFolder).Assembly.GetManifestResourceStream(name)!;
            using var copy = new MemoryStream();
            from.CopyTo(copy);
            PrivateFile.WriteNew(Path.Combine(folder, name), copy.ToArray());
        }
    }

    private static string TargetsOf(ClusterFile file)
        => $"{Targets}{string.Join(", ", Guide.MetricsPages(file, _ => null).Select(page => $"\"{page.Authority}\""))}]";
}
