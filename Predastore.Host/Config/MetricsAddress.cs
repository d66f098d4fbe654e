using System.Globalization;

namespace Predastore.Host.Config;

/// <summary>Where a node serves its metrics.</summary>
internal static class MetricsAddress
{
    /// <summary>Path of the page.</summary>
    public const string Path = "/metrics";

    /// <summary>Null for nowhere. Everybody who reaches the page can read it, so the default is loopback.</summary>
    /// <param name="settings">Those of the node.</param>
    /// <param name="host">Its host. The nodes of one machine have a loopback address each.</param>
    public static HostPort? Find(SettingValues settings, string host)
    {
        HostPort? address = settings.Has(NodeSetting.MetricsListen) || !settings.Has(NodeSetting.Metrics)
            ? settings.Of(NodeSetting.MetricsListen)
            : new HostPort(settings.Of(NodeSetting.MetricsBind) ?? "", settings.Of(NodeSetting.MetricsPort));
        return address is { Host: "" } ? address with { Host = HostAddress.IsLoopback(host) ? host : "127.0.0.1" } : address;
    }

    /// <summary>The page at an address.</summary>
    public static Uri PageOf(HostPort address) => new($"http://{address}{Path}");

    /// <summary>Reads <see cref="NodeSetting.MetricsListen"/>. A bare port gets an empty host.</summary>
    public static HostPort? Parse(Given given)
    {
        string text = given.Text;
        if (text == "off")
            return null;
        int colon = text.LastIndexOf(':');
        string host = colon < 0 ? "" : text[..colon].Trim('[', ']');
        return int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int port)
            && port is > 0 and <= 65535 && (colon < 0 || HostAddress.IsWildcard(host) || HostAddress.IsValid(host))
            ? new HostPort(host, port)
            : throw new StartupException($"{given.Source} {text} is not an address; write a port, ADDRESS:PORT or \"off\"");
    }
}
