namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>What a target responds to one offered slot. The texts are replicated state, like those of other refusals.</summary>
internal static class MergeOutcomes
{
    public static MergeOutcome Done() => new();

    public static MergeOutcome Stale() => new() { Merged = Merged.Stale };

    public static MergeOutcome Refused(ReplicationFaultKind fault, string why)
        => new() { Merged = Merged.Refused, Error = ReplicationError.Of(fault, why) };

    public static MergeOutcome IdConflict()
        => Refused(ReplicationFaultKind.Conflict, "The target has another version with this id.");

    public static MergeOutcome RetentionNotEnded() => Refused(
        ReplicationFaultKind.Locked, "By the clock of the target, the retention has not ended yet. Check both clocks.");
}
