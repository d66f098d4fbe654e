using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Predastore.Host.Config;

namespace Predastore.Host.Deployment.Server;

/// <summary>Finds the name or address at which the other hosts reach this one. It sends them nothing.</summary>
/// <param name="flags">The command line.</param>
/// <param name="s3Host">The address that S3 listens on.</param>
internal sealed class OwnAddress(ClusterFlags flags, string s3Host)
{
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(3), InterfaceInterval = TimeSpan.FromMinutes(1);

    private (IPAddress? Address, long Timestamp) _lastListed;

    /// <summary>Debian resolves a machine's own name to 127.0.1.1, so a node normally listens on all addresses.</summary>
    public string BindFor(string host) => HostAddress.IsLoopback(host) || host == s3Host ? host : ServerWords.Everywhere;

    /// <summary>The host that the command line gives this machine; null if it gives none.</summary>
    /// <exception cref="StartupException">It gives several.</exception>
    public async Task<string?> FindNamedAsync(CancellationToken cancel)
    {
        if (flags is not { Advertise: null, List.Hosts: var hosts })
            return flags.Advertise;
        if (hosts.Contains(s3Host))
            return s3Host;
        IPAddress[][] addresses = await Task.WhenAll(hosts.Select(host => ResolveAsync(host, cancel)));
        string[] own = [.. hosts.Where((_, at) => addresses[at].Any(IsLocal))];
        return own.Length <= 1 ? own.FirstOrDefault() : throw new StartupException(
            $"{own[0]} and {own[1]} both refer to this machine; choose one with --address HOST:PORT or --advertise HOST",
            ExitCode.Usage);
    }

    /// <summary>The address from which this machine reaches one of some hosts; null if it has no route.</summary>
    public async Task<string?> FindTowardsAsync(IEnumerable<HostPort> peers, CancellationToken cancel)
    {
        foreach ((string host, int port) in peers)
        {
            if (!HostAddress.IsWildcard(s3Host) && HostAddress.IsLoopback(s3Host) == HostAddress.IsLoopback(host))
                return s3Host;

            // IPv4 comes first, because the source address of IPv6 is often a temporary one, which changes daily.
            IEnumerable<IPAddress?> sources = (await ResolveAsync(host, cancel))
                .OrderBy(peer => peer.AddressFamily == AddressFamily.InterNetworkV6)
                .Select(peer => Probe(peer, socket => socket.Connect(peer, port)));
            if (sources.FirstOrDefault(source => source is { IsIPv6LinkLocal: false }) is { } found)
                return found.ToString();
        }

        return null;
    }

    /// <summary>Returns the new address if this machine has lost the IP address that it is known by, and else that one.</summary>
    public async Task<string> FollowAsync(string known, IEnumerable<HostPort> peers, CancellationToken cancel)
        => flags.Advertise is null && IPAddress.TryParse(known, out IPAddress? address) && !IsLocal(address)
            ? await FindTowardsAsync(peers, cancel) ?? known
            : known;

    // With ip_nonlocal_bind every address can be bound. An interface lists only one of the loopback addresses.
    private bool IsLocal(IPAddress address)
        => Probe(address, socket => socket.Bind(new IPEndPoint(address, 0))) is not null
            && (IPAddress.IsLoopback(address) || IsOfInterface(address));

    // A host of containers has hundreds of interfaces, which are too many to list in every watch round.
    private bool IsOfInterface(IPAddress address)
    {
        if (address.Equals(_lastListed.Address) && Stopwatch.GetElapsedTime(_lastListed.Timestamp) < InterfaceInterval)
            return true;
        _lastListed = (IsListed(address) ? address : null, Stopwatch.GetTimestamp());
        return _lastListed.Address is not null;
    }

    private static bool IsListed(IPAddress address)
    {
        try
        {
            return NetworkInterface.GetAllNetworkInterfaces().SelectMany(one => one.GetIPProperties().UnicastAddresses)
                .Any(own => own.Address.GetAddressBytes().SequenceEqual(address.GetAddressBytes()));
        }
        catch (NetworkInformationException)
        {
            // A sandbox may forbid netlink sockets. Then the successful bind decides.
            return true;
        }
    }

    private static IPAddress? Probe(IPAddress address, Action<Socket> use)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            use(socket);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancel)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(host, cancel).WaitAsync(LookupTimeout, cancel);
        }
        catch (Exception error) when (error is SocketException or TimeoutException)
        {
            return [];
        }
    }
}
