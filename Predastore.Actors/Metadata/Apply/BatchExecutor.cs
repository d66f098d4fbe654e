using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Decides the commands of one batch after the other, without waiting until the earlier ones are written. It reads a row from the
/// unwritten batches, else from the prefetch, and else from the database. So a prefetch can only save time. One thread at a time.
/// </summary>
/// <param name="appliedIndex">Where the database stands.</param>
/// <param name="levelMax">The highest feature level that can be applied.</param>
/// <param name="listeners">Hear of the changes of objects.</param>
internal sealed class BatchExecutor(ulong appliedIndex, uint levelMax, BucketListeners? listeners)
{
    private readonly ApplierCaches _caches = new();
    private KvOverlay? _unwritten;
    private ulong _term;

    /// <summary>The last entry that it has executed.</summary>
    public ulong Index { get; private set; } = appliedIndex;

    /// <summary>Fills the results and the parts of a batch. After a failure the executor must not be used again.</summary>
    /// <param name="batch">The next one.</param>
    /// <param name="database">A view that was made after the entries up to <paramref name="written"/> were written.</param>
    /// <param name="written">The writes up to this log index need not be kept in memory any longer.</param>
    public void Execute(MetadataBatch batch, IKvView database, ulong written)
    {
        KvOverlay unwritten = _unwritten ??= new KvOverlay(database);
        unwritten.Drop(Planted.Has(PlantedBug.UnwrittenRowsDropped) ? Index : written);
        (MetadataWriter? rows, ulong after) = (null, Index);
        for (int slice = 0, at = 0; at < batch.Entries.Count; slice++)
        {
            MetadataBatch.Slice? prefetched = batch.Take(slice);
            bool isCurrent = prefetched?.Rows.Index >= unwritten.DroppedTo;
            unwritten.Below = isCurrent ? prefetched!.Rows.Over(database) : database;
            for (int first = at, end = batch.StartOf(slice + 1); at < end; at++)
            {
                MetadataEntry entry = batch.Entries[at];
                if (entry.Index <= Index)
                {
                    batch.Results[at] = new CommandResult { Index = entry.Index };
                    continue;
                }

                rows ??= new MetadataWriter(unwritten) { Listeners = listeners, Caches = _caches };
                Command? command = prefetched is null ? CommandApplier.Parse(entry) : prefetched.Commands[at - first];
                batch.Results[at] = CommandApplier.Apply(rows, command, entry.Index, levelMax);
                (Index, _term) = (entry.Index, entry.Term);
                if (rows.BeganComparison)
                    EndPart();
            }
        }

        EndPart();
        unwritten.Below = database;

        void EndPart()
        {
            if (rows is not null)
                batch.Parts.Add(new(after, _term, rows.Seal(Index, _term), rows));
            (rows, after) = (null, Index);
        }
    }
}
