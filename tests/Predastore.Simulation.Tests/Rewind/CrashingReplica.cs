using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Testing.Disk;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Applies the leader's log in other batches, loses power and replays. Its results and rows must be the same.</summary>
internal sealed class CrashingReplica(Random random)
{
    private readonly MemoryKvFactory _databases = new();
    private readonly List<MetadataEntry> _log = [];
    private readonly List<CommandResult> _results = [];

    public void Append(MetadataEntry entry, CommandResult result)
    {
        _log.Add(entry);
        _results.Add(result.Clone());
    }

    public void CatchUpAndCrash(IKvView leader)
    {
        using var store = new MetadataStore(_databases.Open("/state", new OrderedKvOptions(WriteAheadLog: false)));
        for (int next; (next = (int)store.AppliedIndex) < _log.Count;)
        {
            foreach (CommandResult result in store.Apply(_log.GetRange(next, Math.Min(1 + random.Next(30), _log.Count - next))))
            {
                CommandResult expected = _results[next++];
                Check(result.Equals(expected), $"The leader got {expected}, and a replica {result}");
            }

            if (random.Next(5) == 0)
                store.Flush();
        }

        using IKvView view = store.View();
        Check(MetadataStore.Hash(view).AsSpan().SequenceEqual(MetadataStore.Hash(leader)), "The replicas have different rows");
        _databases.Crash(random);
    }
}
