namespace Predastore.Actors.Raft.Core;

/// <summary>Timings in ticks and bounds of a replica.</summary>
public sealed record RaftSettings
{
    /// <summary>The <see cref="UncommittedBytesMax"/> of a node with ample memory.</summary>
    public const int UncommittedBytesFull = 64 << 20;

    /// <summary>Ticks without a leader before a replica campaigns; it adds up to as many again at random.</summary>
    public int ElectionTicks { get; init; } = 10;

    /// <summary>Ticks between heartbeats.</summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>Ticks by which the heartbeats of an idle group are further apart. Its followers wait that much longer for them.</summary>
    public int IdlePauseTicks { get; init; } = 4;

    /// <summary>
    /// Ticks for which a replica still sends and answers heartbeats while one write is under way. So a disk that is busy for seconds does not cost
    /// the leader its place, and a disk that hangs does.
    /// </summary>
    public int WriteTicksMax { get; init; } = 30;

    /// <summary>Entry bytes in one message.</summary>
    public int MessageBytesMax { get; init; } = 1 << 20;

    /// <summary>Entry bytes handed out at once to be applied. A full applier delays the next Ready by one such batch.</summary>
    public int AppliedBytesMax { get; init; } = 128 << 10;

    /// <summary>Entries handed out at once for which <see cref="IsBulk"/> holds, however short they are.</summary>
    public int BulkEntriesMax { get; init; } = 8;

    /// <summary>True for a short command that takes long to apply.</summary>
    public Func<ReadOnlyMemory<byte>, bool> IsBulk { get; init; } = static _ => false;

    /// <summary>Bytes of one entry.</summary>
    public int EntryBytesMax { get; init; } = 256 << 10;

    /// <summary>Appends sent ahead of their replies, for each follower.</summary>
    public int InflightMax { get; init; } = 64;

    /// <summary>Entries proposed and not committed; more are refused.</summary>
    public int UncommittedMax { get; init; } = 8192;

    /// <summary>Bytes of those entries. More are refused, because clients faster than the disks would fill the memory.</summary>
    public long UncommittedBytesMax { get; init; } = UncommittedBytesFull;

    /// <summary>True if the caller may have entries that the log has dropped, and answers requests for them.</summary>
    public bool HasHistory { get; init; }

    /// <summary>A bug to plant, for the proof that the simulation finds it.</summary>
    internal RaftFault Fault { get; init; }
}

/// <summary>What a replica does now.</summary>
public enum RaftRole
{
    /// <summary>Follows, or knows nobody to follow.</summary>
    Follower,

    /// <summary>Asks whether it could win, without disturbing anybody.</summary>
    PreCandidate,

    /// <summary>Asks for votes.</summary>
    Candidate,

    /// <summary>Leads its term.</summary>
    Leader,
}
