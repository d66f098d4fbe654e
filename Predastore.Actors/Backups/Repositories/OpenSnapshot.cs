using System.Buffers;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>
/// Reads one snapshot of a repository with its key. Reads throw <see cref="InvalidDataException"/> if a file is damaged. Not
/// thread-safe.
/// </summary>
public sealed class OpenSnapshot
{
    private readonly SnapshotFrame _frame;

    /// <exception cref="InvalidDataException">The key does not decrypt the snapshot.</exception>
    public OpenSnapshot(Repository repository, SnapshotManifest manifest, RowsKey key)
    {
        byte[] frame = new BlockCipher(key, manifest.Name).Decrypt(0, 0, manifest.Frame.Span)
            ?? throw Repository.Damaged(repository.Files, RepositoryNames.Snapshots + manifest.Name);
        (Manifest, _frame) = (manifest, SnapshotFrame.Parser.ParseFrom(frame));
        Rows = new Table(repository.Files, manifest.Tables.Rows, key);
        Locations = Table.LocationsOf(repository.Files, manifest.Tables);
        Packs = new PackReader(repository);
    }

    /// <summary>The manifest of the snapshot.</summary>
    public SnapshotManifest Manifest { get; }

    /// <summary>Empty if the backup had none.</summary>
    public ReadOnlyMemory<byte> ClusterFile => _frame.ClusterFile.Memory;

    /// <summary>The log index of its metadata.</summary>
    internal ulong Index => new SnapshotFile(new MemoryStream(_frame.Header.ToByteArray())).Position.Index;

    internal Table Rows { get; }

    internal Table Locations { get; }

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

    /// <summary>The data of all objects. A damaged pack loses only its own pieces.</summary>
    /// <param name="onDamage">Called with the reason for each piece that cannot be read.</param>
    /// <param name="onProgress">Called with the number of bytes requested so far.</param>
    /// <param name="cancel">Cancels the reads.</param>
    public IBackupData Data(Action<string> onDamage, Action<long> onProgress, CancellationToken cancel)
        => new PackedData(this, onDamage, onProgress, cancel);

    private sealed class PackedData(
        OpenSnapshot snapshot, Action<string> onDamage, Action<long> onProgress, CancellationToken ending) : IBackupData
    {
        private readonly RowCursor _locations = new(snapshot.Locations.ScanAsync(default, ending), ending);
        private DataLocation? _location;
        private long _bytes;

        public async Task<ReadOnlyMemory<byte>?> ReadAsync(BackupItem item, int piece, bool isWanted, CancellationToken cancel)
        {
            onProgress(_bytes += item.BytesOf(piece));
            if (!isWanted)
                return null;
            if (piece == 0)
            {
                TableRow? row = await _locations.SeekAsync(item.Row.DataId.Memory).ConfigureAwait(false);
                _location = row is { } found ? ManifestFormat.ReadLocation(found.Value.Span) : null;
            }

            if (KnownPieces.SlotOf(_location, item, piece) is not { } slot)
                return null;
            try
            {
                return await snapshot.Packs.ReadAsync(slot, PackIndex.KeyOf(item, piece), cancel).ConfigureAwait(false);
            }
            catch (InvalidDataException error)
            {
                onDamage(error.Message);
                return null;
            }
        }

        public ValueTask DisposeAsync() => _locations.DisposeAsync();
    }
}
