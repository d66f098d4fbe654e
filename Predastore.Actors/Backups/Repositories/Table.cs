using System.Runtime.CompilerServices;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// The merged view of a stack of layers, in which a newer layer overrides the older ones. Reads throw
/// <see cref="InvalidDataException"/> if a file is damaged. Not thread-safe.
/// </summary>
internal sealed class Table(IRepositoryFiles files, IEnumerable<Layer> layers, RowsKey key)
{
    private readonly LayerReader[] _newestFirst = [.. layers.Reverse().Select(layer => new LayerReader(files, layer, key))];

    public static Table LocationsOf(IRepositoryFiles files, TableSet? tables)
        => new(files, tables?.Locations ?? [], RowsKey.Public);

    /// <summary>The rows whose keys begin with a prefix, in order.</summary>
    public async IAsyncEnumerable<TableRow> ScanAsync(
        ReadOnlyMemory<byte> prefix, [EnumeratorCancellation] CancellationToken cancel)
    {
        RowCursor[] cursors = [.. _newestFirst.Select(layer => new RowCursor(layer.ScanAsync(prefix, cancel), cancel))];
        try
        {
            foreach (RowCursor cursor in cursors)
                await cursor.NextAsync().ConfigureAwait(false);
            while (Lowest(cursors) is { } row && row.Key.Span.StartsWith(prefix.Span))
            {
                if (!row.IsDeleted)
                    yield return row;
                foreach (RowCursor cursor in cursors)
                {
                    if (cursor.Row?.CompareTo(row.Key) == 0)
                        await cursor.NextAsync().ConfigureAwait(false);
                }
            }
        }
        finally
        {
            foreach (RowCursor cursor in cursors)
                await cursor.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Null if the table has no such row.</summary>
    public async Task<TableRow?> FindAsync(ReadOnlyMemory<byte> wanted, CancellationToken cancel)
    {
        foreach (LayerReader layer in _newestFirst)
        {
            await foreach (TableRow row in layer.ScanAsync(wanted, cancel).ConfigureAwait(false))
            {
                if (row.CompareTo(wanted) == 0)
                    return row.IsDeleted ? null : row;
                break;
            }
        }

        return null;
    }

    // Among equal keys the newest layer wins.
    private static TableRow? Lowest(RowCursor[] cursors)
    {
        TableRow? lowest = null;
        foreach (RowCursor cursor in cursors)
        {
            if (cursor.Row is { } row && (lowest is not { } best || row.CompareTo(best.Key) < 0))
                lowest = row;
        }

        return lowest;
    }
}
