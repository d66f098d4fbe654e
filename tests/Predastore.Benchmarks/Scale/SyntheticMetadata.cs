using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Benchmarks.Scale;

/// <summary>A metadata store on RocksDB whose objects have 8+3 shards and keys of 56 bytes. No shard exists.</summary>
internal sealed class SyntheticMetadata : IDisposable
{
    public const int BatchEntries = 256;
    private const int Disks = 192, DataShards = 8, Shards = 11, BatchRows = 4096;

    private readonly Random _random = new(1);
    private readonly uint _session;
    private uint _writes;

    public SyntheticMetadata(RocksKvFactory factory, string folder)
    {
        Database = factory.Open(Path.Combine(folder, "state"), new OrderedKvOptions(WriteAheadLog: false));
        Store = new MetadataStore(Database);
        Apply([Init(), new Command { CountUsage = new CountUsage { Limit = 1 } }]);
        var open = new OpenSession { Node = 1, Nonce = Noise(16), LevelMin = 1, LevelMax = FeatureLevels.Max };
        _session = Apply([new Command { OpenSession = open }])[0].Session;
    }

    public IOrderedKv Database { get; }

    public MetadataStore Store { get; }

    public ulong ObjectBytes { get; init; } = 2_400_000;

    /// <summary>The first command of a cluster at the highest feature level.</summary>
    public static Command Init() => new()
    {
        FeatureLevel = FeatureLevels.Max,
        InitCluster = new InitCluster
        {
            ClusterId = ByteString.CopyFrom(new byte[16]),
            Ring = new RingRow
            {
                DataShards = 1,
                Members = { new RingMember { StorageId = 1, Node = 1, Host = "h", Weight = 1 } },
            },
        },
    };

    /// <summary>Keys sort as their numbers do. A key with another ending lies right beside the first.</summary>
    public static string Key(long number, string ending = "bin")
        => string.Create(
            CultureInfo.InvariantCulture, $"customers/{number / 1000:d8}/documents/2026/object-{number:d11}.{ending}");

    public BucketRow CreateBucket(string name)
        => Apply([new Command { CreateBucket = new CreateBucket { Name = name, Owner = "me" } }])[0].Bucket;

    /// <summary>The command that an upload ends with.</summary>
    public Command Put(BucketRow bucket, string key)
    {
        ulong id = ((ulong)_session << 32) | ++_writes;
        return new Command
        {
            TimeMs = 1,
            WriteId = id,
            PutVersion = new PutVersion { Bucket = bucket.Name, Version = Version(key), Data = Data(bucket, Noise(32), id) },
        };
    }

    /// <summary>Applies commands, which must succeed.</summary>
    public CommandResult[] Apply(IEnumerable<Command> commands) => Apply(Entries(commands));

    public MetadataEntry[] Entries(IEnumerable<Command> commands)
        => [.. commands.Select(
            (command, place) => new MetadataEntry(Store.AppliedIndex + 1 + (ulong)place, 1, command.ToByteArray()))];

    public CommandResult[] Apply(MetadataEntry[] entries)
    {
        CommandResult[] results = Store.Apply(entries);
        return results.FirstOrDefault(result => result.Code != ResultCode.ResultOk) is { } refused
            ? throw new InvalidOperationException($"A command was refused: {refused.Code} {refused.Message}")
            : results;
    }

    /// <summary>
    /// Writes the rows of the objects [0, count) past the commands, table by table and in order, so that RocksDB need not compact
    /// them. The counters do not know of them.
    /// </summary>
    public void Load(BucketRow bucket, long count, bool withData)
    {
        var position = new Position { Index = 1 };
        byte[] pointer = new byte[KeySchema.PositionBytes];
        KeySchema.WritePosition(pointer, position);
        Write(count, (batch, number) =>
        {
            VersionRow row = Version(Key(number));
            (row.BucketId, row.Position, row.IsNull, row.ModifiedMs) = (bucket.Id, position, true, 1_800_000_000_000 + number);
            if (withData)
                (row.Size, row.DataId) = (ObjectBytes, DataId(Scatter(number, count), count));
            batch.Put(KeySchema.VersionAt(bucket.Id, row.Key, position), row.ToByteArray());
        });
        Write(count, (batch, number) => batch.Put(KeySchema.NullVersion(bucket.Id, Key(number)), pointer));
        Write(withData ? count : 0, (batch, rank) =>
        {
            DataRow row = Data(bucket, DataId(rank, count), (ulong)rank);
            (row.DataId, row.References, row.Generation) = (row.ObjectHash, 1, 1);
            batch.Put(KeySchema.Data(row.DataId.Span), row.ToByteArray());
        });
    }

    public void Dispose() => Store.Dispose();

    // Neighbouring keys have their data rows far apart. The factor is a prime above every count.
    private static long Scatter(long number, long count) => number * 2_147_483_647 % count;

    // Looks like a hash, and sorts by its rank.
    private static ByteString DataId(long rank, long count)
    {
        Span<byte> id = stackalloc byte[32];
        BinaryPrimitives.WriteUInt64BigEndian(id, ulong.MaxValue / (ulong)count * (ulong)rank);
        var random = new Actors.Raft.Core.SplitMix((ulong)rank);
        for (int at = 8; at < id.Length; at += 8)
            BinaryPrimitives.WriteUInt64BigEndian(id[at..], random.Next());
        return ByteString.CopyFrom(id);
    }

    private void Write(long count, Action<KvBatch, long> add)
    {
        for (long from = 0; from < count; from += BatchRows)
        {
            var batch = new KvBatch();
            for (long number = from; number < Math.Min(count, from + BatchRows); number++)
                add(batch, number);
            Database.Write(batch, sync: false);
        }

        Database.Flush();
    }

    public static VersionRow Version(string key) => new()
    {
        Key = key,
        Owner = "me",
        Etag = Convert.ToHexStringLower(Noise(16).Span),
        Attributes = new Attributes { ContentType = "application/octet-stream" },
    };

    private DataRow Data(BucketRow bucket, ByteString hash, ulong writeId)
    {
        var row = new DataRow
        {
            ObjectHash = hash,
            WriteId = writeId,
            Size = ObjectBytes,
            DataShards = DataShards,
            ParityShards = Shards - DataShards,
            Epoch = 1,
            Keys = { new WrappedKey { BucketId = bucket.Id, KeyVersion = 1, Blob = Noise(60) } },
        };
        for (int shard = 0, first = _random.Next(Disks); shard < Shards; shard++)
        {
            row.Placement.Add((uint)(1 + ((first + (shard * 17)) % Disks)));
            row.Digests.Add(Noise(16));
        }

        return row;
    }

    public static ByteString Noise(int length)
    {
        byte[] bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
