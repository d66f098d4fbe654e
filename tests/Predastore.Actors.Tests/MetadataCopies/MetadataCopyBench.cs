using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.MetadataCopies;
using Predastore.Actors.Raft;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;
using Predastore.Shards.Metrics;
using Predastore.Testing.Disk;
using Xunit;

namespace Predastore.Actors.Tests.MetadataCopies;

/// <summary>One node with a real state machine, and a worker that writes to modelled disks <c>/d1</c>, <c>/d2</c> ...</summary>
internal sealed class MetadataCopyBench : IMetadataCopySource, IMetadata, IDisposable
{
    private RecentLog _recent = new();
    private int _fed, _puts;
    private ulong _changes;

    public MetadataCopyBench(int disks, int parity)
    {
        Disk = new FaultDisk(Memory);
        Monitored = new MonitoredDisk(Disk);
        Open = [.. Enumerable.Range(1, disks).Select(id => new DataDisk((uint)id, $"/d{id}", Guid.Empty))];
        foreach (DataDisk disk in Open)
        {
            Disk.CreateDurableDirectory(disk.Directory);
            Disk.ReplaceFile($"{disk.Directory}/{IdentityFile.Name}", []);
        }

        Command init = Bench.Init();
        init.InitCluster.Ring = RingOf(parity, Open.Select(disk => disk.Id));
        init.InitCluster.KeyFingerprint = RowOf(Masters.Current).Fingerprint;
        Rows.Execute(init);
        Rows.Session = Rows.Execute(new Command { OpenSession = new() { Node = 1, LevelMax = FeatureLevels.Max } }).Session;
        for (uint level = 2; level <= Feature.MetadataOnDisks; level++)
            Execute(new Command { RaiseLevel = new() { Level = level, Version = "test", Origin = level == 3 ? 7u : 0 } });
        Rows.Bucket();
        Restart();
    }

    public Bench Rows { get; private set; } = new(initialise: false);

    public MemoryDisk Memory { get; } = new(capacityBytes: 100 << 20);

    public FaultDisk Disk { get; }

    public MonitoredDisk Monitored { get; }

    public FakeTimeProvider Time { get; } = new();

    public MasterKeys Masters { get; } = new(Key(1), Key(2));

    public List<DataDisk> Open { get; }

    public MetadataCopyWorker Worker { get; private set; } = null!;

    public MetadataCopyDistribution Distribution { get; private set; } = null!;

    public MetadataCopyServices Services
        => new(Monitored, this, this, Masters, Time, NullLogger.Instance) { Replica = static () => 5 };

    public ClusterView View => ClusterView.From(Rows.Ask(new Query { GetCluster = new GetCluster() }))!;

    public uint DiskOfReplica { get; set; }

    public int Snapshots { get; private set; }

    public MetadataCopy[] Copies => [.. Open.SelectMany(disk => MetadataCopy.On(Memory, disk.Directory))];

    public static MasterKey Key(byte fill) => new([.. Enumerable.Repeat(fill, MasterKey.SizeBytes)]);

    public static MasterKeyRow RowOf(MasterKey key) => new()
    {
        Id = key.Id,
        Fingerprint = ByteString.CopyFrom(key.Fingerprint(new Guid(Bench.Bytes("cluster").Span, bigEndian: true))),
    };

    public static RingRow RingOf(int parity, IEnumerable<uint> disks) => new()
    {
        DataShards = 1,
        ParityShards = (uint)parity,
        Members = { disks.Select(id => new RingMember { StorageId = id, Node = 1, Host = "host", Weight = 1 }) },
    };

    public static string HashOf(ISnapshotSource rows)
    {
        using var stream = new SnapshotStream(rows);
        return Convert.ToHexString(System.Security.Cryptography.SHA256.HashDataAsync(stream).AsTask().GetAwaiter().GetResult());
    }

