using Predastore.Actors.Objects;
using Predastore.Shards;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// The bytes of a data row, in two reads. The rest is requested only when the start has been consumed, so a caller who needs only
/// the start transfers nothing else, and abandons no stream of another node.
/// </summary>
/// <param name="open">Opens a reader of the row.</param>
/// <param name="size">The bytes of the row.</param>
/// <param name="startBytes">The bytes of the first read.</param>
/// <param name="cancel">Ends the reads.</param>
internal sealed class RowStream(Func<ObjectReader> open, long size, long startBytes, CancellationToken cancel) : ForwardStream
{
    private ObjectReader? _reader;
    private ObjectBodyStream? _range;
    private long _requested;

    /// <summary>Begins the next read, and returns once its first piece has been verified.</summary>
    public async Task RequestAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        long length = _requested == 0 ? Math.Min(size, startBytes) : size - _requested;
        _reader = open();
        await _reader.StartAsync(_requested, length, cancel).ConfigureAwait(false);
        _range = new ObjectBodyStream(_reader, cancel);
        _requested += length;
    }

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            int read = _range is null ? 0 : await _range.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (read > 0 || _requested == size || buffer.IsEmpty)
                return read;
            await RequestAsync().ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await CloseAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
    }

    private async ValueTask CloseAsync()
    {
        if (_range is not null)
            await _range.DisposeAsync().ConfigureAwait(false);
        if (_reader is not null)
            await _reader.DisposeAsync().ConfigureAwait(false);
        (_range, _reader) = (null, null);
    }
}
