using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Replication;
using Predastore.Simulation.Tests.Store;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// Clients, an administrator and the leader take random turns at one state machine, and every command is checked. Then the window
/// passes, and no history may be left.
/// </summary>
internal sealed class RewindSimulation
{
    private const int Turns = 400, KeepSecondsMax = 300;

    private readonly RewindWorld _world;
    private readonly SimRandom _random;
    private readonly ObjectClient _client;
    private readonly PointChecker _points;
    private readonly ReadChecker _reads;
    private readonly RestoreClient _restores;
    private readonly DelayedClient _delayed;
    private readonly LeaderJobs _leader;

    private RewindSimulation(RewindWorld world)
    {
        (_world, _random, _client, _leader) = (world, world.Random, new ObjectClient(world), new LeaderJobs(world));
        (_points, _reads) = (new PointChecker(world), new ReadChecker(world));
        _restores = new RestoreClient(world, _points);
        _delayed = new DelayedClient(world, _client, _points, _restores);
        world.Observe += _points.Observe;
        world.Observe += new WindowChecker(world).Observe;
        world.Observe += _restores.Observe;
    }

    /// <summary>Also a deleted one.</summary>
    private BucketRow AnyBucket => _world.Rows.StoredBuckets().ToList() is { Count: > 0 } all ? _random.Pick(all) : LiveBucket;

    private BucketRow LiveBucket
        => _random.Chance(300) && _world.Rows.NamedBuckets().ToList() is { Count: > 0 } all
            ? _random.Pick(all)
            : Open($"bucket{_random.Next(2)}");

    /// <summary>Runs a seed to its end, and returns its digest and the kinds of events that it has reached.</summary>
    public static (ulong Digest, HashSet<string> Reached) Run(ulong seed, PlantedBug bug = PlantedBug.None)
    {
        using var world = new RewindWorld(seed);
        Planted.Set(bug);
        try
        {
            new RewindSimulation(world).Play(seed);
            return (world.Digest.Value, world.Reached);
        }
        catch (Exception error)
        {
            throw new InvariantException($"At #{world.Index}: {(error is InvariantException ? error.Message : error)}");
        }
        finally
        {
            Planted.Set(PlantedBug.None);
        }
    }

    private void Play(ulong seed)
    {
        (int Weight, Action Run)[] actions =
        [
            (100, () => _client.Change(LiveBucket, _client.AnyKey)), (30, () => Read(AnyBucket)), (4, CopyLive),
            (16, () => _restores.Restore(AnyBucket)), (10, _leader.AdvanceRestores), (1, _restores.Continue),
            (4, () => ChangeBucket(LiveBucket)), (3, () => DeleteBucket(LiveBucket)), (4, ChangeSetting), (2, Purge),
            (14, _leader.Expire), (5, () => _leader.Evict(AnyBucket)), (1, _leader.CollectGarbage), (2, _leader.RepeatOldCommand),
            (2, Kill), (_world.HasClockJumps ? 4 : 0, ChangeClocks), (4, _leader.Convert),
            (4, () => new IncidentClient(_world, _client, _restores).Run(LiveBucket)),
            (4, () => _delayed.Restore(LiveBucket)), (1, () => _delayed.Purge(LiveBucket, AnyPurge())),
            (6, new LossClient(_world).Run),
        ];
        Action[] choices = [.. actions.SelectMany(action => Enumerable.Repeat(action.Run, action.Weight))];
        int pauseMs = _random.Pick([200, 1_000, 3_000]);
        Start();
        for (int turn = 0; turn < Turns; turn++)
        {
            _world.NowMs += _random.Next(pauseMs);
            _random.Pick(choices)();
            if (turn == Turns * 3 / 4 && seed % 10 < 2)
                ExceedOneStep(LiveBucket, hasManyKeys: seed % 10 == 0, choices);
        }

        Finish();
    }

