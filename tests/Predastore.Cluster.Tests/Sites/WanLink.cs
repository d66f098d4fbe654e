using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Sites;

/// <summary>
/// The only way between the network namespaces of two sites. It holds each IP packet for the same time, so TCP behaves as over a
/// distance. It carries them between two TUN devices, because not every kernel has netem.
/// </summary>
internal sealed partial class WanLink : IDisposable
{
    private const int PacketBytesMax = 1500, PacketsMax = 16_384, LookMs = 100;

    // Of Linux: TUNSETIFF, IFF_TUN with IFF_NO_PI, and POLLIN.
    private const uint SetDevice = 0x400454ca;
    private const short BarePackets = 0x1001, Readable = 1;

    private readonly Device[] _ends = [Device.Make(), Device.Make()];
    private readonly List<Task> _threads = [];
    private volatile bool _isCut, _hasEnded;

    /// <summary>Lays the line. The delay is that of each direction.</summary>
    public async Task ConnectAsync(NetworkNamespace one, NetworkNamespace other, TimeSpan delay)
    {
        await Task.WhenAll(one.RouteAsync(_ends[0].Name, other), other.RouteAsync(_ends[1].Name, one));
        foreach ((Device from, Device to) in _ends.Zip(Enumerable.Reverse(_ends)))
        {
            BlockingCollection<(long At, byte[] Bytes)> underWay = new(PacketsMax);
            _threads.Add(Task.Factory.StartNew(() => Take(from, underWay), TaskCreationOptions.LongRunning));
            _threads.Add(Task.Factory.StartNew(() => Give(underWay, to, delay), TaskCreationOptions.LongRunning));
        }
    }

    /// <summary>From now on every packet is lost, and neither site is told.</summary>
    public void Cut() => _isCut = true;

    public void Mend() => _isCut = false;

    public void Dispose()
    {
        _hasEnded = true;
        Task.WhenAll(_threads).Wait(TimeSpan.FromSeconds(30));
        foreach (Device end in _ends)
            end.File.Dispose();
    }

    // A full queue loses packets, as that of a router does.
    private void Take(Device from, BlockingCollection<(long At, byte[] Bytes)> underWay)
    {
        byte[] packet = new byte[PacketBytesMax];
        var waited = new PollEntry((int)from.File.DangerousGetHandle(), Readable, 0);
        while (!_hasEnded)
        {
            if (Poll(ref waited, 1, LookMs) > 0 && (int)Read(from.File, packet, packet.Length) is > 0 and int count)
                underWay.TryAdd((Stopwatch.GetTimestamp(), packet[..count]));
        }

        underWay.CompleteAdding();
    }

    private void Give(BlockingCollection<(long At, byte[] Bytes)> underWay, Device to, TimeSpan delay)
    {
        foreach ((long at, byte[] packet) in underWay.GetConsumingEnumerable())
        {
            if (delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } left)
                Thread.Sleep((int)Math.Ceiling(left.TotalMilliseconds));
            if (!_isCut)
                Write(to.File, packet, packet.Length);
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, Span<byte> argument);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entry, nuint count, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle file, Span<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, nint count);

    private record struct PollEntry(int File, short Wanted, short Happened);

    // The device lasts as long as its file is open.
    private sealed record Device(SafeFileHandle File, string Name)
    {
        private const int NameBytes = 16, RequestBytes = 40;

        public static Device Make()
        {
            SafeFileHandle file = System.IO.File.OpenHandle(
                "/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            string name = $"far{Guid.NewGuid():N}"[..11];
            byte[] request = new byte[RequestBytes];
            Encoding.ASCII.GetBytes(name, request);
            BitConverter.TryWriteBytes(request.AsSpan(NameBytes), BarePackets);
            return Control(file, SetDevice, request) == 0
                ? new Device(file, name)
                : throw new Win32Exception(Marshal.GetLastPInvokeError());
        }
    }
}
