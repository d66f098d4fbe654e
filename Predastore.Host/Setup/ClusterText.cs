using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;

namespace Predastore.Host.Setup;

/// <summary>Writes the cluster file of a <see cref="ClusterPlan"/>, with a random access key.</summary>
internal static class ClusterText
{
    /// <summary>The folder of a metadata replica, in the node's own.</summary>
    public const string DbPath = StorePaths.DbName;

    public const int ControlPort = PeerPorts.DefaultControl, ConsolePort = 8444, DataPort = PeerPorts.DefaultData;

    private const string Letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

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

            """);
        // Debian gives the machine's own name the address 127.0.1.1, where no other host reaches it. So listen on all addresses.
        string? bind = plan.IsLocal ? null : plan.Hosts.Any(host => host.Contains(':', StringComparison.Ordinal)) ? "::" : "0.0.0.0";
        text.Append(SettingsOf(plan, bind).ToToml());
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
            access_key_id = {Quote(plan.Server?.Root.Id ?? Random("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", 20))}
            secret_access_key = {Quote(plan.Server?.Root.Secret ?? Random(Letters, 40))}
            account_id = {Quote(plan.AccountId)}
            display_name = {Quote(plan.Server is null ? plan.Name : "root")}
            admin = true
            """);
        for (uint node = 1; node <= plan.Hosts.Count; node++)
            text.Append(Entries(HostOf(plan, node)));
        return text.ToString();
    }

    /// <summary>The <c>[[db]]</c> and <c>[[storage]]</c> entries of a host.</summary>
    public static string Entries(NewHost host)
    {
        (HostPort control, HostPort data) = (new(host.Host, host.ControlPort), new(host.Host, host.DataPort));
        string db = host.Db is null
            ? ""
            : EntryText.Of(new DbEntry(host.Node, control, host.Db, host.Disks is [] ? data.Port : null, 1));
        return db + string.Concat(host.Disks.Select(disk => EntryText.Of(
            new StorageEntry(disk.Id, host.Node, data, disk.Path, disk.Weight, "", 1), isOnlyDisk: host.Disks.Count == 1)));
    }

    /// <summary>The folder of a disk in the node's own folder.</summary>
    public static string PathOf(uint storageId) => $"storage-{Number(storageId)}";

    /// <summary>The folder of a node on a disk. Nodes of one machine share the disk.</summary>
    public static string PathOf(string disk, uint node, bool isLocal) => isLocal ? $"{disk}/node-{Number(node)}" : disk;

    private static SettingTables SettingsOf(ClusterPlan plan, string? bind)
    {
        var tables = new SettingTables
        {
            ["s3", "port"] = plan.S3Port,
            ["s3", "console_port"] = plan.Server is null ? ConsolePort : plan.Server.ConsolePort,
            ["s3", "plain_port"] = plan.Server?.PlainPort,
            ["s3", "domains"] = plan.Domains.Count > 0 ? plan.Domains : null,
            ["s3", "bind"] = bind,
            ["metrics", "port"] = NodeSetting.MetricsPort.Default,
            // Prometheus may run on another machine, and the numbers are not for everybody there.
            ["metrics", "bind"] = bind,
            ["metrics", "token"] = bind is null ? null : Random(Letters, 40),
        };
        if (plan.Server is { } server)
            tables.Overlay(server.Settings);
        return tables;
    }

    private static NewHost HostOf(ClusterPlan plan, uint node)
    {
        uint first = ((node - 1) * (uint)plan.DisksPerHost) + 1;
        IEnumerable<string> paths = plan.Server?.Disks
            ?? (plan.Disks.Count == 0 ? [PathOf(first)] : plan.Disks.Select(disk => PathOf(disk, node, plan.IsLocal)));
        // On one machine each node needs a data port of its own: QUIC takes a port on all addresses.
        return new NewHost(node, plan.Hosts[(int)node - 1], ControlPort, plan.IsLocal ? DataPort + (int)node - 1 : DataPort)
        {
            Db = plan.Server?.Db ?? (node <= plan.Layout.Replicas ? DbPath : null),
            Disks = [.. paths.Select((path, at) => (first + (uint)at, path, 1))],
        };
    }

    private static void Line(StringBuilder text, string line) => text.Append(line).Append('\n');

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Quote(string text) => SettingTables.Quote(text);

    private static string Random(string alphabet, int length) => RandomNumberGenerator.GetString(alphabet, length);
}
