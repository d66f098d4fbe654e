using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>Accepts the connections of clients for Kestrel, each as a <see cref="ClientConnection"/>.</summary>
internal sealed class ClientTransport(DoorSockets sockets, MachineLimits machine) : IConnectionListenerFactory, IDisposable
{
    private const int Backlog = 512;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(10);

    private readonly BlockPool _blocks = new(machine);

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        try
        {
            Socket socket = sockets.Listen(endpoint);
            socket.Listen(Backlog);
            return new(new Listener(socket, _blocks, machine.BodyBufferBytes));
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new AddressInUseException(error.Message, error);
        }
    }

    public void Dispose() => _blocks.Dispose();

    private sealed class Listener(Socket socket, BlockPool blocks, int unreadBytesMax) : IConnectionListener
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
                    return new ClientConnection(accepted, blocks, unreadBytesMax);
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
