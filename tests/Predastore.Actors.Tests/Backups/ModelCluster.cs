using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Actors.Tests.Backups;

/// <summary>
/// A cluster that is only rows. The bytes of a piece follow from its row, and it remembers each captured state.
/// </summary>
internal sealed class ModelCluster(int seed = 1) : IBackupSource
{
    private static readonly BucketRow Bucket = new() { Id = 1, Name = "b" };

    private readonly Random _random = new(seed);
    private readonly SortedDictionary<byte[],
        byte[]> _rows = new(Comparer<byte[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b)))
        {
            [KeySchema.Cluster] = new ClusterRow
            {
                ClusterId = ByteString.CopyFrom([(byte)seed, .. new byte[15]]),
                FeatureLevel = FeatureLevels.Max,
            }.ToByteArray(),
            [KeySchema.Bucket("b")] = Bucket.ToByteArray(),
        };
    private readonly Dictionary<int, DataRow> _objects = [];
    private readonly Dictionary<DateTimeOffset, byte[]> _captures = [];
    private long _fetchedBytes;

    public byte MasterKey { get; set; } = 1;

    public bool HasPassphrase { get; set; }

    public ulong Index { get; set; }

    /// <summary>When the last capture began. Each one adds a second.</summary>
    public DateTimeOffset Began { get; set; } = DateTimeOffset.UnixEpoch;

    public HashSet<int> Lost { get; } = [];

    public long FetchedBytes => _fetchedBytes;

    public static RowsKey KeyOf(string master, ReadOnlySpan<byte> salt)
        => new(master, SHA256.HashData([(byte)master[^1], .. salt]));

    public ModelCluster Put(int count, int bytes = 5_000, int first = 0)
    {
        foreach (int number in Enumerable.Range(first, count))
        {
            Delete(number);
            ByteString id = Noise(32);
            Store(number, new DataRow
            {
                DataId = id,
                ObjectHash = id,
                Size = (ulong)bytes,
                DataShards = 1,
                Placement = { 1 },
                Digests = { Noise(16) },
                Keys = { new WrappedKey { BucketId = 1, Blob = Noise(49) } },
            });
            _rows[VersionKey(number)] = new VersionRow { Key = KeyOf(number), Position = new(), DataId = id }.ToByteArray();
        }

        return this;
    }

    public static string KeyOf(int number) => $"secret-name-{number:d6}";

    public void PutRow(byte[] key, IMessage row) => _rows[key] = row.ToByteArray();

    public void Restore(long untilMs, long nowMs) => PutRow(KeySchema.Cluster,
        new ClusterRow(ClusterRow.Parser.ParseFrom(_rows[KeySchema.Cluster])) { RestoredMs = nowMs, RestoredUntilMs = untilMs });

    public void Delete(int number)
    {
        if (_objects.Remove(number, out DataRow? row))
            _rows.Remove(KeySchema.Data(row.DataId.Span));
        _rows.Remove(VersionKey(number));
    }

    public void Move(int number)
        => Change(number, row => (row.Placement[0], row.Generation) = (row.Placement[0] + 1, row.Generation + 1));

    public void Recode(int number) => Change(number, row =>
    {
        (row.ObjectHash, row.DataShards) = (Noise(32), row.DataShards + 1);
        row.Placement.Add(9);
        row.Digests.Add(Noise(16));
    });

    /// <summary>Other bytes under the same hash, as a second restore of one backup writes them.</summary>
    public void Fork(int number) => Change(number, row => row.Digests[0] = Noise(16));

    public Task<CapturedMetadata> CaptureAsync(CancellationToken cancel)
    {
        var rows = new ArrayBufferWriter<byte>();
        foreach ((byte[] key, byte[] value) in _rows)
            new TableRow(key, value).WriteTo(rows);
        byte[] header = [.. SnapshotFormat.Magic, .. new byte[24]], end = [.. new byte[12], .. SHA256.HashData(rows.WrittenSpan)];
        BinaryPrimitives.WriteUInt64BigEndian(header.AsSpan(12), Index);
        BinaryPrimitives.WriteUInt32BigEndian(header.AsSpan(28), Crc32C.Of(header.AsSpan(0, 28)));
        BinaryPrimitives.WriteInt64BigEndian(end.AsSpan(4), _rows.Count);
        var file = new MemoryStream();
        file.Write(header);
        SnapshotFile.WriteChunk(file, rows.WrittenSpan);
        file.Write(end);
        _captures.Add(Began = Began.AddSeconds(1), end);
        return Task.FromResult(new CapturedMetadata(new SnapshotFile(file), Began, "model", "0", "toml"u8.ToArray()));
    }

    public Task<RowsKey> DeriveKeyAsync(ReadOnlyMemory<byte> salt, CancellationToken cancel)
        => Task.FromResult(KeyOf($"{MasterKey}", salt.Span));

    public Task<byte[]> SealKeysAsync(IReadOnlyList<string> ids, CancellationToken cancel)
        => Task.FromResult(HasPassphrase ? System.Text.Encoding.ASCII.GetBytes(string.Concat(ids)) : []);

    public Task<byte[]?> FetchAsync(BackupItem item, int piece, CancellationToken cancel)
    {
        if (Lost.Any(number => _objects[number].DataId == item.Row.DataId))
            return Task.FromResult<byte[]?>(null);
        Interlocked.Add(ref _fetchedBytes, item.BytesOf(piece));
        return Task.FromResult<byte[]?>(BytesOf(item, piece));
    }

    /// <summary>Restores a snapshot, compares it with the captured state, and returns how many pieces it lacks.</summary>
    public async Task<int> LackingAsync(Repository repository, SnapshotManifest manifest)
    {
        var open = new OpenSnapshot(repository, manifest, KeyOf(manifest.Tables.MasterKey, manifest.Tables.Salt.Span));
        using SnapshotFile rows = await open.FetchAsync(new MemoryStream(), default);
        Assert.Equal(_captures[manifest.Began], rows.Trailer());
        await using IBackupData data = open.Data(_ => { }, _ => { }, default);
        int lacking = 0;
        foreach (BackupItem item in new BackupRows(rows).Items())
        {
            for (int piece = 0; piece < item.Pieces; piece++)
            {
                if (await data.ReadAsync(item, piece, isWanted: true, default) is { } bytes)
                    Assert.True(bytes.Span.SequenceEqual(BytesOf(item, piece)), $"{item} has other bytes");
                else
                    lacking++;
            }
        }

        return lacking;
    }

    private static byte[] VersionKey(int number) => KeySchema.VersionAt(1, KeyOf(number), new Position());

    private static byte[] BytesOf(BackupItem item, int piece)
    {
        byte[] bytes = new byte[item.BytesOf(piece)];
        bytes.AsSpan().Fill((byte)piece);
        SHA256.HashData(item.Row.Digests[0].Concat(item.Row.ObjectHash).ToArray(), bytes);
        return bytes;
    }

    private void Change(int number, Action<DataRow> change)
    {
        if (!_objects.TryGetValue(number, out DataRow? row))
            return;
        change(row);
        Store(number, row);
    }

    private void Store(int number, DataRow row)
        => _rows[KeySchema.Data(row.DataId.Span)] = (_objects[number] = row).ToByteArray();

    private ByteString Noise(int length)
    {
        byte[] bytes = new byte[length];
        _random.NextBytes(bytes);
        return ByteString.CopyFrom(bytes);
    }
}
