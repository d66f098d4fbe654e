namespace Predastore.Actors.Metadata;

/// <summary>
/// What a replica has applied, in brief, so that an idle node need not ask the group. It may be behind the group, so it only says
/// when work is worth a look. Counts mean nothing but that they change.
/// </summary>
/// <param name="Changes">Changes with commands other than the reports of sessions and bookkeeping.</param>
/// <param name="Bookkeeping">Changes with boot counts, clock records, rewind ticks and replica comparisons.</param>
/// <param name="HasHeals">True if the heal queue has rows that are not lost.</param>
/// <param name="HasGarbage">True if garbage waits.</param>
public sealed record MetadataNews(ulong Changes, ulong Bookkeeping, bool HasHeals, bool HasGarbage)
{
    /// <summary>Changes with <see cref="Changes"/>, and when the rewind history ages.</summary>
    public ulong RewindChanges { get; private init; }

    /// <summary>The epoch of the newest ring.</summary>
    public ulong RingEpoch { get; private init; }

    /// <summary>The compression default of the store.</summary>
    public bool Compresses { get; private init; }

    /// <summary>The news after some commands. The epoch is null if they have not written the row of the cluster.</summary>
    internal MetadataNews After(ulong changes, ulong bookkeeping, Counters counters, ulong? ringEpoch)
        => new(Changes + changes, Bookkeeping + bookkeeping, counters.HealBacklog > 0, counters.GarbageRows > 0)
        {
            RewindChanges = Changes + changes + (ulong)(counters.Rewind?.Clock?.AgeMs ?? 0),
            RingEpoch = ringEpoch ?? RingEpoch,
            Compresses = counters.Compresses,
        };
}
