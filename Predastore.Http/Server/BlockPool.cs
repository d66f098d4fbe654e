using System.Buffers;
using System.Runtime.InteropServices;
using Predastore.Shards;

namespace Predastore.Http.Server;

/// <summary>
/// Gives Kestrel larger blocks than its own of 4 KiB. Each core has a stack, so that it gets the block that is still in its
/// cache, and rarely waits for a lock. It turns to the other stacks when its own is empty or full. Thread-safe.
/// </summary>
internal sealed class BlockPool : MemoryPool<byte>
{
    /// <summary>A record of TLS has 16 KiB and a few bytes. Connections that wait hold no block.</summary>
    public const int BlockBytes = 32 << 10;

    private readonly Stack<Block>[] _free;
    private volatile int _keptPerCoreMax;

    public BlockPool(MachineLimits machine)
    {
        long keptBytes = Math.Max(12 << 20, Math.Min(machine.SpareBytes / 64, (long)machine.Cores * (8 << 20)));
        _free = [.. Enumerable.Range(0, machine.Cores).Select(_ => new Stack<Block>())];
        _keptPerCoreMax = (int)Math.Max(1, keptBytes / BlockBytes / machine.Cores);
    }

    public override int MaxBufferSize => BlockBytes;

    /// <summary>Blocks that wait for their next use, at most. The garbage collector gets the others.</summary>
    public int KeptMax => _keptPerCoreMax * _free.Length;

    /// <summary>Blocks that wait now.</summary>
    public int Kept => _free.Sum(stack => stack.Count);

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minBufferSize, BlockBytes);
        for (int i = 0, core = Thread.GetCurrentProcessorId(); i < _free.Length; i++)
        {
            Stack<Block> stack = _free[(core + i) % _free.Length];
            lock (stack)
            {
                if (!stack.TryPop(out Block? block))
                    continue;
                block.Take();
                return block;
            }
        }

        return new Block(this);
    }

    protected override void Dispose(bool disposing)
    {
        _keptPerCoreMax = 0;
        foreach (Stack<Block> stack in _free)
        {
            lock (stack)
                stack.Clear();
        }
    }

    private void Return(Block block)
    {
        for (int i = 0, core = Thread.GetCurrentProcessorId(); i < _free.Length; i++)
        {
            Stack<Block> stack = _free[(core + i) % _free.Length];
            lock (stack)
            {
                if (stack.Count >= _keptPerCoreMax)
                    continue;
                stack.Push(block);
                return;
            }
        }
    }

    private sealed class Block(BlockPool pool) : IMemoryOwner<byte>
    {
        // Sockets and TLS pin what they are given. These bytes never move.
        private readonly Memory<byte> _memory =
            MemoryMarshal.CreateFromPinnedArray(GC.AllocateUninitializedArray<byte>(BlockBytes, pinned: true), 0, BlockBytes);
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
