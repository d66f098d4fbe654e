using System.IO.Pipelines;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Raft;
using Predastore.Actors.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Simulation.Tests.Store.Recovery;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Store.Slowness;

/// <summary>What is slow in a run.</summary>
public enum SlowPart
{
    Follower,
    Leader,
    Disk,
    Everything,
}

/// <summary>
/// One client writes and reads while a node or disk is slow for a while. Only that part may be marked, and only once. The client
/// must hardly notice it, and its objects must get their full width afterwards. If everything is slow, nothing may be marked.
/// </summary>
internal sealed class SlownessSimulation(ClusterSettings settings, SlowPart part) : SimWorld(settings)
{
    private const string Bucket = "bucket";
    private const int DetectionMsMax = 20_000, PhaseMs = 20_000, StallMs = 400, RunMs = 100;

    private readonly byte[] _body = new byte[2 * ClusterSettings.CopiesBytesMax];
    private SlowSet _expected = SlowSet.Empty;
    private SimProcess _gateway = null!;
    private int _puts;

    private IEnumerable<SimProcess> Processes => Hosts.Select(host => host.Process!);

    private uint? Leader => _gateway.Replica!.Door.Status.Leader;

    private int Marking => Processes.Count(process => !process.Topology.Slow.IsEmpty);

    private ulong HealBacklog => Newest()!.Machine.Peek(new Query { GetCluster = new GetCluster() }).HealBacklog;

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

    protected override void Play()
    {
        CreateCluster();
        long healthyMs = WorkFor(PhaseMs, marking: 0);
        SlowDown();
        if (part == SlowPart.Everything)
        {
            WorkFor(3 * PhaseMs, marking: 0);
            return;
        }

        WorkUntil("the detection", DetectionMsMax, () => Marking == Hosts.Count);
        WorkUntil("the leadership transfer", PhaseMs, () => Leader is { } leader && !_expected.Nodes.Contains(leader));
        long slowMs = WorkFor(PhaseMs, marking: Hosts.Count);
        Check(slowMs <= 2 * healthyMs, $"the p90 rose from {healthyMs} to {slowMs} ms");
        ulong backlog = HealBacklog;
        HealAll();
        Check(HealBacklog == backlog, "objects were re-encoded onto the slow disk");

        _healed = true;
        Hosts.ForEach(host => host.ExtraDiskMs.Clear());
        WorkUntil("the recovery", 2 * PhaseMs, () => Marking == 0);
        HealAll();
        Check(HealBacklog == 0, "objects were not re-encoded after the recovery");
    }

    private void CreateCluster()
    {
        Hosts.ForEach(Start);
        _gateway = Hosts[0].Process!;
        RunUntil(PhaseMs, () => _gateway.Replica!.Applied > 0);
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
        _gateway = Processes.FirstOrDefault(process => process.Node != Leader) ?? _gateway;
        Complete(_gateway.Store.ExecuteAsync(new() { CreateBucket = new() { Name = Bucket, Owner = "o" } }, default));

        void Propose(Command command) => Complete(_gateway.Maintenance.ProposeAsync(command, default));
    }

    private void SlowDown()
    {
        if (part == SlowPart.Everything)
        {
            Hosts.ForEach(host => host.DiskMs = 60);
            Hosts.ForEach(from => Hosts.ForEach(to => Network.Clog(from.Node, to.Node, 40 + _troubleRandom.Next(80))));
        }
        else if (part == SlowPart.Disk)
        {
            SimHost host = _troubleRandom.Pick(Hosts);
            _expected = new([], [_troubleRandom.Pick(host.StorageIds)]);
            host.ExtraDiskMs[_expected.Disks[0]] = 100 + _troubleRandom.Next(StallMs);
        }
        else
        {
            SimProcess slow = Processes.Last(one => one != _gateway && (one.Node == Leader) == (part == SlowPart.Leader));
            _expected = new([slow.Node], []);
            slow.Host.StallsBriefly = true;
            Stall(slow);
        }
    }

    private void Stall(SimProcess process)
    {
        if (_healed)
            return;
        process.Freeze();
        Clock.After(StallMs, process.Thaw);
        Clock.After(StallMs + RunMs, () => Stall(process));
    }

    // Returns the p90 of the client's turns.
    private long WorkFor(int durationMs, int marking)
    {
        List<long> latencies = [];
        for (long end = Clock.Now + durationMs; Clock.Now < end; latencies.Add(Turn()))
            Check(Marking == marking, $"{Marking} nodes mark something as slow instead of {marking}");
        return latencies.Order().ElementAt(latencies.Count * 9 / 10);
    }

    private void WorkUntil(string what, int limitMs, Func<bool> condition)
    {
        for (long end = Clock.Now + limitMs; !condition(); Turn())
            Check(Clock.Now < end, $"{what} takes too long");
    }

    private long Turn()
    {
        RunUntil(Clock.Now + _workRandom.Next(1000));
        long started = Clock.Now;
        Complete(WriteAndReadAsync());
        foreach (SimProcess process in Processes)
        {
            SlowSet slow = process.Topology.Slow;
            Check(slow.Nodes.All(_expected.Nodes.Contains), $"node {process.Node} marks a healthy node");
            Check(slow.Disks.All(_expected.Disks.Contains), $"node {process.Node} marks a healthy disk");
            Check(Hosts.SelectMany(host => host.StorageIds).All(process.Maintenance.Usable), "a slow disk counts as offline");
        }

        return Clock.Now - started;
    }

    private async Task WriteAndReadAsync()
    {
        ObjectStore store = _gateway.Store;
        BucketRow bucket = (await store.QueryAsync(new() { GetBucket = new() { Name = Bucket } }, default)).Bucket;
        using MemoryStream content = new(_body), read = new();
        await using IStagedObject staged = await store.StageAsync(bucket, content, _body.Length, default);
        DataRow row = ((StagedShards)staged).Row;
        Check(row.ParityShards == Settings.ParityShards && row.Missing.Count == 0, "an upload lacks parity");
        var version = new VersionRow { Key = $"k{_puts++}", Etag = "e", Owner = "o", Attributes = new Attributes() };
        await store.PutAsync(staged, new PutVersion { Bucket = Bucket, BucketId = bucket.Id, Version = version }, default);

        string key = $"k{_workRandom.Next(_puts)}";
        await using IObjectReader reader = await store.OpenAsync(new GetVersion { Bucket = Bucket, Key = key }, default);
        PipeWriter writer = PipeWriter.Create(read);
        await reader.StartAsync(0, _body.Length, default);
        await reader.CopyToAsync(writer, default);
        await writer.CompleteAsync();
        Check(_body.AsSpan().SequenceEqual(read.ToArray()), $"{key} reads wrong bytes");
    }

    private void HealAll()
    {
        for (int partition = 0; partition < Predastore.Actors.Metadata.Storage.KeySchema.Partitions; partition++)
            Complete(Hosts[partition % Hosts.Count].Process!.Heal.RunAsync((uint)partition, default));
    }

    private void Complete(Task request)
    {
        RunUntil(Clock.Now + PhaseMs, () => request.IsCompleted);
        Check(request.IsCompletedSuccessfully, $"a request failed or hangs: {request.Exception}");
    }
}
