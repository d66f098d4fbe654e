using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Streams;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Topology;
using Predastore.Shards.Compression;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Testing;
using RingMember = Predastore.Actors.Metadata.RingMember;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>
/// A whole object store with its maintenance: the real state machine, segment stores over memory disks, the real upload and read
/// paths, a gate's session and a maintenance session. Rounds run when a test says so.
/// </summary>
internal sealed partial class MaintenanceFixture : IAsyncDisposable
{
    public static readonly Guid ClusterId = Guid.Parse("00112233-4455-6677-8899-aabbccddeeff");

    private static readonly TimeSpan Patience = WaitLimit.Seconds(30);

    private readonly ActorSystem _system = ActorSystem.Create("maintenance", "akka { loglevel = ERROR, stdout-loglevel = ERROR }");
    private readonly ClusterViewHolder _view = new();
    private readonly SessionHolder _gate = new();
    private readonly SessionHolder _worker = new();
    private readonly Proposer _gateProposer;
    private readonly Proposer _workerProposer;
    private readonly ConcurrentDictionary<uint, long> _refused = [];
    private PartitionWork _work;

    private readonly int _places;

    /// <param name="places">Large pieces that downloads may hold: without any, they read small ones.</param>
    public MaintenanceFixture(
        int k, int m, int storages, int inRing = 0, string? folder = null, MaintenanceSettings? settings = null,
        int places = 64, int inlineBytesMax = InlineSealer.BodyBytesMax)
    {
        _places = places;
        Stores = new MemoryStores(folder) { Refused = id => _refused[id] = Time.GetTimestamp() };
        var ring = new RingRow { DataShards = (uint)k, ParityShards = (uint)m };
        for (uint id = 1; id <= (inRing == 0 ? storages : inRing); id++)
            ring.Members.Add(Member(id));
        Metadata.Apply(new Command
        {
            InitCluster = new InitCluster { ClusterId = ByteString.CopyFrom(ClusterId.ToByteArray(bigEndian: true)), Ring = ring },
        });
        for (uint id = 1; id <= storages; id++)
            Insert(id);
        Keys = new KeyCache(new MasterKeys(new MasterKey(Enumerable.Range(0, 32).Select(i => (byte)i).ToArray())));
        _gateProposer = new Proposer(Metadata, _gate, Time);
        _workerProposer = new Proposer(Metadata, _worker, Time);
        OpenSessions();
        Refresh();
        settings ??= new MaintenanceSettings { RelocateAfter = TimeSpan.FromMinutes(15), PageRows = 3, OrphanInterval = TimeSpan.FromMinutes(4) };
        Parts = new MaintenanceParts(Metadata, _workerProposer, Stores, _view, Keys, IsUsable, Time)
        {
            Settings = settings,
            Pace = new MaintenancePace(settings, () => Busy, Time) { Cluster = () => _view.Current },
            Progress = new MaintenanceProgress(Time),
            Away = new AwayClock(IsUsable, Time),
        };
        Store = new ObjectStore(new ObjectStoreParts(
            Metadata, _gateProposer, _gate, _view, Keys, Uploader(_gate), Reads())
        {
            InlineBytesMax = inlineBytesMax,
        });
        _work = NewWork();
        Bucket = NewBucket("bucket");
    }

    public FakeTimeProvider Time { get; } = new();

    public DirectMetadata Metadata { get; } = new();

    public MemoryStores Stores { get; }

    public KeyCache Keys { get; }

    public MaintenanceParts Parts { get; }

    public IObjectStore Store { get; }

    public BucketRow Bucket { get; }

    public WriteSession GateSession => _gate.Require();

    /// <summary>True while a gate serves requests, as background work sees it.</summary>
    public bool Busy { get; set; }

    /// <summary>True if the rows come from a backup.</summary>
    public bool Restored { get; set; }

    /// <summary>The log index that the metadata copies have, as the sessions report it.</summary>
    public ulong? Copied { get; set; }

    public FrameCompressor Compressor { get; set; } = Zstd.Compress;

    public FakeLogger RewriteLog { get; } = new();

    public List<ShardFault> Faults { get; } = [];

    public RowKeeper Keeper => new(Parts, NullLogger.Instance);

    public static byte[] Bytes(int count, int seed) => Noise.Bytes(count, seed);

    public static RingMember Member(uint id) => new() { StorageId = id, Node = id, Host = "h" + id, Weight = 1 };

    public BucketRow NewBucket(string name)
    {
        Metadata.Apply(new Command { CreateBucket = new CreateBucket { Name = name, Owner = "me", Key = Keys.NewBucketKey(1) } });
        return Metadata.Ask(new Query { GetBucket = new GetBucket { Name = name } }).Bucket;
    }

