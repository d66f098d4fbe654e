using System.Buffers;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>
/// The read buffers of one connection: a block for a small request, and a large array while a body is arriving. Each buffer
/// costs a pass through all layers of the server, whatever its size.
/// </summary>
internal sealed class BurstPool(MemoryPool<byte> blocks, int largeBytes, Func<bool> isBurst) : MemoryPool<byte>
{
    public override int MaxBufferSize => blocks.MaxBufferSize;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
        => largeBytes > MaxBufferSize && isBurst() ? new Large(largeBytes) : blocks.Rent(minBufferSize);

    protected override void Dispose(bool disposing)
    {
    }

    internal sealed class Large(int bytes) : IMemoryOwner<byte>
    {
        private byte[]? _array = TransferArrays.Pool.Rent(bytes);

        public Memory<byte> Memory => _array;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _array, null) is { } array)
                TransferArrays.Pool.Return(array);
        }
    }
}
