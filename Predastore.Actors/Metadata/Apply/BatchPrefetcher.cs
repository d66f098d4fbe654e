using System.Collections.Concurrent;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// Reads the rows that some commands will probably need, by applying them to the database as it stands and discarding the writes.
/// So it follows the rules of every command without knowing any. Thread-safe.
/// </summary>
internal sealed class BatchPrefetcher(uint levelMax)
{
    private static readonly int BatchBytesMax = MachineLimits.Current.Scaled(16 << 20, least: 1 << 20);

    // One for each prefetch that has run at the same time. They are never shared with the executor, because they may be wrong.
    private readonly ConcurrentQueue<ApplierCaches> _caches = [];

    /// <summary>Throws what applying the commands has thrown. The executor may not meet the same failure.</summary>
    public void Prefetch(MetadataBatch batch, int slice, IKvView database)
    {
        int first = batch.StartOf(slice);
        var commands = new Command?[batch.StartOf(slice + 1) - first];
        var read = new PrefetchedRows(database, BatchBytesMax / batch.Slices);
        var rows = new MetadataWriter(read) { Caches = _caches.TryDequeue(out ApplierCaches? used) ? used : new() };
        for (int at = 0; at < commands.Length; at++)
        {
            MetadataEntry entry = batch.Entries[first + at];
            commands[at] = CommandApplier.Parse(entry);
            if (entry.Index > read.Index)
                CommandApplier.Apply(rows, commands[at]?.Clone(), entry.Index, levelMax);
        }

        _caches.Enqueue(rows.Caches);
        batch.Put(slice, new(commands, read));
    }
}