    /// <summary>A new, empty disk under a storage id, registered as a node registers it.</summary>
    public void Insert(uint id)
    {
        Stores.Insert(id);
        CommandResult result = Metadata.Apply(new Command
        {
            RegisterStorage = new RegisterStorage { Id = id, Node = id, DiskUuid = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()), Empty = true, LevelMin = 1, LevelMax = FeatureLevels.Max },
        });
        Assert.Equal(ResultCode.ResultOk, result.Code);
    }

    /// <summary>A process that starts anew: new sessions, and nothing remembered.</summary>
    public void Restart()
    {
        OpenSessions();
        _work = NewWork();
        _searches.Clear();
    }

    /// <summary>Reads the cluster's rows, as every node does every few seconds.</summary>
    public ClusterView Refresh() =>
        _view.Current = ClusterView.From(Metadata.Ask(new Query { GetCluster = new GetCluster() }))! with { RestoredMs = Restored ? 1 : 0 };

    public async Task<DataRow> PutAsync(string key, int size, int seed = 1, BucketRow? bucket = null)
    {
        bucket ??= Bucket;
        await using IStagedObject staged = await Store.StageAsync(bucket, new MemoryStream(Bytes(size, seed)), size, CancellationToken.None);
        CommandResult result = await Store.PutAsync(
            staged,
            new PutVersion { Bucket = bucket.Name, BucketId = bucket.Id, Version = new VersionRow { Key = key, Etag = "e", Owner = "me" } },
            CancellationToken.None);
        Assert.Equal(ResultCode.ResultOk, result.Code);
        return Row(key, bucket);
    }

    public async Task<byte[]> ReadAsync(string key, BucketRow? bucket = null)
    {
        await using IObjectReader reader = await Store.OpenAsync(
            new GetVersion { Bucket = (bucket ?? Bucket).Name, Key = key }, CancellationToken.None);
        Assert.Equal(ResultCode.ResultOk, reader.Version.Code);
        return await reader.BytesAsync(0, (long)reader.Version.Version.Size);
    }

    public DataRow Row(string key, BucketRow? bucket = null) => Metadata.Ask(
        new Query { GetVersion = new GetVersion { Bucket = (bucket ?? Bucket).Name, Key = key, WithData = true } }).Data;

    public void Delete(string key)
    {
        var delete = new DeleteVersions { Bucket = Bucket.Name, Owner = "me" };
        delete.Items.Add(new DeleteItem { Key = key });
        Assert.Equal(ResultCode.ResultOk, Metadata.Apply(new Command { DeleteVersions = delete }).Deletes[0].Code);
    }

    public static ShardKey KeyOf(DataRow row, uint shard) => new(new ObjectHash(row.ObjectHash.Span), shard);

    /// <summary>Queues a heal, as a read that met a bad shard does.</summary>
    public CommandResult Queue(DataRow row, params uint[] shards)
    {
        var queue = new QueueHeal { DataId = row.DataId, Reason = "test" };
        queue.Places.AddRange(shards.Select(shard => new ShardPlace { Shard = shard, StorageId = row.Placement[(int)shard] }));
        return Metadata.Apply(new Command { QueueHeal = queue });
    }

    /// <summary>Deletes a shard behind the store's back, as a disk that lost it.</summary>
    public void Lose(DataRow row, uint shard)
        => Stores[row.Placement[(int)shard]].Delete([new ShardToDelete(KeyOf(row, shard), null)]);

    /// <summary>Both sessions report: nothing is undecided, and no read stands below what is applied.</summary>
    public void Report()
    {
        // Twice, so that the first report itself is an entry that the second one stands above.
        foreach (SessionHolder holder in new[] { _gate, _worker, _gate, _worker })
        {
            holder.Require().Advance(Metadata.Index);
            var settings = new SessionSettings(1, SessionKind.SessionGate, Metadata, holder, () => _view.Require().Epoch)
            {
                FeatureLevel = () => _view.Require().FeatureLevel,
                Copied = () => Copied,
            };
            Metadata.Apply(new SessionReports(settings).Next().Command);
        }
    }

    /// <summary>One round over all partitions.</summary>
    public async Task RoundAsync()
    {
        Refresh();
        for (int partition = 0; partition < 64; partition++)
            await _work.RunAsync(partition, CancellationToken.None);
        await SearchAsync();
        Refresh();
    }

    /// <summary>Raises the feature level to the highest, and counts the shapes.</summary>
    public void RaiseLevel()
    {
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Metadata.Apply(new Command { FeatureLevel = level, RaiseLevel = new RaiseLevel { Level = level } });
        CountShapes();
    }

    /// <summary>Counts the shapes, if a change of the level or of the hosts requires it.</summary>
    public void CountShapes()
    {
        while (Refresh().Shapes is null)
            Assert.Equal(ResultCode.ResultOk, Metadata.Apply(new Command { FeatureLevel = 3, CountShapes = new() { Limit = 2 } }).Code);
    }

    /// <summary>One round over one partition.</summary>
    public async Task RoundAsync(int partition)
    {
        Refresh();
        await _work.RunAsync(partition, CancellationToken.None);
    }

    public bool IsSettled(int partition) => _work.IsSettled(partition);

    public void HandOver(int partition) => _work.HandOver(partition);

    /// <summary>Another node keeps all partitions for one round, and hands them back.</summary>
    public async Task RoundElsewhereAsync()
    {
        PartitionWork own = _work;
        for (int partition = 0; partition < 64; partition++)
            own.HandOver(partition);
        _work = NewWork();
        await RoundAsync();
        _work = own;
    }

    /// <summary>The partition with the most data rows.</summary>
    public int FullestPartition(out int rows)
    {
        int[] counts = [.. Enumerable.Range(0, 64).Select(
            partition => Metadata.Ask(new Query { WalkData = new WalkData { Partition = (uint)partition } }).DataRows.Count)];
        rows = counts.Max();
        return Array.IndexOf(counts, rows);
    }

    /// <summary>One step of a scrub, whose rate is bounded by a clock that stands still unless it is moved on.</summary>
    public Task StepAsync(Predastore.Actors.Maintenance.Scrub.ScrubWork scrub)
        => FinishAsync(scrub.StepAsync(CancellationToken.None));

    public async Task FinishAsync(Task<bool> step)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (!step.IsCompleted)
        {
            Assert.False(limit.IsCancellationRequested, $"a step of a scrub did not end in {Patience}");
            Time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        Assert.True(await step);
    }

    public ulong HealBacklog() => Metadata.Ask(new Query { GetCluster = new GetCluster() }).HealBacklog;

    public ulong GarbageBacklog() => Metadata.Ask(new Query { GetCluster = new GetCluster() }).GarbageBacklog;

    public StorageRow Storage(uint id) => Refresh().Storages[id];

    public CommandResult SetRing(params uint[] members)
    {
        ClusterView now = Refresh();
        var ring = new RingRow { DataShards = (uint)now.Geometry.K, ParityShards = (uint)now.Geometry.M };
        ring.Members.AddRange(members.Select(Member));
        CommandResult result = Metadata.Apply(new Command { SetRing = new SetRing { ExpectedEpoch = now.Epoch, Ring = ring } });
        Refresh();
        return result;
    }

    public CommandResult Remove(uint id)
    {
        CommandResult result = Metadata.Apply(new Command
        {
            RemoveStorage = new RemoveStorage { Id = id, DiskUuid = Storage(id).DiskUuid },
        });
        Refresh();
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        _gateProposer.Dispose();
        _workerProposer.Dispose();
        Stores.Dispose();
        Metadata.Dispose();
        Keys.Dispose();
        await _system.Terminate();
    }

    // As the topology has it: what refused is avoided for a while, and only for that.
    private bool IsUsable(uint id) => !Stores.Down.ContainsKey(id)
        && (!_refused.TryGetValue(id, out long since) || Time.GetElapsedTime(since) >= NodeTopology.SuspectFor);

    private IMaterializer Materializer() => _system.Materializer();

    private void OpenSessions()
    {
        _gate.Current = Open(SessionKind.SessionGate);
        _worker.Current = Open(SessionKind.SessionMaintenance);
    }

    private WriteSession Open(SessionKind kind)
    {
        CommandResult result = Metadata.Apply(new Command
        {
            OpenSession = new OpenSession { Node = 1, Kind = kind, Nonce = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()), Epoch = 1, LevelMin = 1, LevelMax = FeatureLevels.Max },
        });
        return new WriteSession(result.Session, result.Index);
    }

    private PartitionWork NewWork() => new(
        Parts, new RewriteWork(Parts, Uploader(_worker), Reads(), RewriteLog), NullLogger.Instance);

    private ObjectUploader Uploader(SessionHolder sessions)
        => new(Stores, sessions, _view, Keys, IsUsable, Materializer,
            new UploadLimits { Compressor = (logical, frame) => Compressor(logical, frame) });

    private ReadContext Reads() => new(Stores, Metadata, Keys, new HedgeDelay(), () => ClusterId, fault =>
    {
        lock (Faults)
            Faults.Add(fault);
    })
    {
        Pieces = new Permits(_places),
        Beginnings = new Permits(_places),
    };
}
