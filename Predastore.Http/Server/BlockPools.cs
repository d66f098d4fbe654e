using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>
/// Gives Kestrel larger blocks than its own of 4 KiB. It receives, encrypts and sends one block at a time, so a block has room for the largest record
/// of TLS.
/// </summary>
internal sealed class BlockPools : IMemoryPoolFactory<byte>
{
    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new BlockPool();
}

/// <summary>Blocks of one size, which are used again. Thread-safe.</summary>
internal sealed class BlockPool : MemoryPool<byte>
{
    /// <summary>A record of TLS has 16 KiB and a few bytes. Connections that wait hold no block.</summary>
    public const int BlockBytes = 32 << 10;

    /// <summary>Blocks that wait for their next use, at most. The garbage collector gets the others.</summary>
    public static readonly int KeptMax = MachineLimits.Current.Scaled(16 << 20, least: 12 << 20) / BlockBytes;

    private readonly ConcurrentQueue<Block> _free = new();
    private volatile bool _closed;

    public override int MaxBufferSize => BlockBytes;

    /// <summary>Blocks that wait now.</summary>
    public int Kept => _free.Count;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        if (!_free.TryDequeue(out Block? block))
            return new Block(this);
        block.Take();
        return block;
    }

    protected override void Dispose(bool disposing)
    {
        _closed = true;
        _free.Clear();
    }

    private void Return(Block block)
    {
        if (!_closed && _free.Count < KeptMax)
            _free.Enqueue(block);
    }

    private sealed class Block(BlockPool pool) : IMemoryOwner<byte>
    {
        // Sockets and TLS pin what they are given. These bytes never move.
        private readonly Memory<byte> _memory = MemoryMarshal.CreateFromPinnedArray(GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);
        private int _taken = 1;

        public Memory<byte> Memory => _memory;

        public void Take() => _taken = 1;

        // A second call must not give the same block to two connections.
        public void Dispose()
        {
            if (Interlocked.Exchange(ref _taken, 0) == 1)
                pool.Return(this);
        }
    }
}
