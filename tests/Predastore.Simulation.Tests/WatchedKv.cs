using Predastore.Shards.Disk;

namespace Predastore.Simulation.Tests;

/// <summary>A database that remembers its last write batch.</summary>
internal sealed class WatchedKv(IOrderedKv inner) : IOrderedKv
{
    public KvBatch Last { get; private set; } = new();

    public byte[]? Get(ReadOnlySpan<byte> key) => inner.Get(key);

    public void Write(KvBatch batch, bool sync) => inner.Write(Last = batch, sync);

    public void Flush() => inner.Flush();

    public IKvView View() => inner.View();

    public void Dispose() => inner.Dispose();
}
