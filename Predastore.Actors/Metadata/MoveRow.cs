namespace Predastore.Actors.Metadata;

/// <content>What the counters of a move say.</content>
public sealed partial class MoveRow
{
    /// <summary>Versions whose bytes, tags or locks the old store still has to send.</summary>
    public long Owed => RemoteVersions + Unchecked;

    /// <summary>True if each version that is owed has failed since the operator last asked to finish.</summary>
    public bool OnlyFailuresAreLeft => Owed == FailedSince;
}
