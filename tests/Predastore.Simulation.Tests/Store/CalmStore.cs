using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Store.Recovery;
using Predastore.Simulation.Tests.Store.Slowness;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Store;

/// <summary>A cluster at the highest feature level, with one bucket and only the faults that its subclass causes.</summary>
internal abstract class CalmStore(ClusterSettings settings) : SimWorld(settings)
{
    protected const string Bucket = "bucket";

    private const int RequestMsMax = 20_000;

    protected IEnumerable<SimProcess> Processes => Hosts.Select(host => host.Process).OfType<SimProcess>();

    /// <summary>The leader as the replica with the highest term knows it.</summary>
    protected uint? Leader
        => Processes.Select(process => process.Replica).MaxBy(replica => replica?.Node.Term)!.Door.Status.Leader;

    public static ClusterSettings Layout(ulong seed, int nodes, int disks, int parity) => RecoveryPlan.Draw(seed).Store with
    {
        Nodes = nodes,
        Replicas = Math.Min(nodes, 3),
        DisksPerNode = disks,
        DataShards = 2,
        ParityShards = parity,
        DelayMs = 1,
        DiskMs = 2,
        SegmentBytes = 1 << 20,
        CompactEntries = 100_000,
        Troubles = [],
    };

    public override void ObserveApply(SimReplica replica, CommittedEntry entry, ReadOnlySpan<byte> result) => Digest.Add(result);

    public override void CheckKept(uint storageId, SegmentStore store)
    {
    }

    public override void Keep(uint storageId, SegmentStore store, ShardKey shard, Guid attempt, UInt128 digest)
    {
    }

    public override IReadOnlyList<DeleteOutcome> Delete(uint storageId, SegmentStore store, IReadOnlyList<ShardToDelete> shards)
        => store.Delete(shards);

    protected override void ObserveStart(SimProcess process)
        => new SimLatencyProbes(this, process).Start(SimLatencyProbes.Settings);

    public static async Task<IStagedObject> PutAsync(SimProcess gateway, string key, byte[] body)
    {
        ObjectStore store = gateway.Store;
        BucketRow bucket = (await store.QueryAsync(new() { GetBucket = new() { Name = Bucket } }, default)).Bucket;
        using MemoryStream content = new(body);
        await using IStagedObject staged = await store.StageAsync(bucket, content, body.Length, default);
        var version = new VersionRow { Key = key, Etag = "e", Owner = "o", Attributes = new Attributes() };
        await store.PutAsync(staged, new PutVersion { Bucket = Bucket, BucketId = bucket.Id, Version = version }, default);
        return staged;
    }

    protected void CreateCluster()
    {
        Hosts.ForEach(Start);
        RunUntil(RequestMsMax, () => Processes.All(
            process => process.Replica is null or { Door.Status.Readable: true, Applied: > 0 }));
        SimProcess leader = Processes.Single(process => process.Node == Leader);
        Propose(InitCommand());
        for (uint level = 2; level <= FeatureLevels.Max; level++)
            Propose(new() { RaiseLevel = new() { Level = level, Origin = StampClock.NewOrigin() } });
        foreach (SimHost host in Hosts)
        {
            foreach ((uint id, Guid uuid) in host.Uuids)
            {
                var disk = new RegisterStorage { Id = id, Node = host.Node, DiskUuid = ByteString.CopyFrom(uuid.ToByteArray()) };
                (disk.Empty, disk.LevelMin, disk.LevelMax) = (true, FeatureLevels.Min, FeatureLevels.Max);
                Propose(new() { RegisterStorage = disk });
            }
        }

        RunUntil(Clock.Now + 5_000);
        Complete(leader.Store.ExecuteAsync(new() { CreateBucket = new() { Name = Bucket, Owner = "o" } }, default));

        void Propose(Command command) => Complete(leader.Maintenance.ProposeAsync(command, default));
    }

    protected void Complete(Task request)
    {
        RunUntil(Clock.Now + RequestMsMax, () => request.IsCompleted);
        Check(request.IsCompletedSuccessfully, $"a request failed or hangs: {request.Exception}");
    }
}
