using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Store;
using Predastore.Testing.Disk;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>An applied command, with the rows before it, its write batch, and the keys whose versions it has changed.</summary>
internal sealed record LogEntry(
    Command Command, CommandResult Result, MetadataReader Before, KvBatch Batch, List<KeyTimeline> Keys);

/// <summary>The real state machine without Raft and shards, the clocks of three gateways, and the model.</summary>
internal sealed class RewindWorld : IDisposable
{
    private readonly WatchedKv _database = new(new MemoryKvFactory().Open("/state", new OrderedKvOptions(WriteAheadLog: false)));
    private readonly MetadataStore _store;

    public RewindWorld(ulong seed)
    {
        (Random, _store) = (new SimRandom(seed), new MetadataStore(_database));
        (Rows, Digest) = (new MetadataReader(_database.View()), new Digest(() => NowMs));
        Replica = new CrashingReplica(new Random(Random.Next(int.MaxValue)));
        (SkewMs, HasClockJumps) = (Random.Pick([0, 300, 3_000]), Random.Chance(300));
        CorrectClocks();
    }

    public SimRandom Random { get; }

    public Digest Digest { get; }

    public CrashingReplica Replica { get; }

    public MemoryBytes Bytes { get; } = new("store");

    public BucketModel Model { get; } = new();

    public MetadataReader Rows { get; private set; }

    public ulong Index => _store.AppliedIndex;

    /// <summary>The true time.</summary>
    public long NowMs { get; set; } = 1_893_456_000_000;

    /// <summary>The largest difference between two clocks that have not jumped.</summary>
    public int SkewMs { get; }

    public bool HasClockJumps { get; }

    /// <summary>The error of each gateway's clock.</summary>
    public long[] OffsetsMs { get; } = new long[3];

    public Action<LogEntry> Observe { get; set; } = _ => { };

    /// <summary>The kinds of events that the run has reached.</summary>
    public HashSet<string> Reached { get; } = [];

    /// <summary>Who makes the changes to objects; null for an unknown client.</summary>
    public string? Principal { get; set; }

    public List<RestoreKey> LeftOut(ulong restoreId, ByteString? after = null)
    {
        RewindPage page =
            Answer(new QueryRewind { LeftOut = new() { RestoreId = restoreId, After = after ?? ByteString.Empty } }).Rewind;
        return [.. page.Keys, .. page.Next.IsEmpty ? [] : LeftOut(restoreId, page.Next)];
    }

    public void CorrectClocks()
    {
        for (int gateway = 0; gateway < OffsetsMs.Length; gateway++)
            OffsetsMs[gateway] = Random.Next(SkewMs + 1);
    }

    public long ReadClock() => NowMs + Random.Pick(OffsetsMs);

    public QueryResult Answer(Query query) => _store.Answer(query);

    public QueryResult Answer(QueryRewind query) => Answer(new Query { Rewind = query });

    public CommandResult Apply(ChangeRewind change) => Apply(new Command { ChangeRewind = change });

    public CommandResult Apply(Command command)
    {
        NowMs++;
        if (Index % 3 > 0 && (command.PutVersion?.Data ?? command.PutPart?.Data ?? command.ReplaceData?.Data) is { } data
            && Rows.Cluster()!.FeatureLevel >= Feature.Compression)
            (data.Codec, data.StoredSize) = (DataCodec.CodecZstd, 1 + (Index % data.Size));
        if (Principal is not null)
        {
            var origin = new EventOrigin { Principal = Principal };
            command.PutVersion?.Origin = origin;
            command.DeleteVersions?.Origin = origin;
            command.UpdateVersion?.Origin = origin;
            command.CompleteUpload?.Origin = origin;
            command.RenameKey?.Origin = origin;
        }

        (command.TimeMs, command.FeatureLevel) = (command.TimeMs == 0 ? ReadClock() : command.TimeMs, CommandLevel.Of(command));
        var entry = new MetadataEntry(Index + 1, 1, command.ToByteArray());
        (MetadataReader before, CommandResult result) = (Rows, _store.Apply([entry])[0]);
        Rows = new MetadataReader(_database.View());
        _store.Flush();
        Replica.Append(entry, result);
        Digest.Add(entry.Data.Span);
        if (ReplicationWorld.Traces)
            Console.WriteLine($"#{Index} {Brief.Of(command)} => {Brief.Of(result)}");
        Check(
            result.Code == ResultCode.ResultOk
                || _database.Last.Operations.All(write => write.Key[0] is KeySchema.MetaTable or KeySchema.FenceTable),
            $"{Brief.Of(command)} was refused, and has written rows");
        List<KeyTimeline> keys = Model.Record(command, result, _database.Last);
        Model.RecordLosses(command, before, _database.Last);
        Observe(new LogEntry(command, result, before, _database.Last, keys));
        return result;
    }

    public void Dispose()
    {
        _store.Dispose();
        _database.Dispose();
    }
}
