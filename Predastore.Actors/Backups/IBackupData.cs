namespace Predastore.Actors.Backups;

/// <summary>
/// The object data of a backup. Request every piece of <see cref="BackupRows.Items"/> in order, also the unwanted ones.
/// </summary>
public interface IBackupData : IAsyncDisposable
{
    /// <summary>The encrypted piece, valid until the next call. Null if the backup lacks it, or it is not wanted.</summary>
    /// <exception cref="IOException">The backup cannot be read.</exception>
    /// <exception cref="InvalidDataException">The backup is damaged.</exception>
    Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel);
}

/// <summary>
/// The object data of a full backup: one sequential stream, in the format of <see cref="BackupItem"/>. Owns the stream.
/// </summary>
public sealed class StreamedData(Stream data) : IBackupData
{
    private const int SkippedMax = 1 << 24;

    // Unwanted pieces are read only on the way to a wanted one, so intact disks need nothing from the backup.
    private readonly Queue<int> _skipped = new();
    private byte[] _piece = new byte[1];

    /// <inheritdoc/>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel)
    {
        while (_skipped.Count > (isWanted ? 0 : SkippedMax))
            await NextAsync(_skipped.Dequeue(), cancel).ConfigureAwait(false);
        if (isWanted)
            return await NextAsync(item.BytesOf(piece), cancel).ConfigureAwait(false);
        _skipped.Enqueue(item.BytesOf(piece));
        return null;
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => data.DisposeAsync();

    private async Task<ReadOnlyMemory<byte>?> NextAsync(int length, CancellationToken cancel)
    {
        if (_piece.Length < length)
            _piece = new byte[length];
        await data.ReadExactlyAsync(_piece.AsMemory(0, 1), cancel).ConfigureAwait(false);
        if (_piece[0] == BackupItem.Lost)
            return null;
        await data.ReadExactlyAsync(_piece.AsMemory(0, length), cancel).ConfigureAwait(false);
        return _piece.AsMemory(0, length);
    }
}
