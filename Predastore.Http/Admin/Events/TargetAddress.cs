using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;

namespace Predastore.Http.Admin.Events;

/// <summary>Where a target is: a URL, which for a broker may have several hosts with commas between them.</summary>
/// <param name="Servers">One URL for each host, with its port.</param>
public sealed record TargetAddress(IReadOnlyList<Uri> Servers, bool UsesTls)
{
    private const int CharsMax = 2048;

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
            TargetKind.Amqp => !path.Contains('?', StringComparison.Ordinal) && path.LastIndexOf('/') <= 0,
            _ => path is "" or "/",
        };
        return fits ? new TargetAddress([.. hosts.Split(',').Select(ServerOf)], scheme == secure) : throw malformed;

        Uri ServerOf(string host) => Urls.TryParse($"{scheme}://{host}{path}", out Uri? url) && url.Port != 0
            ? url.Port > 0 ? url : new UriBuilder(url) { Host = url.IdnHost, Port = scheme == secure ? securePort : port }.Uri
            : throw malformed;
    }
}
