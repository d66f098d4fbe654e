using System.Buffers;
using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Predastore.Benchmarks.Links;

/// <summary>Returns the packets of a TUN device to it, with delay and random loss, because not every kernel has netem.</summary>
internal static partial class LinkProgram
{
    private const int BatchBytesMax = 128 << 10, BatchesMax = 16_384, NameBytes = 16, RequestBytes = 40;

    // TUNSETIFF with IFF_TUN, IFF_NO_PI and IFF_VNET_HDR. TUNSETOFFLOAD with TUN_F_CSUM, TSO4, USO4 and USO6.
    private const uint SetDevice = 0x400454ca, SetOffloads = 0x400454d0;
    private const short DeviceFlags = 0x5001, Offloads = 0x63;

    /// <summary>Runs until SIGTERM, and then prints what it dropped.</summary>
    public static int Run(string device, string roundTripMs, string lossPercent)
    {
        var delay = TimeSpan.FromMilliseconds(double.Parse(roundTripMs, CultureInfo.InvariantCulture) / 2);
        double loss = double.Parse(lossPercent, CultureInfo.InvariantCulture) / 100;
        long packets = 0, lost = 0;
        using SafeFileHandle file = Open(device);
        using var report = PosixSignalRegistration.Create(
            PosixSignal.SIGTERM, _ => Console.WriteLine($"The link dropped {lost} of {packets} packets."));
        Action<ReadOnlySpan<byte>> deliver = delay > TimeSpan.Zero ? Delayed(file, delay) : run => Write(file, run, run.Length);
        byte[] batch = new byte[BatchBytesMax];
        while ((int)Read(file, batch, batch.Length) is > 0 and int count)
            PacketBatch.Filter(batch.AsSpan(0, count), LosesPacket, deliver);
        return 1;

        bool LosesPacket()
        {
            bool loses = Random.Shared.NextDouble() < loss;
            (packets, lost) = (packets + 1, lost + (loses ? 1 : 0));
            return loses;
        }
    }

    private static Action<ReadOnlySpan<byte>> Delayed(SafeFileHandle file, TimeSpan delay)
    {
        var pool = ArrayPool<byte>.Create(BatchBytesMax, BatchesMax);
        BlockingCollection<(long At, byte[] Bytes, int Count)> queue = new(BatchesMax);
        new Thread(Deliver) { IsBackground = true }.Start();
        return run =>
        {
            byte[] copy = pool.Rent(run.Length);
            run.CopyTo(copy);
            queue.Add((Stopwatch.GetTimestamp(), copy, run.Length));
        };

        void Deliver()
        {
            foreach ((long at, byte[] bytes, int count) in queue.GetConsumingEnumerable())
            {
                while (delay - Stopwatch.GetElapsedTime(at) is { Ticks: > 0 } left)
                    _ = Sleep((uint)left.TotalMicroseconds);
                Write(file, bytes, count);
                pool.Return(bytes);
            }
        }
    }

    private static unsafe SafeFileHandle Open(string device)
    {
        SafeFileHandle file = File.OpenHandle("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(device, request);
        BitConverter.TryWriteBytes(request.AsSpan(NameBytes), DeviceFlags);
        fixed (byte* address = request)
        {
            return Control(file, SetDevice, (nint)address) == 0 && Control(file, SetOffloads, Offloads) == 0
                ? file
                : throw new IOException($"cannot open {device}; it needs root and Linux 6.2 or later", new Win32Exception());
        }
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Control(SafeFileHandle file, nuint request, nint argument);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle file, Span<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, nint count);
}