    public static RebuiltState Rebuild(MetadataCopy copy, MasterKeys masters)
        => RebuiltState.From(copy, masters, new MemoryDisk(), new MemoryKvFactory(), "/scratch", default);

    public void Execute(Command command) => Rows.Must(command);

    /// <summary>Stores an object inside its metadata record.</summary>
    public void Put(string key, int bytes = 10)
    {
        byte[] body = new byte[bytes];
        new Random(++_puts).NextBytes(body);
        var version = new VersionRow { Key = key, Inline = new() { Size = (uint)bytes, Sealed = ByteString.CopyFrom(body) } };
        Execute(new Command { PutVersion = new PutVersion { Bucket = "b", Version = version } });
    }

    /// <summary>A new process, whose journal begins after an index.</summary>
    public void Restart(ulong journalAfter = 0)
    {
        (_recent, _fed, _changes) = (new RecentLog(), (int)journalAfter, 0);
        Distribution = new MetadataCopyDistribution(1, static _ => true, Time);
        Worker = new MetadataCopyWorker(Services, Distribution, default);
    }

    /// <summary>Starts on another metadata directory, which has these entries.</summary>
    public void RestartWith(MetadataEntry[] log)
    {
        Rows.Dispose();
        Rows = new Bench(initialise: false) { NowMs = Rows.NowMs + 1000 };
        Rows.Log.AddRange(log);
        Rows.Store.Apply(log);
        Restart();
    }

    /// <summary>Runs enough rounds to find, replace and delete a copy.</summary>
    public async Task SettleAsync()
    {
        for (int round = 0; round < 4; round++)
        {
            await Worker.RunRoundAsync(View, Open, default);
            await Worker.Snapshot;
            Time.Advance(TimeSpan.FromSeconds(5));
        }
    }

    public string Hash()
    {
        using SnapshotSource rows = TakeSnapshot();
        return HashOf(rows);
    }

    /// <summary>The disk of each copy that gives exactly a state, by default the running one.</summary>
    public string DisksWith(string? hash = null) => string.Join(' ', Copies.Where(copy => TryHash(copy) == (hash ?? Hash()))
        .Select(copy => copy.Directory.Split('/')[1]));

    public bool IsOn(DataDisk disk) => disk.Id == DiskOfReplica;

    public Task<TailReply> ReadTailAsync(TailRequest request, CancellationToken cancel)
    {
        _recent.Add([.. Rows.Log.Skip(_fed).Select(EntryOf)], Rows.Store.News.Changes != _changes);
        (_fed, _changes) = (Rows.Log.Count, Rows.Store.News.Changes);
        return Task.FromResult(_recent.Read(request));
    }

    public static Entry EntryOf(MetadataEntry entry) => new()
    {
        Index = entry.Index,
        Term = entry.Term,
        Kind = EntryKind.EntryCommand,
        Data = ByteString.CopyFrom(entry.Data.Span),
    };

    public async Task ReadSnapshotAsync(Func<Stream, Task> read, CancellationToken cancel)
    {
        Snapshots++;
        using SnapshotSource rows = TakeSnapshot();
        await using var stream = new SnapshotStream(rows);
        await read(stream);
    }

    public Task<CommandResult> ProposeAsync(Command command, TimeSpan timeout, CancellationToken cancel)
        => Task.FromResult(Rows.Execute(command));

    public Task<QueryResult> QueryAsync(Query query, TimeSpan timeout, CancellationToken cancel)
        => Task.FromResult(Rows.Ask(query));

    public void Dispose()
    {
        Rows.Dispose();
        Masters.Dispose();
    }

    private SnapshotSource TakeSnapshot() => new(Rows.Store.View(), static () => { }, static _ => { });

    private string? TryHash(MetadataCopy copy)
    {
        try
        {
            using RebuiltState? state = copy.Manifest is null ? null : Rebuild(copy, Masters);
            return state is null ? null : HashOf(state);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return null;
        }
    }
}
