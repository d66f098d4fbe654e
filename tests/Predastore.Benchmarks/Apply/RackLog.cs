using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using static Predastore.Benchmarks.Scale.SyntheticMetadata;

namespace Predastore.Benchmarks.Apply;

/// <summary>
/// Makes the log of a rack: 16 hosts with 12 disks each, a gateway session on each host, keys of 56 bytes, and the default rewind
/// window. Its commands are those that gateways send at the given feature level.
/// </summary>
internal sealed class RackLog(uint level)
{
    public const string Plain = "plain", Versioned = "versioned";

    private const uint Hosts = 16, DisksPerHost = 12, DataShards = 8, ParityShards = 3, WritesPerReport = 250;
    private const string Owner = "123456789012";

    private readonly Random _random = new(1);
    private readonly uint[] _writes = new uint[Hosts];
    private readonly Dictionary<string, ulong> _buckets = [];
    private ulong _index;
    private uint _turn;

    public List<Entry> Setup()
    {
        var ring = new RingRow { DataShards = DataShards, ParityShards = ParityShards };
        for (uint id = 1; id <= Hosts * DisksPerHost; id++)
            ring.Members.Add(new RingMember { StorageId = id, Node = 1 + (id % Hosts), Host = $"h{id % Hosts}", Weight = 1 });
        List<Command> commands = [new() { FeatureLevel = 1, InitCluster = new() { ClusterId = Noise(16), Ring = ring } }];
        for (uint next = 2; next <= level; next++)
            commands.Add(
                new() { RaiseLevel = new() { Level = next, Origin = 77, RewindSeconds = RewindSetting.DefaultSeconds } });
        commands.AddRange(new() { CountUsage = new() { Limit = 1 } }, new() { CountShapes = new() { Limit = 1 } });
        commands.AddRange(ring.Members.Select(disk => new Command
        {
            RegisterStorage = new()
            {
                Id = disk.StorageId,
                Node = disk.Node,
                DiskUuid = Noise(16),
                Empty = true,
                Boots = 1,
                Nonce = Noise(16),
                LevelMin = 1,
                LevelMax = level,
            },
        }));
        for (uint node = 1; node <= Hosts; node++)
            commands.Add(new() { OpenSession = new() { Node = node, Nonce = Noise(16), LevelMin = 1, LevelMax = level } });
        List<Entry> log = commands.ConvertAll(EntryOf);
        foreach (string name in (string[])[Plain, Versioned])
        {
            log.Add(EntryOf(new() { CreateBucket = new() { Name = name, Owner = Owner } }));
            _buckets[name] = _index;
        }

        log.Add(EntryOf(new() { UpdateBucket = new() { Name = Versioned, Versioning = Versioning.Enabled } }));
        return log;
    }

    /// <param name="bucket">One of the two.</param>
    /// <param name="keys">The numbers of the keys.</param>
    /// <param name="inlineBytes">0 for objects with 8+3 shards.</param>
    public List<Entry> Puts(string bucket, IEnumerable<long> keys, int inlineBytes = 0) => Writes(keys, (key, writeId) =>
    {
        var put = new PutVersion { Bucket = bucket, BucketId = _buckets[bucket], Version = Version(Key(key)), Origin = Origin() };
        var dataKey = new WrappedKey { BucketId = put.BucketId, KeyVersion = 1, Blob = Noise(49) };
        if (inlineBytes > 0)
            put.Version.Inline =
                new() { WriteId = writeId, Size = (ulong)inlineBytes, Sealed = Noise(inlineBytes + 48), Key = dataKey };
        else
            put.Data = Shards(writeId, dataKey);
        return new Command { PutVersion = put };
    });

    public List<Entry> Deletes(IEnumerable<long> keys) => Writes(keys, (key, _) => new Command
    {
        DeleteVersions =
            new() { Bucket = Plain, Owner = Owner, Origin = Origin(), Items = { new DeleteItem { Key = Key(key) } } },
    });

    private static EventOrigin Origin() => new() { Principal = $"arn:aws:iam::{Owner}:user/loader", Address = "10.20.30.40" };

    // Each shard is on another host.
    private DataRow Shards(ulong writeId, WrappedKey key)
    {
        var row = new DataRow
        {
            ObjectHash = Noise(32),
            WriteId = writeId,
            Size = 1_000_000,
            DataShards = DataShards,
            ParityShards = ParityShards,
            Epoch = 1,
            Keys = { key },
        };
        for (uint host = (uint)_random.Next(); row.Placement.Count < DataShards + ParityShards; host++)
        {
            row.Placement.Add(1 + (host % Hosts) + (Hosts * (uint)_random.Next((int)DisksPerHost)));
            row.Digests.Add(Noise(16));
        }

        return row;
    }

    private List<Entry> Writes(IEnumerable<long> keys, Func<long, ulong, Command> make)
    {
        List<Entry> log = [];
        foreach (long key in keys)
        {
            uint session = 1 + (_turn++ % Hosts), count = ++_writes[session - 1];
            ulong writeId = ((ulong)session << 32) | count;
            Command command = make(key, writeId);
            command.WriteId = writeId;
            if (level >= Feature.Fencing)
                (command.Fence, command.AuthorizedAt) = (new Fence { Seen = _index }, _index);
            log.Add(EntryOf(command));
            if ((count + (session * WritesPerReport / Hosts)) % WritesPerReport == 0)
                log.Add(EntryOf(
                    new() { ReportSession = new() { Session = session, Low = count, Epoch = 1, OldestRead = _index } }));
        }

        return log;
    }

    // The clock runs as at 50,000 entries a second.
    private Entry EntryOf(Command command)
    {
        command.TimeMs = 1_800_000_000_000 + (long)(++_index / 50);
        return new Entry { Index = _index, Term = 1, Kind = EntryKind.EntryCommand, Data = command.ToByteString() };
    }
}
