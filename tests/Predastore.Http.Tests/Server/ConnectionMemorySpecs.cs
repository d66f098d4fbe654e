using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Predastore.Http.Server;
using Predastore.Http.Tests.Wire;
using Predastore.Shards;
using Predastore.Testing;

namespace Predastore.Http.Tests.Server;

public sealed class ConnectionMemorySpecs
{
    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    public async Task Idle_connection_should_not_keep_the_blocks_of_its_last_response(int count)
    {
        using var limit = new CancellationTokenSource(WaitLimit.Seconds(60));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        using var client = new TcpClient();
        listener.Start();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, limit.Token);

        // A disposed pool drops returned blocks, as a full one does.
        var pool = new BlockPool(MachineLimits.Current);
        pool.Dispose();
        await using var connection = new ClientConnection(await listener.AcceptSocketAsync(limit.Token), pool, 1 << 20);
        WeakReference[] blocks = [.. Enumerable.Range(0, count).Select(i => WriteBlock(connection.Output, (byte)i))];
        byte[] received = new byte[count * BlockPool.BlockBytes];
        await Task.WhenAll(
            connection.Output.FlushAsync(limit.Token).AsTask(),
            client.GetStream().ReadExactlyAsync(received, limit.Token).AsTask());

        Assert.All(received.Chunk(BlockPool.BlockBytes), (block, i) => Assert.False(block.ContainsAnyExcept((byte)i)));
        await Waiting.UntilAsync(AreCollected, "the blocks are collected");

        bool AreCollected()
        {
            GC.Collect();
            return !blocks.Any(block => block.IsAlive);
        }
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference WriteBlock(PipeWriter output, byte value)
    {
        Assert.True(MemoryMarshal.TryGetArray(output.GetMemory(BlockPool.BlockBytes), out ArraySegment<byte> block));
        block.AsSpan().Fill(value);
        output.Advance(block.Count);
        return new WeakReference(block.Array);
    }
}
