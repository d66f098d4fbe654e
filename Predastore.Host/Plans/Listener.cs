using Predastore.Host.Config;

namespace Predastore.Host.Plans;

/// <summary>A port on which a node listens.</summary>
/// <param name="Name">What it serves, for errors.</param>
/// <param name="Address">The host may be a wildcard.</param>
/// <param name="PortOption">The flag or key that changes the port.</param>
/// <param name="HostOption">The one that changes the host.</param>
internal sealed record Listener(string Name, HostPort Address, string PortOption, string HostOption)
{
    public bool IsUdp { get; init; }

    public int Port => Address.Port;

    /// <summary>Null for a listener that is off.</summary>
    public static Listener? At(HostPort? address, string name, string portOption, string? hostOption = null)
        => address is null ? null : new(name, address, portOption, hostOption ?? portOption);

    /// <summary>Each pair of listeners that have the same port. Their hosts may differ.</summary>
    public static IEnumerable<(Listener Earlier, Listener Later)> SharingPorts(IEnumerable<Listener?> listeners)
    {
        Listener[] all = [.. listeners.OfType<Listener>()];
        return all.SelectMany((later, at) => all[..at]
            .Where(earlier => (earlier.Port, earlier.IsUdp) == (later.Port, later.IsUdp))
            .Select(earlier => (earlier, later)));
    }

    /// <summary>Refuses the first of some pairs. The error names every listener on that port.</summary>
    /// <exception cref="StartupException">There is a pair.</exception>
    public static void RequireNone(IEnumerable<(Listener Earlier, Listener Later)> clashes, ExitCode code)
    {
        if (clashes.GroupBy(pair => pair.Later.Port).FirstOrDefault() is not { } same)
            return;
        IEnumerable<string> names = same.SelectMany(pair => new[] { pair.Earlier.Name, pair.Later.Name }).Distinct();
        throw new StartupException($"{string.Join(" and ", names)} use port {same.Key}; give each its own port", code);
    }

    /// <summary>Each pair that cannot both listen.</summary>
    public static IEnumerable<(Listener Earlier, Listener Later)> Overlapping(IEnumerable<Listener?> listeners)
        => SharingPorts(listeners).Where(pair => pair.Earlier.Covers(pair.Later) || pair.Later.Covers(pair.Earlier));

    private bool Covers(Listener other) => Address.Host == other.Address.Host
        || (HostAddress.IsWildcard(Address.Host) && (Address.Host != "0.0.0.0" || !other.Address.Host.Contains(':')));
}

/// <summary>What a node opens for clients. A listener that is off is null.</summary>
/// <param name="Https">S3 with TLS.</param>
/// <param name="Plain">S3 without it.</param>
/// <param name="Console">The web console.</param>
/// <param name="Metrics">The page for Prometheus.</param>
/// <param name="Certificate">The one that clients see, with absolute paths; null if they see the node's own, or none.</param>
internal sealed record ClientPorts(
    Listener? Https, Listener? Plain, Listener? Console, Listener? Metrics, CertificateFiles? Certificate)
{
    public bool IsConsolePlain { get; init; }

    public IEnumerable<Listener> All => new[] { Https, Plain, Console, Metrics }.OfType<Listener>();

    /// <summary>Where clients go first: the plain port if the console is plain as well, else that of HTTPS.</summary>
    public (string Scheme, HostPort Address) Main
        => (IsConsolePlain || Https is null) && Plain is { } plain ? ("http", plain.Address) : ("https", Https!.Address);
}
