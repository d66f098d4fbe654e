using System.Runtime.CompilerServices;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>Computes the difference of two sequences of rows that are sorted by key.</summary>
internal static class TableMerge
{
    /// <summary>The changed rows and tombstones that turn <paramref name="before"/> into <paramref name="after"/>.</summary>
    public static async IAsyncEnumerable<TableRow> DifferenceAsync(
        IAsyncEnumerable<TableRow> before, IAsyncEnumerable<TableRow> after, [EnumeratorCancellation] CancellationToken cancel)
    {
        var old = new RowCursor(before, cancel);
        await using (old.ConfigureAwait(false))
        {
            await old.NextAsync().ConfigureAwait(false);
            await foreach (TableRow row in after.WithCancellation(cancel).ConfigureAwait(false))
            {
                cancel.ThrowIfCancellationRequested();
                for (; old.Row is { } gone && gone.CompareTo(row.Key) < 0; await old.NextAsync().ConfigureAwait(false))
                    yield return new TableRow(gone.Key, default, IsDeleted: true);
                TableRow? former = old.Row?.CompareTo(row.Key) == 0 ? old.Row : null;
                if (former?.Value.Span.SequenceEqual(row.Value.Span) != true)
                    yield return row;
                if (former is not null)
                    await old.NextAsync().ConfigureAwait(false);
            }

            for (; old.Row is { } gone; await old.NextAsync().ConfigureAwait(false))
                yield return new TableRow(gone.Key, default, IsDeleted: true);
        }
    }
}

/// <summary>A forward-only cursor over sorted rows. It starts before the first row.</summary>
internal sealed class RowCursor(IAsyncEnumerable<TableRow> rows, CancellationToken cancel) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<TableRow> _rows = rows.GetAsyncEnumerator(cancel);
    private bool _hasBegun;

    /// <summary>Null after the last.</summary>
    public TableRow? Row { get; private set; }

    public async ValueTask NextAsync()
    {
        _hasBegun = true;
        Row = await _rows.MoveNextAsync().ConfigureAwait(false) ? _rows.Current : null;
    }

    /// <summary>Advances to a key, which must not be below the previous one. Null if there is no such row.</summary>
    public async ValueTask<TableRow?> SeekAsync(ReadOnlyMemory<byte> key)
    {
        while (!_hasBegun || Row?.CompareTo(key) < 0)
            await NextAsync().ConfigureAwait(false);
        return Row?.CompareTo(key) == 0 ? Row : null;
    }

    public ValueTask DisposeAsync() => _rows.DisposeAsync();
}
