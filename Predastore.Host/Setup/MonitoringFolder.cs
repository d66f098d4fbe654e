using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Files;

namespace Predastore.Host.Setup;

/// <summary>What somebody needs to watch a new cluster: a configuration for Prometheus with all nodes, the alert rules and the dashboard.</summary>
internal static class MonitoringFolder
{
    private static readonly string[] SameForAll = ["alerts.yml", "grafana.json"];

    /// <summary>Makes the folder.</summary>
    public static void Make(string folder, ClusterFile file)
    {
        PrivateFile.CreateFolder(folder);
        string targets = string.Join(", ", MetricsAddress.Pages(file, _ => null).Select(page => $"\"{page.Authority}\""));
        string token = file.Metrics?.Token is { } secret ? $"    authorization:\n      credentials: {secret}\n" : "";
        PrivateFile.WriteNew(Path.Combine(folder, "prometheus.yml"), Encoding.UTF8.GetBytes(
            $"""
            scrape_configs:
              - job_name: predastore
                scrape_interval: 15s
                static_configs:
                  - targets: [{targets}]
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
}
