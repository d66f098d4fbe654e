using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Rewind;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>
/// The expiry job on the real state machine, in simulated time. One modelled disk holds a shard of 1 MB of each object, and
/// garbage collection frees it late.
/// </summary>
internal sealed class LeaderBench : TimeProvider, ILeaderRows, IDisposable
{
    public const long Megabyte = 1_000_000, DiskBytes = 1000 * Megabyte;

    private readonly Queue<(long Second, ulong Index)> _uncollected = [];
    private Job _job = null!;
    private Evictor _evictor = null!;
    private long _second, _nextRound;

    public LeaderBench(uint keepSeconds = RewindSetting.DefaultSeconds, uint level = Feature.RewindByNeed)
    {
        Run(new() { RaiseLevel = new() { Level = 2 } });
        Run(new() { RaiseLevel = new() { Level = 3, Origin = 7 } });
        Run(new() { RaiseLevel = new() { Level = 4, RewindSeconds = keepSeconds } });
        Run(new() { RaiseLevel = new() { Level = level } });
        Run(new() { RecordClock = new() });
        Run(new() { CountShapes = new() { Limit = 1 } });
        Run(new() { CountUsage = new() { Limit = 1 } });
        Restart();
    }

    public event Action OutboxChanged
    {
        add { }
        remove { }
    }

    public Bench Bench { get; } = new();

    public long RefusedBytes { get; set; }

    /// <summary>The garbage row of an upload has no shard, but it takes time to tell.</summary>
    public bool HasUploads { get; set; }

    public long OtherFilesBytes { get; set; }

    public ReplicaReport Replica { get; } = new() { BytesTotal = DiskBytes, BytesFree = DiskBytes, FileSystem = "ssd" };

    public int GarbageLagSeconds { get; set; } = 3;

    /// <summary>How far the clocks of two other nodes are ahead of this one.</summary>
    public TimeSpan PeersAhead { get; set; }

    public int BucketPages { get; private set; }

    public List<ChangeRewind> Proposed { get; } = [];

    public long HistoryRows => Counters.Rewind?.Rows ?? 0;

    public Counters Counters => Bench.Ask(new Query { GetCluster = new() { UseOf = 1 } }).Counters;

    public long FreeBytes => DiskBytes - OtherFilesBytes - (Shards * Megabyte);

    public long RoomBytes => FreeBytes - (DiskBytes / 20);

    public override long TimestampFrequency => 1;

    private long Shards => (long)(Counters.DataRows + Counters.GarbageRows)
        - (HasUploads ? Bench.Garbage().Count(row => row.Data is null) : 0);

    public override long GetTimestamp() => _second;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(Bench.NowMs);

    public void Dispose() => Bench.Dispose();

    public void Restart()
    {
        var guard = new ClockGuard(
            this, _ => Task.FromResult(Enumerable.Repeat(GetUtcNow() + PeersAhead, 2)), NullLogger.Instance);
        var parts = new ExpiryParts(
            this, () => Bench.Store.News.RewindChanges, _ => Task.FromResult(Reports()), guard, this, () => { });
        _evictor = new Evictor(parts);
        _job = new ExpiryJob(parts, _evictor).Job;
    }

    /// <summary>Acts as an upload that the disk has refused. Returns false if it would get 507.</summary>
    public async Task<bool> WaitForRoomAsync(int megabytes)
    {
        for (long end = _second + 25; RoomBytes < megabytes * Megabyte && _second < end; await PassAsync(1))
        {
            RefusedBytes = megabytes * Megabyte;
            bool isComing = (await _evictor.RunAsync(new RoomRequest(), default)).IsRoomComing;
            RefusedBytes = 0;
            if (!isComing)
                break;
        }

        return RoomBytes >= megabytes * Megabyte;
    }

    public Task<EvictionResult> RefuseMetadataAsync() => _evictor.RunAsync(new RoomRequest { Metadata = true }, default);

    /// <summary>The history rows of a bucket that still have their data, oldest first.</summary>
    public List<PastRow> Kept(BucketRow bucket) => [.. Ask(new() { Rewind = new() { Log = new() { BucketId = bucket.Id } } })
        .Rewind.Log.Where(row => !row.Evicted).Reverse()];

