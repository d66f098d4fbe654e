using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>
/// Accepts the connections of clients for Kestrel, each as a <see cref="ClientConnection"/>. While the server is full, further
/// clients wait in the queue of the listening socket, which is as long as the system allows.
/// </summary>
internal sealed class ClientTransport(DoorSockets sockets, OpenConnections connections, MachineLimits machine)
    : IConnectionListenerFactory, IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(10);

    private readonly BlockPool _blocks = new(machine);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = sockets.Listen(endpoint);
            socket.Listen();
            return new(new Listener(socket, connections, _blocks, machine.BodyBufferBytes));
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(error.Message, error);
        }
    }

    public void Dispose() => _blocks.Dispose();

    private sealed class Listener(Socket socket, OpenConnections connections, BlockPool blocks, int unreadBytesMax)
        : IConnectionListener
    {
        public EndPoint EndPoint { get; } = socket.LocalEndPoint!;

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
        {
            while (true)
            {
                Socket? accepted = null;
                try
                {
                    accepted = await socket.AcceptAsync(cancellationToken);
                    accepted.NoDelay = true;
                    var connection = new ClientConnection(accepted, blocks, unreadBytesMax);
                    await connections.AdmitAsync(() => socket.SafeHandle.IsClosed);
                    return connection;
                }
                catch (ObjectDisposedException)
                {
                    return null;
                }
                catch (SocketException error)
                {
                    accepted?.Dispose();

                    // Without file descriptors, this loop would use a whole core.
                    if (error.SocketErrorCode == SocketError.TooManyOpenSockets)
                        await Task.Delay(RetryPause, cancellationToken);
                }
            }
        }

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            socket.Dispose();
            return default;
        }
    }
}
