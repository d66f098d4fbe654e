using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Transport;
using Predastore.Testing;

namespace Predastore.Benchmarks.Scale;

/// <summary>
/// Metadata replicas in this process, with real journals, histories and states. Nodes 1 to 3 vote. Messages pass as bytes in
/// memory, and snapshots over the in-process data plane.
/// </summary>
internal sealed partial class ReplicaGroup(string folder) : IAsyncDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private const int InlineBytes = 60_000;
    private const int WindowBytes = 2 << 20;

    private readonly ConcurrentDictionary<uint, Member> _members = [];
    private readonly InProcessHub _hub = new();
    private readonly string _folder = folder;

    /// <summary>Counts, slows and cuts the snapshots that any replica receives.</summary>
    public CuttingLine Line { get; } = new();

    /// <summary>Snapshots that arrived whole.</summary>
    public int SnapshotsDelivered { get; private set; }

    /// <summary>Transfers that were begun or resumed.</summary>
    public int SnapshotTries { get; private set; }

    public IEnumerable<Member> Running => _members.Values;

    public Member Leader => Running.Where(member => member.Group.Status.Role == RaftRole.Leader)
        .MaxBy(member => member.Group.Status.Term) ?? throw new InvalidOperationException("The group has lost its leader.");

    /// <summary>A group of three that has a cluster with the bucket <c>b</c>.</summary>
    public static async Task<ReplicaGroup> StartAsync(string folder)
    {
        var group = new ReplicaGroup(folder);
        for (uint node = 1; node <= 3; node++)
            group.Start(node);
        await UntilAsync("a leader", () => group.Running.All(member => member.Group.Status.Applied > 0));
        await group.ProposeAsync(SyntheticMetadata.Init().ToByteArray());
        await group.ProposeAsync(new Command { CreateBucket = new CreateBucket { Name = "b", Owner = "me" } }.ToByteArray());
        return group;
    }

    public static Task UntilAsync(string what, Func<bool> holds) => Poll.UntilAsync(holds, Patience, what);

    public Member Start(uint node) => _members[node] = new Member(this, node);

    public async Task StopAsync(uint node)
    {
        if (_members.TryRemove(node, out Member? member))
            await member.DisposeAsync();
    }

    /// <summary>Starts an empty replica and adds it as a learner.</summary>
    public async Task<Member> AddAsync(uint node)
    {
        Member added = Start(node);
        await UntilAsync("the new replica", () => added.Group.Status.Phase == RaftPhase.Running);
        ChangeResult result = await Leader.Group.Change(new MembershipChange(MembershipStep.AddLearner, new(node, 1)), Patience);
        return result.Outcome == ChangeOutcome.Done ? added : throw new InvalidOperationException(result.Reason);
    }

    /// <summary>Adds inline objects to the state, and lets the journals drop their beginning.</summary>
    public async Task FillAsync(long bytes)
    {
        await WriteAsync(bytes / InlineBytes, InlineBytes, number => Put("b", $"{number}", InlineBytes));
        await WriteAsync(25_000, bytes: 0);
    }

    /// <summary>Adds entries to the log and nothing to the state: they are PUTs into a bucket that does not exist.</summary>
    public Task WriteAsync(long entries, int bytes)
    {
        byte[] command = Put("missing", "key", bytes);
        return WriteAsync(entries, command.Length, _ => command);
    }

    public Task CatchUpAsync(Member member)
    {
        ulong commit = Leader.Group.Status.Commit;
        return UntilAsync("a replica that catches up", () => member.Group.Status.Applied >= commit);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_members.Keys.Select(StopAsync));
        _hub.Dispose();
    }

    private static byte[] Put(string bucket, string key, int bytes)
    {
        byte[] body = new byte[bytes];
        Random.Shared.NextBytes(body);
        var row =
            new VersionRow { Key = key, Inline = new InlineData { Size = (ulong)bytes, Sealed = ByteString.CopyFrom(body) } };
        return new Command { PutVersion = new PutVersion { Bucket = bucket, Version = row } }.ToByteArray();
    }

    private async Task WriteAsync(long entries, int bytes, Func<long, byte[]> command)
    {
        int window = Math.Min(2_000, WindowBytes / bytes);
        for (long from = 0; from < entries; from += window)
        {
            long first = from;
            await Task.WhenAll(
                Enumerable.Range(0, (int)Math.Min(window, entries - from)).Select(n => ProposeAsync(command(first + n))));
        }
    }

    // Every command here may be applied twice.
    private async Task ProposeAsync(byte[] command)
    {
        for (long start = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(start) < Patience; await Task.Delay(50))
        {
            Member any = _members.Select(pair => pair.Value).MaxBy(member => member.Group.Status.Role)!;
            if ((await any.Group.Propose(command, TimeSpan.FromSeconds(30))).Outcome == ProposeOutcome.Applied)
                return;
        }

        throw new TimeoutException("The group applies no command.");
    }
}
