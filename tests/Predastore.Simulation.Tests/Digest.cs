using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests;

/// <summary>A hash of what happened in a run, and when. Runs of one seed must end with the same value.</summary>
internal sealed class Digest(Func<long> now)
{
    public ulong Value { get; private set; } = SimMachine.Empty.Hash;

    public void Add(ulong value) => Value = SimMachine.Mix(SimMachine.Mix(Value, (ulong)now()), value);

    public void Add(ReadOnlySpan<byte> bytes) => Add(((ulong)bytes.Length << 32) | Crc32C.Of(bytes));

    /// <summary>Adds bytes that arrive at a node.</summary>
    public void Add(uint from, uint to, ReadOnlySpan<byte> bytes)
    {
        Add(((ulong)from << 32) | to);
        Add(bytes);
    }
}
