using System.Net.Sockets;
using Predastore.Shards.Transport;

namespace Predastore.Shards.Protocol;

/// <summary>A range on its way over a plain connection. One caller at a time; disposed once.</summary>
public interface IPlainRange : IDisposable
{
    /// <summary>Fills the buffer with the next bytes; false if the connection fails or stalls.</summary>
    ValueTask<bool> TryReadAsync(Memory<byte> buffer, CancellationToken cancel);
}

/// <summary>
/// Fetches ranges from the <see cref="PlainServer"/> of other nodes. Anybody on the network can change these bytes, so they say
/// nothing about a disk or a node until their tags are verified. Thread-safe.
/// </summary>
/// <param name="client">Asks for the offers.</param>
/// <param name="time">Clock of the limits.</param>
/// <param name="gaveUp">Hears that a node is read over TLS or QUIC for the next minute, and why.</param>
public sealed class PlainClient(ShardClient client, TimeProvider time, Action<uint, string> gaveUp) : IDisposable
{
    private const int IdlePerNodeMax = 64;

    private static readonly TimeSpan DialMax = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<uint, Stack<(Socket Socket, long Since)>> _idle = [];
    private readonly Dictionary<uint, long> _gaveUpAt = [];
    private bool _disposed;

    /// <summary>Opens a range; null if it has to be read in the usual way, which also tells why a node or shard fails.</summary>
    public async ValueTask<IPlainRange?> TryOpenAsync(Peer peer, GetShardRequest request, CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_gaveUpAt.TryGetValue(peer.Node, out long at) && time.GetElapsedTime(at) < Pause)
                return null;
        }

        PlainOffer offer;
        try
        {
            offer = PlainOffer.Decode(
                await client.SendMessageAsync(peer, PlainServer.MessageKind, Wire.Encode(request), cancel).ConfigureAwait(false));
        }
        catch (Exception error) when (error is ShardException or IOException)
        {
            if (error is ShardException { Error: ShardError.Unsupported })
                GiveUp(peer.Node, "it has no port for plain reads");
            return null;
        }

        Socket socket = TakeIdle(peer.Node) ?? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var limit = new Deadline(DialMax, time, cancel);
        try
        {
            if (!socket.Connected)
                await socket.ConnectAsync(peer.Host, offer.Port, limit.Token).ConfigureAwait(false);
            await socket.SendAsync(offer.Encode().AsMemory(0, PlainOffer.TokenBytes), limit.Token).ConfigureAwait(false);
            return new Download(this, peer.Node, socket, request.Length, time);
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException)
        {
            socket.Dispose();
            cancel.ThrowIfCancellationRequested();
            string why = error is SocketException ? error.Message : "no response";
            GiveUp(peer.Node, $"its port {offer.Port} cannot be reached ({why})");
            return null;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _disposed = true;
            foreach ((Socket socket, _) in _idle.Values.SelectMany(sockets => sockets))
                socket.Dispose();
            _idle.Clear();
        }
    }

    private void GiveUp(uint node, string why)
    {
        lock (_lock)
        {
            if (_gaveUpAt.TryGetValue(node, out long at) && time.GetElapsedTime(at) < Pause)
                return;
            _gaveUpAt[node] = time.GetTimestamp();
        }

        gaveUp(node, why);
    }

    private Socket? TakeIdle(uint node)
    {
        lock (_lock)
        {
            while (_idle.TryGetValue(node, out Stack<(Socket, long)>? sockets)
                && sockets.TryPop(out (Socket Socket, long Since) idle))
            {
                // Nothing may arrive between two ranges, so a readable socket was closed.
                if (time.GetElapsedTime(idle.Since) < IdleMax && !idle.Socket.Poll(0, SelectMode.SelectRead))
                    return idle.Socket;
                idle.Socket.Dispose();
            }

            return null;
        }
    }

    private void Return(uint node, Socket socket, bool reusable)
    {
        lock (_lock)
        {
            _idle.TryAdd(node, []);
            if (reusable && !_disposed && _idle[node].Count < IdlePerNodeMax)
                _idle[node].Push((socket, time.GetTimestamp()));
            else
                socket.Dispose();
        }
    }

    private sealed class Download(PlainClient owner, uint node, Socket socket, long length, TimeProvider time) : IPlainRange
    {
        private long _left = length;

        public async ValueTask<bool> TryReadAsync(Memory<byte> buffer, CancellationToken cancel)
        {
            using var limit = new Deadline(SilenceMax, time, cancel);
            try
            {
                while (!buffer.IsEmpty
                    && await socket.ReceiveAsync(buffer, limit.Token).ConfigureAwait(false) is > 0 and int read)
                {
                    _left -= read;
                    buffer = buffer[read..];
                }
            }
            catch (Exception error) when (error is SocketException or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                if (error is OperationCanceledException)
                    owner.GiveUp(node, "its port for plain reads sends nothing");
            }

            return buffer.IsEmpty;
        }

        public void Dispose() => owner.Return(node, socket, reusable: _left == 0);
    }
}
