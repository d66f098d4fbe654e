using System.IO.Pipelines;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Topology;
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
internal sealed class SlownessSimulation(ClusterSettings settings, SlowPart part) : CalmStore(settings)
{
    private const int DetectionMsMax = 20_000, PhaseMs = 20_000, StallMs = 400, RunMs = 100;

    private readonly byte[] _body = new byte[2 * ClusterSettings.CopiesBytesMax];
    private SlowSet _expected = SlowSet.Empty;
    private SimProcess _gateway = null!;
    private int _puts;

    private int Marking => Processes.Count(process => !process.Topology.Slow.IsEmpty);

    private ulong HealBacklog => Newest()!.Machine.Peek(new Query { GetCluster = new GetCluster() }).HealBacklog;

    protected override void Play()
    {
        CreateCluster();
        _gateway = Processes.FirstOrDefault(process => process.Node != Leader) ?? Hosts[0].Process!;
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
        DataRow row = ((StagedShards)await PutAsync(_gateway, $"k{_puts++}", _body)).Row;
        Check(row.ParityShards == Settings.ParityShards && row.Missing.Count == 0, "an upload lacks parity");

        string key = $"k{_workRandom.Next(_puts)}";
        await using IObjectReader reader = await _gateway.Store.OpenAsync(new() { Bucket = Bucket, Key = key }, default);
        using var read = new MemoryStream();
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
}
