using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Predastore.Shards.Transport;

/// <summary>
/// Keeps a socket in blocking mode, so that the kernel wakes its reading thread directly. After one asynchronous call .NET would watch the socket for
/// good, and every message would wake two more threads. So the few asynchronous calls of a handshake each run on a thread of their own.
/// </summary>
internal sealed partial class BlockingSocketStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    // MSG_DONTWAIT and MSG_NOSIGNAL of Linux.
    private const int DontWait = 0x40 | 0x4000;

    private byte[] _unsent = [];

    /// <summary>True if this system lets writes be <see cref="Hurried"/>.</summary>
    public static bool CanHurry => OperatingSystem.IsLinux();

    /// <summary>While this is true, a write never blocks. It keeps what the system does not take at once, for <see cref="SendUnsent"/>.</summary>
    public bool Hurried { get; set; }

    /// <summary>True if a hurried write has left bytes.</summary>
    public bool HasUnsent => _unsent.Length > 0;

    /// <summary>Connects a socket and leaves it in blocking mode.</summary>
    public static async Task ConnectAsync(Socket socket, Peer peer, CancellationToken cancel)
    {
        IPAddress[] addresses = await Dns.GetHostAddressesAsync(peer.Host, cancel).WaitAsync(cancel).ConfigureAwait(false);
        await OnThreadAsync(socket, () => socket.Connect(addresses, peer.Port), cancel).ConfigureAwait(false);
    }

    /// <summary>Runs a blocking call on a new thread. Cancelling closes the socket, which ends the call.</summary>
    public static async Task OnThreadAsync(Socket socket, Action call, CancellationToken cancel)
    {
        using CancellationTokenRegistration cut = cancel.UnsafeRegister(static socket => ((Socket)socket!).Dispose(), socket);
        try
        {
            await Task.Factory.StartNew(call, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
        }
        catch (Exception) when (cancel.IsCancellationRequested)
        {
            // The closed socket caused it.
        }

        cancel.ThrowIfCancellationRequested();
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int read = 0;
        if (!buffer.IsEmpty)
            await OnThreadAsync(Socket, () => read = Read(buffer.Span), cancellationToken).ConfigureAwait(false);
        return read;
    }

    /// <inheritdoc/>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        => new(OnThreadAsync(Socket, () => Write(buffer.Span), cancellationToken));

    /// <inheritdoc/>
    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
        => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <inheritdoc/>
    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken)
        => WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>As in any stream. TLS asks for no bytes before each record, and that needs no system call here.</summary>
    public override int Read(Span<byte> buffer) => buffer.IsEmpty ? 0 : base.Read(buffer);

    /// <inheritdoc/>
    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!Hurried)
        {
            SendUnsent();
            SendAll(buffer);
            return;
        }

        // After an error nothing counts as sent. The blocking write of the rest then reports it.
        int sent = HasUnsent ? 0 : (int)Math.Max(0, Send(Socket.SafeHandle, buffer, buffer.Length, DontWait));
        if (sent < buffer.Length)
            _unsent = [.. _unsent, .. buffer[sent..]];
    }

    /// <summary>Blocks until the system has taken what hurried writes have left.</summary>
    public void SendUnsent()
    {
        if (HasUnsent)
            SendAll(Interlocked.Exchange(ref _unsent, []));
    }

    // The base class would hand a span back to the overload above, so give it an array.
    private void SendAll(ReadOnlySpan<byte> bytes) => base.Write(bytes.ToArray(), 0, bytes.Length);

    [LibraryImport("libc", EntryPoint = "send")]
    private static partial nint Send(SafeSocketHandle socket, ReadOnlySpan<byte> bytes, nint length, int flags);
}
