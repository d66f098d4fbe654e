using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Predastore.Shards.Transport;

namespace Predastore.Host.Files;

/// <summary>What a node's certificate says, held against what the cluster file needs.</summary>
internal static class NodeCertificate
{
    /// <summary>A certificate that ends sooner than this is worth a warning, and <c>s3d certs</c> makes a new one.</summary>
    public static readonly TimeSpan EndsSoon = TimeSpan.FromDays(30);

    /// <summary>Host names and addresses that a certificate is for.</summary>
    public static IReadOnlyList<string> NamesOf(X509Certificate2 cert) =>
    [
        .. cert.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(address => address.ToString()))),
    ];

    /// <summary>Those of the wanted hosts that a certificate is not for.</summary>
    public static IReadOnlyList<string> Missing(X509Certificate2 cert, IEnumerable<string> hosts)
    {
        var names = NamesOf(cert).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. hosts.Where(host => !names.Contains(Spelled(host)) && (host.StartsWith('*') || !cert.MatchesHostname(host)))];
    }

    /// <summary>Those names of a certificate that a new one would not have.</summary>
    public static IReadOnlyList<string> Outdated(X509Certificate2 cert, uint node, IEnumerable<string> hosts)
    {
        var wanted = DevelopmentCa.HostsOf(node, hosts).Select(Spelled).Append(NodeName.Of(node)).ToHashSet(StringComparer.OrdinalIgnoreCase);
        return [.. NamesOf(cert).Where(name => !wanted.Contains(name))];
    }

    /// <summary>A day for people.</summary>
    public static string Day(DateTime time) => time.ToUniversalTime().ToString("yyyy-MM-dd", CultureInfo.InvariantCulture);

    // IPv6 addresses have several spellings.
    private static string Spelled(string host) => IPAddress.TryParse(host, out IPAddress? address) ? address.ToString() : host;
}
