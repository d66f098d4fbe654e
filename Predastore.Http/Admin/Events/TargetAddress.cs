using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin.Events;

/// <summary>Where a target is: a URL, which for a broker may have several hosts with commas between them.</summary>
/// <param name="Servers">One URL for each host, with its port.</param>
public sealed record TargetAddress(IReadOnlyList<Uri> Servers, bool UsesTls)
{
    private const int CharsMax = 2048;

    /// <summary>The parameters in the query of an AMQP address.</summary>
    public IReadOnlyDictionary<string, ushort> AmqpOptions { get; private init; } = new Dictionary<string, ushort>();

    /// <summary>
    /// True if a webhook may send a request on to this URL. Only administrators choose where nodes connect and send secrets. So
    /// it must be a valid address on the same server, or lead from that host's default port to its default port for TLS.
    /// </summary>
    public static bool AllowsRedirect(Uri from, Uri to)
        => to is { IsAbsoluteUri: true, UserInfo: "", AbsoluteUri.Length: <= CharsMax } && to.IdnHost == from.IdnHost
            && ((to.Scheme, to.Port) == (from.Scheme, from.Port)
                || (from is { Scheme: "http", IsDefaultPort: true } && to is { Scheme: "https", IsDefaultPort: true }));

    /// <summary>True if both addresses lead to the same servers, by the same protocol.</summary>
    public bool HasServersOf(TargetAddress other) => Servers.Select(Origin).ToHashSet().SetEquals(other.Servers.Select(Origin));

    /// <exception cref="AdminException">It is no address for this kind. The message does not repeat it, because it may hold a password.</exception>
    public static TargetAddress Parse(TargetKind kind, string address)
    {
        (string plain, string secure, int port, int securePort, string rest) = kind switch
        {
            TargetKind.Webhook => ("http", "https", 80, 443, "HOST[:PORT]/PATH"),
            TargetKind.Nats => ("nats", "tls", 4222, 4222, "HOST[:PORT][,HOST...]"),
            TargetKind.Kafka => ("kafka", "kafkas", 9092, 9093, "HOST[:PORT][,HOST...]"),
            _ => ("amqp", "amqps", 5672, 5671, "HOST[:PORT][,HOST...][/VHOST]"),
        };
        var malformed = new AdminException(AdminFault.Invalid, $"The address must have the form {plain}://{rest}, or begin with {secure}:// for TLS.");
        if (address.Length > CharsMax || address.Any(one => one is <= ' ' or '#') || address.Split("://", 2) is not [var scheme, var place] || (scheme != plain && scheme != secure))
            throw malformed;
        string hosts = place.Split('/', '?')[0], path = place[hosts.Length..];
        if (hosts.Contains('@', StringComparison.Ordinal))
            throw new AdminException(AdminFault.Invalid,
                "The address must not contain a user or password, because it is stored and displayed in plain text. "
                + "Specify them as user and secret.");
        bool fits = kind switch
        {
            TargetKind.Webhook => !hosts.Contains(',', StringComparison.Ordinal),
            TargetKind.Amqp => path.Split('?')[0].LastIndexOf('/') <= 0,
            _ => path is "" or "/",
        };
        TargetAddress parsed = fits ? new([.. hosts.Split(',').Select(ServerOf)], scheme == secure) : throw malformed;
        return kind == TargetKind.Amqp && path.Split('?', 2) is [_, var query]
            ? parsed with { AmqpOptions = AmqpOptionsOf(query) }
            : parsed;

        Uri ServerOf(string host) => Urls.TryParse($"{scheme}://{host}{path}", out Uri? url) && url.Port != 0
            ? url.Port > 0 ? url : new UriBuilder(url) { Host = url.IdnHost, Port = scheme == secure ? securePort : port }.Uri
            : throw malformed;
    }

    private static string Origin(Uri server) => server.GetLeftPart(UriPartial.Authority);

    private static Dictionary<string, ushort> AmqpOptionsOf(string query)
    {
        Dictionary<string, ushort> options = [];
        foreach (string parameter in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (parameter.Split('=') is not [("heartbeat" or "connection_timeout" or "channel_max") and var name, var text]
                || !ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort value)
                || !options.TryAdd(name, value))
            {
                throw new AdminException(AdminFault.Invalid,
                    "The query of an AMQP address can have only heartbeat=SECONDS, connection_timeout=MILLISECONDS and "
                    + $"channel_max=N, each once and with a number up to {ushort.MaxValue}.");
            }
        }

        return options;
    }
}
