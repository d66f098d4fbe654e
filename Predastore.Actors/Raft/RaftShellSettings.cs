using Google.Protobuf;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.History;
using Predastore.Actors.Raft.Repair;
using Predastore.Shards;

namespace Predastore.Actors.Raft;

/// <summary>What a <see cref="ReplicaLoop"/> is made from.</summary>
/// <param name="Self">Who this replica is.</param>
/// <param name="ClusterId">16 B.</param>
/// <param name="Initial">First configuration; used only while the journal is empty.</param>
/// <param name="Start">Tells which start of it this is; its count grows.</param>
/// <param name="Machine">What entries are applied to; stays the caller's.</param>
/// <param name="Peers">Way to the others.</param>
/// <param name="Seed">Of the election timeouts.</param>
public sealed record RaftShellSettings(
    ReplicaId Self, ByteString ClusterId, Membership Initial, Func<ReplicaStart> Start, IStateMachine Machine, IRaftPeers Peers, ulong Seed)
{
    internal const int PrefetchEntriesDefault = 8;

    /// <summary>Nodes that may have a replica: asked for the group by one that hears no leader.</summary>
    public IReadOnlyCollection<uint> Nodes { get; init; } = [];

    /// <summary>False while this replica's disk has only its reserve left. Quick, and asked by the replica's thread.</summary>
    public Func<bool> HasRoom { get; init; } = static () => true;

    /// <summary>Measures how long writes and pings take.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Time of one tick.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Timings in ticks and bounds of the core.</summary>
    public RaftSettings Core { get; init; }
        = new() { UncommittedBytesMax = MachineLimits.Current.Scaled(RaftSettings.UncommittedBytesFull, least: 2 << 20) };

    /// <summary>When the journal is compacted, and what is kept for followers that are a little behind.</summary>
    public Compaction Compaction { get; init; } = new(
        Entries: 10_000, Tail: 1_000, Bytes: MachineLimits.Current.Scaled(32 << 20, least: 4 << 20),
        BytesMax: MachineLimits.Current.Scaled(256 << 20, least: 32 << 20));

    /// <summary>Where the entries go that the journal drops; null for nowhere.</summary>
    public HistorySettings? History { get; init; }

    /// <summary>A copy of the state outside the replica's directory; null if there is none.</summary>
    public IMetadataCopies? Copy { get; init; }

    /// <summary>What to tell the operator about damage that the replica cannot repair.</summary>
    public RecoveryAdvice Advice { get; init; } = new(Self.Node);

    /// <summary>Ends the node with a message, because its replica cannot recover while the process runs.</summary>
    public Action<string> GiveUp { get; init; } = static _ => { };

    /// <summary>Outlives the actors that fail to recover.</summary>
    internal ReplayFailures ReplayFailures { get; init; } = new();

    /// <summary>Outlives the actors that fail to apply an entry.</summary>
    internal ApplyFailures ApplyFailures { get; init; } = new();

    /// <summary>
    /// True once the cluster has the feature level for the history and for snapshots that resume. Asked by the replica's thread.
    /// </summary>
    public Func<bool> KeepsMore { get; init; } = static () => false;

    /// <summary>True once all replicas can receive <see cref="IStateMachine.TakeTables"/>.</summary>
    public Func<bool> SendsTables { get; init; } = static () => false;

    /// <summary>
    /// Ticks for which committed entries wait while the state is stalled. Then they are applied, so that a leader whose disk hangs
    /// loses its place.
    /// </summary>
    public int StallTicksMax { get; init; } = 100;

    /// <summary>The entries that one thread prefetches, at least. A batch with fewer is not worth the hand-overs.</summary>
    public int PrefetchEntriesMin { get; init; } = PrefetchEntriesDefault;

    /// <summary>Entries that a start may have to apply again; after more the state is made durable, or each start would take longer.</summary>
    public int ReplayMax { get; init; } = 1_000;

    /// <summary>Proposals and reads waiting on this replica; more are refused.</summary>
    public int PendingMax { get; init; } = 16_384;
}
