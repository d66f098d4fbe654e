using Predastore.Shards;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;

namespace Predastore.Simulation.Tests.Store;

/// <summary>A database on a faulty disk, which confirms syncs without doing them.</summary>
internal sealed class SyncIgnoringKv(IOrderedKv inner) : KvWrapper(inner)
{
    public static IOrderedKv IfPlanted(IOrderedKv journal) => Planted.Has(PlantedBug.JournalNotSynced) ? new SyncIgnoringKv(journal) : journal;

    public override void Write(KvBatch batch, bool sync) => base.Write(batch, sync: false);
}
