using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Predastore.Http.Requests;

namespace Predastore.Http.Server;

/// <summary>
/// The sockets that a door listens on. A listening socket that is just closed resets the connections that nobody has accepted yet, and
/// their clients lose a request. So new clients are turned away first, and the socket closes when those before them were accepted. Thread-safe.
/// </summary>
internal sealed class DoorSockets(ReservedPorts? reserved)
{
    private const int Tcp = 6, NotSentLowWater = 25, TcpInfo = 11;
    private const int SocketLevel = 1, AttachFilter = 26;

    // Of struct tcp_info: on a listening socket tcpi_unacked is the number of connections that wait to be accepted.
    private const int InfoBytes = 32, WaitingAt = 24;

    // A handshake that has begun ends within one round trip.
    private static readonly TimeSpan HandshakeTime = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan AcceptMax = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<Socket, IPEndPoint> _sockets = [];

    /// <summary>Binds a socket for the server.</summary>
    public Socket Listen(EndPoint endpoint)
    {
        Socket socket = reserved?.Take((IPEndPoint)endpoint) ?? Bind(endpoint);
        lock (_lock)
            _sockets.Add(socket, (IPEndPoint)endpoint);
        return socket;
    }

    /// <summary>Closes all of them. Earlier connections are served. Later ones are refused, or wait for a restart.</summary>
    public async Task CloseAsync()
    {
        Socket[] sockets;
        lock (_lock)
            sockets = [.. _sockets.Keys];

        // All are turned away, so all are counted: Any would stop at the first.
        int waiting = sockets.Count(TurnAway);
        if (waiting > 0)
        {
            await Task.Delay(HandshakeTime);
            for (TimeSpan waited = TimeSpan.Zero; waited < AcceptMax && sockets.Any(HasWaiting); waited += Poll)
                await Task.Delay(Poll);
        }

        foreach (Socket socket in sockets)
        {
            socket.Dispose();
            reserved?.Reserve(_sockets[socket], Bind);
        }
    }

    private static Socket Bind(EndPoint endpoint)
    {
        Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);

        // Accepted sockets inherit the option. Without it Linux keeps megabytes for each slow client, and once it has no more for
        // TCP, packets of everybody are lost.
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(Tcp, NotSentLowWater, BitConverter.GetBytes(S3Limits.UnsentBytesMax));
        return socket;
    }

    // Drops packets that begin a connection. Their senders repeat them after a second and are refused then. Whoever is in the middle of a
    // handshake ends it.
    private static bool TurnAway(Socket socket)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess)
            return false;

        // struct sock_filter: code 2, jump if true 1, jump if false 1, operand 4. Offset 13 of a TCP header has the flags.
        (ushort Code, byte True, byte False, uint Operand)[] program =
        [
            (0x30, 0, 0, 13),            // load a byte: the flags
            (0x54, 0, 0, 0x12),          // keep SYN and ACK
            (0x15, 0, 1, 0x02),          // SYN alone?
            (0x06, 0, 0, 0),             // drop
            (0x06, 0, 0, uint.MaxValue), // pass
        ];
        byte[] filter = GC.AllocateArray<byte>(8 * program.Length, pinned: true);
        for (int i = 0; i < program.Length; i++)
        {
            Span<byte> at = filter.AsSpan(8 * i);
            MemoryMarshal.Write(at, program[i].Code);
            (at[2], at[3]) = (program[i].True, program[i].False);
            MemoryMarshal.Write(at[4..], program[i].Operand);
        }

        // struct sock_fprog: length 2, padding 6, pointer 8.
        byte[] description = new byte[16];
        MemoryMarshal.Write(description, (ushort)program.Length);
        MemoryMarshal.Write(description.AsSpan(8), Marshal.UnsafeAddrOfPinnedArrayElement(filter, 0).ToInt64());
        try
        {
            socket.SetRawSocketOption(SocketLevel, AttachFilter, description);
            GC.KeepAlive(filter);
            return true;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // A system that has no filters: the socket is closed as it is.
            return false;
        }
    }

    private static bool HasWaiting(Socket socket)
    {
        try
        {
            byte[] info = new byte[InfoBytes];
            return socket.GetRawSocketOption(Tcp, TcpInfo, info) >= WaitingAt + sizeof(uint)
                && MemoryMarshal.Read<uint>(info.AsSpan(WaitingAt)) > 0;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }
}
