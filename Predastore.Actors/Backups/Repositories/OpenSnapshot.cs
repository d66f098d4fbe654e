using System.Buffers;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// A snapshot of a repository with its key. One thread. Reads throw <see cref="InvalidDataException"/> at damage.
/// </summary>
public sealed class OpenSnapshot
{
    private readonly SnapshotFrame _frame;

    /// <exception cref="InvalidDataException">The key does not open the snapshot.</exception>
    public OpenSnapshot(Repository repository, SnapshotManifest note, RowsKey key)
    {
        byte[] frame = new BlockSeal(key, note.Name).Open(0, 0, note.Frame.Span)
            ?? throw Repository.Damaged(repository.Files, RepositoryNames.Snapshots + note.Name);
        (Note, _frame) = (note, SnapshotFrame.Parser.ParseFrom(frame));
        (Rows, Places) = (new Table(repository.Files, note.Tables.Rows, key), Table.PlacesOf(repository.Files, note.Tables));
        Packs = new PackReader(repository);
    }

    /// <summary>What it is.</summary>
    public SnapshotManifest Note { get; }

    /// <summary>Empty if the backup had none.</summary>
    public ReadOnlyMemory<byte> ClusterFile => _frame.ClusterFile.Memory;

    /// <summary>The log index of its metadata.</summary>
    internal ulong Index => new SnapshotFile(new MemoryStream(_frame.Header.ToByteArray())).Position.Index;

    internal Table Rows { get; }

    internal Table Places { get; }

    internal PackReader Packs { get; }

    /// <summary>Writes all metadata to an empty file, and checks it against the hash that the cluster gave it.</summary>
    public async Task<SnapshotFile> FetchAsync(Stream file, CancellationToken cancel)
    {
        var chunk = new ArrayBufferWriter<byte>();
        await file.WriteAsync(_frame.Header.Memory, cancel).ConfigureAwait(false);
        await foreach (TableRow row in Rows.ScanAsync(default, cancel).ConfigureAwait(false))
        {
            row.WriteTo(chunk);
            if (chunk.WrittenCount < SnapshotFormat.ChunkBytes)
                continue;
            SnapshotFile.WriteChunk(file, chunk.WrittenSpan);
            chunk.ResetWrittenCount();
        }

        if (chunk.WrittenCount > 0)
            SnapshotFile.WriteChunk(file, chunk.WrittenSpan);
        await file.WriteAsync(_frame.Trailer.Memory, cancel).ConfigureAwait(false);
        var snapshot = new SnapshotFile(file);
        snapshot.Check();
        return snapshot;
    }

    /// <summary>The data of all objects. A damaged pack costs only its own pieces.</summary>
    /// <param name="damaged">Hears of each piece that it costs.</param>
    /// <param name="reached">Hears how many bytes were asked for.</param>
    /// <param name="cancel">Ends the reads.</param>
    public IBackupData Data(Action<string> damaged, Action<long> reached, CancellationToken cancel)
        => new PlacedData(this, damaged, reached, cancel);

    private sealed class PlacedData(OpenSnapshot snapshot, Action<string> damaged, Action<long> reached, CancellationToken ending)
        : IBackupData
    {
        private readonly RowCursor _places = new(snapshot.Places.ScanAsync(default, ending), ending);
        private DataLocation? _place;
        private long _bytes;

        public async Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel)
        {
            reached(_bytes += item.BytesOf(piece));
            if (!isWanted)
                return null;
            if (piece == 0)
                _place = await _places.SeekAsync(item.Row.DataId.Memory).ConfigureAwait(false) is { } row
                    ? NoteFormat.ReadPlace(row.Value.Span)
                    : null;
            if (KnownPieces.SlotOf(_place, item, piece) is not { } slot)
                return null;
            try
            {
                return await snapshot.Packs.ReadAsync(slot, PackIndex.KeyOf(item, piece), cancel).ConfigureAwait(false);
            }
            catch (InvalidDataException error)
            {
                damaged(error.Message);
                return null;
            }
        }

        public ValueTask DisposeAsync() => _places.DisposeAsync();
    }
}
