using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;

namespace Predastore.Host.Setup;

/// <summary>Writes the cluster file of a <see cref="ClusterPlan"/>, with a random access key.</summary>
internal static class ClusterText
{
    private const int ControlPort = 6660;
    private const int ConsolePort = 8444;
    private const int DataPort = 9991;

    /// <summary>The file as TOML.</summary>
    /// <param name="plan">The cluster.</param>
    /// <param name="heading">Comment lines at the top.</param>
    /// <param name="keys">More lines at the end.</param>
    public static string Of(ClusterPlan plan, string heading, string keys = "")
    {
        var text = new StringBuilder(
            $"""
            {heading}
            version = 1
            region = {Quote(plan.Region)}

            [rs]
            data = {Number(plan.Layout.Data)}
            parity = {Number(plan.Layout.Parity)}

            [s3]
            port = {Number(plan.S3Port)}
            console_port = {Number(ConsolePort)}

            """);
        if (plan.Domains.Count > 0)
            Line(text, $"domains = [{string.Join(", ", plan.Domains.Select(Quote))}]");
        // Debian gives the machine's own name the address 127.0.1.1, where no other host reaches it. So listen on all addresses.
        string? bind = plan.IsLocal ? null : plan.Hosts.Any(host => host.Contains(':', StringComparison.Ordinal)) ? "::" : "0.0.0.0";
        if (bind is not null)
            Line(text, $"bind = {Quote(bind)}");
        Line(text, $"\n[metrics]\nport = {Number(MetricsAddress.DefaultPort)}");
        // Prometheus may run on another machine, and the numbers are not for everybody there.
        if (bind is not null)
            Line(text, $"bind = {Quote(bind)}\ntoken = \"{Random("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", 40)}\"");
        Line(text, $"\n[cluster]\nname = {Quote(plan.Name)}");
        if (bind is not null)
            Line(text, $"bind = {Quote(bind)}");
        if (plan.Hosts.Count > plan.Layout.Replicas)
            Line(text, $"port = {Number(ControlPort)}");
        text.Append(keys);
        Line(
            text,
            $"""

            [[auth]]
            access_key_id = "{Random("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 20)}"
            secret_access_key = "{Random("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", 40)}"
            account_id = {Quote(plan.AccountId)}
            display_name = {Quote(plan.Name)}
            admin = true
            """);
        for (int node = 1; node <= plan.Hosts.Count; node++)
            Node(text, plan, node);
        return text.ToString();
    }

    private static void Node(StringBuilder text, ClusterPlan plan, int node)
    {
        string host = Quote(plan.Hosts[node - 1]);
        if (node <= plan.Layout.Replicas)
            Line(text, $"\n[[db]]\nid = {Number(node)}\nhost = {host}\nport = {Number(ControlPort)}\npath = \"db\"");
        // On one machine each node needs a data port of its own: QUIC takes a port on all addresses.
        int dataPort = plan.IsLocal ? DataPort + node - 1 : DataPort;
        for (int disk = 0; disk < plan.DisksPerHost; disk++)
        {
            int id = ((node - 1) * plan.DisksPerHost) + disk + 1;
            Line(text, $"\n[[storage]]\nid = {Number(id)}");
            if (plan.DisksPerHost > 1)
                Line(text, $"node = {Number(node)}");
            string path = plan.Disks.Count == 0 ? $"storage-{Number(id)}" : plan.Disks[disk] + (plan.IsLocal ? $"/node-{Number(node)}" : "");
            Line(text, $"host = {host}\nport = {Number(dataPort)}\npath = {Quote(path)}");
        }
    }

    private static void Line(StringBuilder text, string line) => text.Append(line).Append('\n');

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private static string Random(string alphabet, int length) => RandomNumberGenerator.GetString(alphabet, length);
}
