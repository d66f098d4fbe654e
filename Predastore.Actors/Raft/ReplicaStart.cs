using System.Buffers.Binary;

namespace Predastore.Actors.Raft;

/// <summary>One start of a replica's program, or what it has become since.</summary>
/// <param name="Boots">Count of its directory: grows with every start, and while the program runs.</param>
/// <param name="Process">Of this start, random.</param>
public readonly record struct ReplicaStart(ulong Boots, ulong Process)
{
    /// <summary>The furthest entry that this start or an earlier one is known to have held.</summary>
    public LogMark Mark { get; init; }

    /// <summary>The number of a start that messages carry, from its nonce; 0 if it has none.</summary>
    public static ulong ProcessOf(ReadOnlySpan<byte> nonce)
        => nonce.Length < 8 ? 0 : Math.Max(1, BinaryPrimitives.ReadUInt64BigEndian(nonce));

    /// <summary>True if the counts show that another start comes from an older copy of the directory than this one.</summary>
    public bool Outcounts(ReplicaStart other) => other.Process == Process
        // A process raises its count while its messages are under way, so they may be one behind.
        ? other.Boots + 1 < Boots
        : other.Boots < Boots || (other.Boots == Boots && Process != 0);
}
