using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Predastore.Shards.Transport;

namespace Predastore.Shards.Protocol;

/// <summary>
/// Sends sealed fragments from their files to a plain connection, by sendfile; see <see cref="PlainOffer"/>. Whoever has no token
/// gets nothing. Any failure closes the connection, and the asker then reads over TLS or QUIC. Thread-safe.
/// </summary>
public sealed class PlainServer : IAsyncDisposable
{
    /// <summary>The kind of the message that asks for an offer.</summary>
    public const uint MessageKind = 42;

    private const int OffersMax = 1024;
    private const int ConnectionsMax = 1024;
    private const int SendBytesMax = 4 << 20;

    private readonly IShardService _service;
    private readonly TransportOptions _options;
    private readonly Socket _socket;
    private readonly ConcurrentDictionary<UInt128, Offered> _offers = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationToken _stopped;
    private readonly Task _accepting;
    private int _connections;

    /// <summary>Binds and accepts. Port 0 takes a free one.</summary>
    /// <exception cref="IOException">The address cannot be bound.</exception>
    public PlainServer(IPEndPoint endpoint, IShardService service, TransportOptions? options = null)
    {
        (_service, _options, _stopped) = (service, options ?? new TransportOptions(), _stopping.Token);
        try
        {
            _socket = TcpPorts.Listen(endpoint);
        }
        catch (SocketException error)
        {
            throw new IOException($"cannot listen on the port for plain reads {endpoint}: {error.Message}", error);
        }

        Port = ((IPEndPoint)_socket.LocalEndPoint!).Port;
        _accepting = Task.Run(() => TcpPorts.AcceptAsync(_socket, Admit, _options.Time, _stopped));
    }

    /// <summary>Where it listens.</summary>
    public int Port { get; }

    /// <summary>Handles a message of <see cref="MessageKind"/>.</summary>
    public async ValueTask OfferAsync(Stream input, Stream output, PeerIdentity peer, CancellationToken cancel)
    {
        byte[] body = new byte[ProtocolLimits.ControlBytesMax];
        int length = await input.ReadAtLeastAsync(body, body.Length, throwOnEndOfStream: false, cancel).ConfigureAwait(false);
        GetShardRequest get = Wire.DecodeGetShard(new FrameBody(body.AsMemory(0, length), MayGrow: true));
        if (_offers.Count >= OffersMax)
            throw new ShardException(ShardError.Busy, $"{OffersMax} offers of plain reads are waiting");
        IShardSource source = await _service.OpenShardAsync(get, peer, cancel).ConfigureAwait(false)
            ?? throw new ShardException(ShardError.NotFound, "the shard is not on this disk");
        if (source.PlacesOf(get.Offset, get.Length) is not { } places)
        {
            await source.DisposeAsync().ConfigureAwait(false);
            throw new ShardException(ShardError.Mismatch, "the range is not in the shard");
        }

        var offer = new PlainOffer(
            BinaryPrimitives.ReadUInt128BigEndian(RandomNumberGenerator.GetBytes(PlainOffer.TokenBytes)), (ushort)Port);
        ITimer expiry = _options.Time.CreateTimer(
            _ => _ = WithdrawAsync(offer.Token), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _offers[offer.Token] = new Offered(source, places, expiry);
        expiry.Change(_options.HandshakeTimeout, Timeout.InfiniteTimeSpan);
        await output.WriteAsync(offer.Encode(), cancel).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stopped.IsCancellationRequested)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        await _accepting.ConfigureAwait(false);
        foreach (UInt128 token in _offers.Keys)
            await WithdrawAsync(token).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task WithdrawAsync(UInt128 token)
    {
        if (_offers.TryRemove(token, out Offered? offered))
            await offered.DisposeAsync().ConfigureAwait(false);
    }

    private bool Admit(Socket socket)
    {
        if (Volatile.Read(ref _connections) >= ConnectionsMax)
            return false;
        Interlocked.Increment(ref _connections);
        _ = Task.Run(() => ServeAsync(socket));
        return true;
    }

    private async Task ServeAsync(Socket socket)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stopped);
        using CancellationTokenRegistration cut = limit.Token.Register(socket.Dispose);
        try
        {
            socket.NoDelay = true;
            await using var stream = new NetworkStream(socket);
            byte[] token = new byte[PlainOffer.TokenBytes];

            // A stranger gets as long as for a handshake.
            for (limit.CancelAfter(_options.HandshakeTimeout); ; limit.CancelAfter(_options.ConnectionIdle))
            {
                int read = await stream.ReadAtLeastAsync(token, token.Length, throwOnEndOfStream: false).ConfigureAwait(false);
                if (read < token.Length || !_offers.TryRemove(BinaryPrimitives.ReadUInt128BigEndian(token), out Offered? offered))
                    return;
                await using (offered.ConfigureAwait(false))
                    await SendAsync(socket, offered.Places, limit).ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is IOException or SocketException or ObjectDisposedException or ArgumentException
            or UnauthorizedAccessException)
        {
            // If the disk is the cause, the next read over TLS or QUIC meets it again, and reports it.
        }
        finally
        {
            socket.Dispose();
            Interlocked.Decrement(ref _connections);
        }
    }

    private async Task SendAsync(Socket socket, IReadOnlyList<FilePlace> places, CancellationTokenSource limit)
    {
        foreach (FilePlace place in places)
        {
            for (long sent = 0; sent < place.Length; sent += SendBytesMax)
            {
                limit.CancelAfter(_options.StreamIdle);
                int count = (int)Math.Min(SendBytesMax, place.Length - sent);
                var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                using var send = new SocketAsyncEventArgs { SendPacketsElements = [new(place.Path, place.Offset + sent, count)] };
                send.Completed += (_, _) => done.SetResult();
                if (socket.SendPacketsAsync(send))
                    await done.Task.ConfigureAwait(false);
                if (send.SocketError != SocketError.Success || send.BytesTransferred != count)
                    throw new IOException($"sendfile sent {send.BytesTransferred} of {count} bytes: {send.SocketError}");
            }
        }
    }

    // The open source keeps the range from being punched out.
    private sealed record Offered(IShardSource Source, IReadOnlyList<FilePlace> Places, ITimer Expiry) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            Expiry.Dispose();
            return Source.DisposeAsync();
        }
    }
}
