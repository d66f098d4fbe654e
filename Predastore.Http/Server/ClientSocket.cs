using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Client;

namespace Predastore.Http.Server;

/// <summary>Asks the kernel whether the client of a request is still connected, for <see cref="ClientPresence"/>.</summary>
internal static class ClientSocket
{
    // From linux/tcp.h. The first byte of tcp_info is the state.
    private const int TcpInfo = 11, Established = 1;

    /// <summary>Null for a request that changes nothing or has no socket.</summary>
    public static ClientPresence? Watch(HttpContext http)
        => OperatingSystem.IsLinux() && !HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method)
            && http.Features.Get<IConnectionSocketFeature>()?.Socket is { } socket
            ? ClientPresence.Begin(() => HasClosed(socket))
            : null;

    /// <summary>True if the client has closed or reset the connection, even if nothing has read that yet.</summary>
    public static bool HasClosed(Socket socket)
    {
        Span<byte> state = stackalloc byte[1];
        try
        {
            return socket.GetRawSocketOption((int)ProtocolType.Tcp, TcpInfo, state) > 0 && state[0] != Established;
        }
        catch (SocketException)
        {
            // A sandbox may not know the option.
            return false;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
