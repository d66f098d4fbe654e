using System.Net;
using System.Net.Sockets;

namespace Predastore.Http.Outbound;

/// <summary>
/// Keeps a client away from some IP addresses. A name can get another address at any time, so the check is made for each
/// connection, and the socket connects only to addresses that were checked.
/// </summary>
public static class AddressFilter
{
    /// <summary>The reason for a refusal.</summary>
    public const string LinkLocalMessage = "its address is link-local, and nodes do not connect to those. Give another address";

    /// <summary>The instance metadata services of clouds listen at such addresses.</summary>
    public static bool IsLinkLocal(IPAddress address) => address.IsIPv4MappedToIPv6
        ? IsLinkLocal(address.MapToIPv4())
        : address.IsIPv6LinkLocal || address.GetAddressBytes() is [169, 254, _, _];

    /// <summary>The addresses of a host name or an IP literal.</summary>
    public static async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancel)
        => IPAddress.TryParse(host, out IPAddress? literal) ? [literal] : await Dns.GetHostAddressesAsync(host, cancel);

    /// <summary>Connects to one of the allowed addresses of a host.</summary>
    /// <exception cref="OutboundRefusedException">It has none.</exception>
    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint to, Func<IPAddress, bool> isRefused, CancellationToken cancel)
    {
        IPAddress[] addresses = await ResolveAsync(to.Host, cancel);
        if (addresses.Where(address => !isRefused(address)).ToArray() is not { Length: > 0 } allowed)
            throw new OutboundRefusedException(LinkLocalMessage);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(allowed, to.Port, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