    // An upgraded store has versions from before timestamps and rewind.
    private void Start()
    {
        ByteString id = ByteString.CopyFrom(new byte[16]);
        var ring =
            new RingRow { DataShards = 1, Members = { new RingMember { StorageId = 1, Node = 1, Host = "h", Weight = 1 } } };
        _world.Apply(new Command { InitCluster = new() { ClusterId = id, Region = "r", Ring = ring, KeyFingerprint = id } });
        bool isUpgraded = _random.Chance(300);
        for (uint level = 2; level <= FeatureLevels.Max; level++)
        {
            uint seconds = level == Feature.Rewind && !isUpgraded ? Window() : 0;
            _world.Apply(new Command { RaiseLevel = new RaiseLevel { Level = level, Origin = 1, RewindSeconds = seconds } });
            _world.Apply(new Command { CountUsage = new CountUsage() });
            for (int writes = isUpgraded ? 10 : 0; writes > 0; writes--)
                _client.Change(LiveBucket, _client.AnyKey);
        }

        if (isUpgraded)
            _world.Apply(new ChangeRewind { Set = new SetRewind { Setting = new RewindSetting { KeepSeconds = Window() } } });
    }

    // More keys, or more history rows of one key, than one command of a restore, an expiry or a purge handles.
    private void ExceedOneStep(BucketRow bucket, bool hasManyKeys, Action[] choices)
    {
        string hotKey = _client.AnyKey;
        _world.Apply(new ChangeRewind { Set = new() { BucketId = bucket.Id, Setting = new() { KeepSeconds = KeepSecondsMax } } });
        for (int i = 0; i < (hasManyKeys ? 420 : 1_300); i++)
        {
            string key = hasManyKeys ? $"{"ab"[i % 2]}/0/{i}" : hotKey;
            if (hasManyKeys || _world.Model.Key(bucket.Id, key).Live.Length < 6)
                _client.Put(bucket, key);
            if (!hasManyKeys || i % 4 == 0)
                _client.Change(bucket, key);
        }

        if (_random.Chance(500))
            DeleteBucket(bucket);
        for (int round = 0; round < 12 && _world.Rows.Bucket(bucket.Id) is { } now; round++)
        {
            _restores.Restore(now);
            _client.Change(_random.Chance(500) ? bucket : LiveBucket, _client.AnyKey);
            _random.Pick(choices)();
            _leader.AdvanceRestores();
        }
    }

    private uint Window() => _random.Pick<uint>([20, 60, KeepSecondsMax]);

    private BucketRow Open(string name)
    {
        if (_world.Rows.Bucket(name) is { } existing)
            return existing;
        var key = new WrappedKey { KeyVersion = 1, Blob = _world.Bytes.Key };
        var create = new CreateBucket { Name = name, Owner = SimClient.Owner, ObjectLock = _random.Chance(150), Key = key };
        _world.Apply(new Command { CreateBucket = create });
        if (_random.Chance(400))
            _world.Apply(new Command { UpdateBucket = new UpdateBucket { Name = name, Versioning = Versioning.Enabled } });
        return _world.Rows.Bucket(name)!;
    }

    private void ChangeBucket(BucketRow bucket)
    {
        var update = new UpdateBucket { Name = bucket.Name, Quota = new Quota() };
        if (_random.Chance(150))
            update.Quota.Bytes = _world.Rows.BucketUsage(bucket.Id).Used.Bytes + 100;
        else if (bucket.Versioning != Versioning.Off || _random.Chance(400))
            update.Versioning = _random.Pick([Versioning.Enabled, Versioning.Suspended]);
        _world.Apply(new Command { UpdateBucket = update });
    }

    private void DeleteBucket(BucketRow bucket)
    {
        _client.DeleteAll(bucket);
        if (_random.Chance(700))
            _world.Apply(new Command { DeleteBucket = new DeleteBucket { Name = bucket.Name } });
    }

