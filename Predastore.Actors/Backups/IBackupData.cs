namespace Predastore.Actors.Backups;

/// <summary>The data of a backup. Ask for every piece of <see cref="BackupRows.Items"/>, in their order.</summary>
public interface IBackupData : IAsyncDisposable
{
    /// <summary>The sealed bytes, until the next call. Null if the backup lacks them, or they are not wanted.</summary>
    /// <exception cref="IOException">They cannot be read.</exception>
    /// <exception cref="InvalidDataException">The backup is damaged.</exception>
    Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel);
}

/// <summary>The data of a single backup: one stream, as <see cref="BackupItem"/> draws it. It takes over the stream.</summary>
public sealed class StreamedData(Stream data) : IBackupData
{
    private byte[] _piece = new byte[1];

    /// <inheritdoc/>
    public async Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel)
    {
        int length = item.BytesOf(piece);
        if (_piece.Length < length)
            _piece = new byte[length];
        await data.ReadExactlyAsync(_piece.AsMemory(0, 1), cancel).ConfigureAwait(false);
        if (_piece[0] == BackupItem.Lost)
            return null;
        await data.ReadExactlyAsync(_piece.AsMemory(0, length), cancel).ConfigureAwait(false);
        return isWanted ? _piece.AsMemory(0, length) : default(ReadOnlyMemory<byte>?);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => data.DisposeAsync();
}