    public QueryResult Ask(Query query)
    {
        BucketPages += query.Rewind?.Buckets is null ? 0 : 1;
        return Bench.Ask(query);
    }

    public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
    {
        if (Replica.Full && MetadataSpace.Grows(command))
            throw new StoreException(StoreFailure.Full, "full");
        Proposed.Add(command.ChangeRewind);
        command.FeatureLevel = CommandLevel.Of(command);
        return Task.FromResult(Bench.Execute(command));
    }

    public CommandResult Run(Command command) => Bench.Must(command);

    public void Set(BucketRow bucket, uint keep, bool locked = false) => Run(new()
    {
        ChangeRewind = new() { Set = new() { BucketId = bucket.Id, Setting = new() { KeepSeconds = keep, Locked = locked } } },
    });

    public BucketRow Fill(string name, int objects)
    {
        BucketRow bucket = Bench.Bucket(name);
        for (int key = 0; key < objects; key++)
            Put(bucket, key);
        return bucket;
    }

    public void Put(BucketRow bucket, int key)
    {
        Assert.True(RoomBytes >= 0, $"507 after {_second} s");
        Run(Bench.PutCommand(bucket, $"{key}", size: 2 * Megabyte));
    }

    public void Delete(BucketRow bucket, int objects)
    {
        for (int key = 0; key < objects; key++)
            Bench.Delete(bucket.Name, $"{key}");
    }

    public RewindRow RowOf(BucketRow bucket)
        => Bench.Ask(new Query { Rewind = new() { Buckets = new() { BucketId = bucket.Id } } }).Rewind.Buckets[0].Row;

    public RewindTotals Totals()
    {
        var totals = new RewindTotals(Bench.NowMs);
        while (totals.Next is { } query)
            totals.Add(Bench.Ask(query).Rewind);
        return totals;
    }

    public async Task PassAsync(int seconds)
    {
        for (long end = _second + seconds; _second < end;)
        {
            (_second, Bench.NowMs) = (_second + 1, Bench.NowMs + 1000);
            if (_second >= _nextRound)
            {
                var round = new JobRound(default);
                await _job.Round(round);
                _nextRound = _second + (long)(round.Pause ?? _job.Pause).TotalSeconds;
            }

            CollectGarbage();
        }
    }

    private void CollectGarbage()
    {
        if (_second % 3 != 1)
            return;
        _uncollected.Enqueue((_second, Bench.Index));
        ulong index = 0;
        while (_second - _uncollected.Peek().Second >= GarbageLagSeconds)
            index = _uncollected.Dequeue().Index;
        if (index == 0 || Counters.GarbageRows == 0)
            return;
        List<GarbageRow> due = Bench.Garbage().FindAll(row => row.Index <= index);
        IEnumerable<GarbageKey> rows = due.Select(row => new GarbageKey { Index = row.Index, Id = row.Id });
        foreach (GarbageRow upload in due.Where(row => row.Data is null))
            Run(new() { ExpandGarbage = new() { Row = new() { Index = upload.Index, Id = upload.Id } } });
        Run(new() { CollectGarbage = new() { Rows = { rows } } });
    }

    private IReadOnlyDictionary<uint, NodeReport> Reports()
    {
        var disk = new StorageReport
        {
            Id = 2,
            BytesTotal = DiskBytes,
            BytesFree = FreeBytes,
            BytesReserved = DiskBytes / 20,
            SmallestRefused = RefusedBytes,
            LargestRefused = RefusedBytes,
            BytesLive = Shards * Megabyte,
            Shards = Shards,
            FileSystem = "hdd",
        };
        if (Replica.FileSystem == disk.FileSystem)
            Replica.BytesFree = disk.BytesFree;
        (Replica.BytesReserved, Replica.MetadataFloor) = (Replica.BytesTotal / 20, Replica.BytesTotal / 40);
        var report = new NodeReport { Node = 2, LevelMax = FeatureLevels.Max, Replica = Replica, Storages = { disk } };
        return new Dictionary<uint, NodeReport> { [2] = report };
    }
}
