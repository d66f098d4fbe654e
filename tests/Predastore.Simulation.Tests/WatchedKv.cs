using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests;

/// <summary>A database that remembers its last write batch.</summary>
internal sealed class WatchedKv(IOrderedKv inner) : KvWrapper(inner)
{
    public KvBatch Last { get; private set; } = new();

    public override void Write(KvBatch batch, bool sync) => base.Write(Last = batch, sync);
}
