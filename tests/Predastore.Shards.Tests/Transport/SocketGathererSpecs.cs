using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Shards.Tests.Transport;

public sealed class SocketGathererSpecs : IDisposable
{
    private const int ArrayBytes = 8 << 10;

    private readonly TransferArrays _pool = new(keptBytesMax: 1 << 20);
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));
    private readonly Socket _near = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly NetworkStream _far;
    private readonly SocketGatherer _gatherer;

    public SocketGathererSpecs()
    {
        using Socket listener = TcpPorts.Listen(new IPEndPoint(IPAddress.Loopback, 0));
        _near.Connect(listener.LocalEndPoint!);
        _far = new NetworkStream(listener.Accept(), ownsSocket: true);
        _gatherer = new SocketGatherer(_near) { Pool = _pool };
    }

    public void Dispose()
    {
        _near.Dispose();
        _far.Dispose();
        _limit.Dispose();
    }

    [Fact]
    public async Task Large_response_should_take_little_more_memory_than_its_size()
    {
        byte[] sent = Noise.Next(5_000_000), received = new byte[sent.Length];
        byte[][] records = [.. sent.Chunk(16_406)];
        for (int round = 0; round < 2; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            foreach (byte[] record in records)
                _gatherer.Append(record);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 6_500_000);

            await Task.WhenAll(
                _gatherer.FlushAsync(_limit.Token).AsTask(), _far.ReadExactlyAsync(received, _limit.Token).AsTask());
            Assert.True(sent.AsSpan().SequenceEqual(received));
        }
    }

    [Fact]
    public async Task Idle_socket_should_not_keep_an_array_that_left_the_pool()
    {
        await _gatherer.WriteAsync(new byte[] { 42 }, _limit.Token);
        await _gatherer.FlushAsync(_limit.Token);
        WeakReference array = TakeUsedArray();
        GC.Collect();
        Assert.False(array.IsAlive);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference TakeUsedArray()
    {
        byte[] array = _pool.Rent(ArrayBytes);
        Assert.Equal(42, array[0]);
        return new WeakReference(array);
    }
}
