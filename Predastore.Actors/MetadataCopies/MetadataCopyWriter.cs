using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>
/// Starts new copies on several disks from one snapshot, which is read and encrypted once. A disk that fails, hangs or fills up
/// drops out, and the others continue. Single use.
/// </summary>
internal sealed class MetadataCopyWriter(MetadataCopyServices services, Stream snapshot, CancellationToken cancel)
{
    public const string FrameLayer = "frame";

    private static readonly RepositorySizes Sizes = new(TableFileBytes: 4 << 20);

    private readonly CopyManifest _manifest = new() { Format = MetadataCopy.Format, Rows = new Layer { Name = "rows" } };
    private readonly SnapshotFrame _frame = new();
    private MetadataCopyHandle[] _copies = [];

    /// <param name="disks">A disk that is named twice gets two copies.</param>
    /// <param name="masterKey">The id of one of the node's keys.</param>
    public async Task RunAsync(IEnumerable<MetadataCopyDisk> disks, ulong masterKey)
    {
        byte[] header = new byte[SnapshotFormat.HeaderBytes], salt = RandomNumberGenerator.GetBytes(RowsKey.SaltBytes);
        await FillAsync(header).ConfigureAwait(false);
        using (var head = new SnapshotFile(new MemoryStream(header)))
            (_manifest.Index, _manifest.Term) = head.Position;
        (_frame.Header, _manifest.Salt) = (ByteString.CopyFrom(header), ByteString.CopyFrom(salt));
        (_manifest.MasterKey, _manifest.Replica) = (masterKey, services.Replica());
        _manifest.TimeMs = services.Time.GetUtcNow().ToUnixTimeMilliseconds();
        RowsKey key = RowsKey.Derive(services.Masters, Shards.Crypto.MasterKey.NameOf(masterKey), salt)!;
        var start = new MetadataCopyEnd(_manifest.Index, _manifest.Term, 0, _manifest.TimeMs);
        _copies = [.. (await Task.WhenAll(disks.Select(disk => disk.BeginAsync(start, key, cancel))).ConfigureAwait(false))
            .OfType<MetadataCopyHandle>()];
        try
        {
            using var files = new LayerFiles(MetadataCopy.RootName)
            {
                Write = (file, content) => OnEachAsync(content.Length, copy => copy.Write(file, content.Span)),
            };
            await new LayerWriter(files, _manifest.Rows, key, Sizes, static () => Task.CompletedTask)
                .WriteAsync(AsyncEnumerable.Empty<TableRow>(), RowsAsync(), cancel).ConfigureAwait(false);
            _manifest.Frame = ByteString.CopyFrom(new BlockCipher(key, FrameLayer).Encrypt(0, 0, _frame.ToByteArray()));
            await OnEachAsync(0, copy => copy.Finish(_manifest)).ConfigureAwait(false);
        }
        finally
        {
            foreach (MetadataCopyHandle copy in _copies.Where(copy => copy.Stored.IsUnfinished))
                copy.State = MetadataCopyState.Stopped;
        }
    }

    private Task OnEachAsync(int bytes, Action<MetadataCopy> write) => Task.WhenAll(
        _copies.Where(copy => copy.State == MetadataCopyState.Following).Select(async copy =>
        {
            if (!await copy.Disk.WriteSnapshotAsync(bytes, () => write(copy.Stored), cancel).ConfigureAwait(false))
                copy.State = MetadataCopyState.Stopped;
        }));

    // The writer has consumed the rows of a chunk before it asks for the next one, so one buffer serves all.
    private async IAsyncEnumerable<TableRow> RowsAsync()
    {
        byte[] head = new byte[SnapshotFormat.TrailerBytes], buffer = [];
        while (_copies.Any(copy => copy.State == MetadataCopyState.Following))
        {
            await FillAsync(head.AsMemory(0, SnapshotFormat.ChunkHeaderBytes)).ConfigureAwait(false);
            int length = BinaryPrimitives.ReadInt32BigEndian(head);
            if (length == 0)
            {
                await FillAsync(head.AsMemory(SnapshotFormat.ChunkHeaderBytes)).ConfigureAwait(false);
                _frame.Trailer = ByteString.CopyFrom(head);
                yield break;
            }

            if (length is < 0 or > SnapshotFormat.ChunkBytesMax)
                throw new InvalidDataException($"the snapshot has a chunk of {length} bytes");
            if (buffer.Length < length)
                buffer = new byte[2 * length];
            Memory<byte> chunk = buffer.AsMemory(0, length);
            await FillAsync(chunk).ConfigureAwait(false);
            if (Crc32C.Of(chunk.Span) != BinaryPrimitives.ReadUInt32BigEndian(head.AsSpan(4))
                || TableRow.ReadAll(chunk) is not { } rows)
                throw new InvalidDataException("a chunk of the snapshot is damaged");
            foreach (TableRow row in rows)
            {
                CollectManifestFields(row);
                yield return row;
            }
        }
    }

    private void CollectManifestFields(TableRow row)
    {
        if (row.CompareTo(KeySchema.Counters) == 0)
        {
            Counters counters = Counters.Parser.ParseFrom(row.Value.Span);
            (_manifest.Origin, _manifest.Versions) = (counters.Origin, counters.StoredVersions);
        }
        else if (row.CompareTo(KeySchema.Cluster) == 0)
        {
            ClusterRow cluster = ClusterRow.Parser.ParseFrom(row.Value.Span);
            _manifest.ClusterId = cluster.ClusterId;
            (_manifest.RestoredMs, _manifest.RestoredUntilMs) = (cluster.RestoredMs, cluster.RestoredUntilMs);
            _manifest.NeededKeys.AddRange(MetadataCopyRules.KeysInUse(cluster.MasterKeys).Append(_manifest.MasterKey).Distinct());
        }
    }

    private async Task FillAsync(Memory<byte> buffer)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(DiskDeadlines.Hung);
        await snapshot.ReadExactlyAsync(buffer, limit.Token).ConfigureAwait(false);
    }
}
