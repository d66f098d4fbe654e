using System.Net;
using System.Net.Sockets;

namespace Predastore.Shards.Transport;

/// <summary>Listens on TCP ports for other nodes.</summary>
public static class TcpPorts
{
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public static Socket Listen(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // The IPv6 wildcard should accept IPv4 as well, and a socket does that only in dual mode.
            if (endpoint.Address.Equals(IPAddress.IPv6Any)) socket.DualMode = true;
            socket.Bind(endpoint);
            socket.Listen(512);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Accepts until the token ends or the socket is closed. A connection that is not admitted is closed.</summary>
    public static async Task AcceptAsync(Socket listening, Func<Socket, bool> admit, TimeProvider time, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                Socket accepted = await listening.AcceptAsync(stop).ConfigureAwait(false);
                if (!admit(accepted)) accepted.Dispose();
            }
            catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
            {
                return;
            }
            catch (SocketException)
            {
                // The process has probably run out of file descriptors. Pause, or this loop would use a whole core.
                await Task.Delay(TimeSpan.FromMilliseconds(50), time, stop)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
