using System.Globalization;

namespace Predastore.Host.Config;

/// <summary>
/// Where a node shows its metrics: the flag <c>--metrics</c>, else the variable <c>S3D_METRICS</c>, else <c>[metrics]</c> of the cluster file, else nowhere.
/// </summary>
public static class MetricsAddress
{
    /// <summary>Names the address where no flag does.</summary>
    public const string Variable = "S3D_METRICS";

    /// <summary>Path of the page.</summary>
    public const string Path = "/metrics";

    /// <summary>Port that exporters of this format use.</summary>
    public const int DefaultPort = 9464;

    /// <summary>In the place of an address: nowhere.</summary>
    private const string Off = "off";

    /// <summary>Where a node listens for scrapes; null for nowhere.</summary>
    /// <exception cref="StartupException">The flag or the variable has no address.</exception>
    public static HostPort? Find(ClusterFile file, uint node, string? flag, Func<string, string?> environment)
    {
        if (flag is not null)
            return Parse(flag, "--metrics", file, node);
        if (environment(Variable) is { Length: > 0 } variable)
            return Parse(variable, Variable, file, node);
        return file.Metrics is { } table ? new HostPort(table.Bind ?? OwnHost(file, node), table.Port) : null;
    }

    /// <summary>What to give to Prometheus for every node that has metrics.</summary>
    public static IEnumerable<Uri> Pages(ClusterFile file, Func<string, string?> environment) =>
        from node in file.Nodes
        let address = Find(file, node, null, environment)
        where address is not null
        select PageOf(HostAddress.IsWildcard(address.Host) ? address with { Host = file.HostOf(node) } : address);

    /// <summary>The page at an address.</summary>
    public static Uri PageOf(HostPort address) => new($"http://{address}{Path}");

    private static HostPort? Parse(string text, string source, ClusterFile file, uint node)
    {
        if (text == Off)
            return null;
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? OwnHost(file, node) : text[..colon].Trim('[', ']');
        return int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port) && port is > 0 and <= 65535
            && (HostAddress.IsWildcard(host) || HostAddress.IsValid(host))
            ? new HostPort(host, port)
            : throw new StartupException($"{source} {text} is not an address; write a port, ADDRESS:PORT or \"{Off}\"");
    }

    // The numbers are for everybody who reaches the page, so it is on loopback unless somebody opens it. Nodes on one machine have an address each.
    private static string OwnHost(ClusterFile file, uint node) =>
        file.HostOf(node) is var host && HostAddress.IsLoopback(host) ? host : "127.0.0.1";
}