    private void Read(BucketRow bucket)
    {
        if (_points.Pick(bucket) is not { } at)
            return;
        _reads.List(at);
        QueryResult[] found = [.. ObjectClient.Keys.Select(key => _reads.Read(at, key))];
        if (_random.Chance(500))
            _client.Copy(_random.Pick(found), LiveBucket);
    }

    private void CopyLive()
    {
        var read = new GetVersion { Bucket = LiveBucket.Name, Key = _client.AnyKey, WithData = true };
        _client.Copy(_world.Answer(new Query { GetVersion = read }), LiveBucket);
    }

    private void ChangeSetting()
    {
        var set = new SetRewind { BucketId = _random.Chance(300) ? 0 : AnyBucket.Id, OverrideLock = _random.Chance(100) };
        if (_random.Chance(850))
            set.Setting = _random.Chance(120) ? new() : new() { KeepSeconds = Window(), Locked = _random.Chance(400) };
        _world.Apply(new ChangeRewind { Set = set });
    }

    private PurgeRewind AnyPurge() => _random.Pick<PurgeRewind>(
        [new(), new() { Key = _client.AnyKey }, new() { Prefix = _random.Pick(ObjectClient.Prefixes) }]);

    private void Purge()
    {
        PurgeRewind purge = AnyPurge();
        purge.BucketId = AnyBucket.Id;
        while (_world.Apply(new ChangeRewind { Purge = purge }).Rewind?.Next is { IsEmpty: false } next)
            purge.After = next;
    }

    private void Kill()
    {
        new ReferenceChecker(_world.Rows).Run();
        _world.Replica.CatchUpAndCrash(_world.Rows.View);
        _world.NowMs += _random.Next(15_000);
        _leader.Restart();
    }

    private void ChangeClocks()
    {
        _world.CorrectClocks();
        if (_random.Chance(200))
            _world.Apply(new Command { RecordClock = new RecordClock() });
        long jumpMs = _random.Pick([-1, 0, 0, 1, 1]) * _random.Pick([60_000, 3_600_000, 365 * ReplicationWorld.DayMs]);
        Array.Fill(_world.OffsetsMs, jumpMs, 0, _random.Pick([1, _world.OffsetsMs.Length]));
    }

    private void Finish()
    {
        _world.CorrectClocks();
        _world.Rows.Restores().ForEach(job => _restores.Finish(job));
        ReadEveryChange();
        Kill();
        PassWindow();
        Check(_world.Rows.Counters().Rewind.Rows == 0, "History is left after the window");
        Check(!_world.Rows.StoredBuckets().Any(bucket => bucket.Dropped), "A deleted bucket is left after the window");

        // A pending setting that has turned rewind off has made one more mark.
        PassWindow();
        Check(_world.Rows.TimeMarkFrom(0) is null, "A time mark is left after the window");
        foreach (RewindRow state in new ReferenceChecker(_world.Rows).All(KeySchema.RewindTable, RewindRow.Parser))
            Check(state.Pending is null && _world.Rows.Bucket(state.BucketId) is not null, $"{state} is left after the window");
        _leader.CollectGarbage();
        Kill();
    }

    private void ReadEveryChange()
    {
        foreach (BucketRow bucket in _world.Rows.StoredBuckets())
        {
            foreach (string key in ObjectClient.Keys)
            {
                foreach (ulong change in _world.Model.Key(bucket.Id, key).Changes.TakeLast(50))
                {
                    if (_points.Resolve(bucket, new RewindPoint { BucketId = bucket.Id, BeforeChange = change }) is { } at)
                        _reads.Read(at, key);
                }
            }
        }
    }

    // What a clock has dated in the future expires by its age alone, which takes longer.
    private void PassWindow()
    {
        const long WindowMs = KeepSecondsMax * 1000;
        long waitMs = _world.HasClockJumps ? 2 * (WindowMs + RewindCounters.TickMsMax) : WindowMs + _world.SkewMs + 1_000;
        for (int round = 0; round < 5; round++)
        {
            _world.NowMs += waitMs / 5;
            _leader.Expire();
        }
    }
}
