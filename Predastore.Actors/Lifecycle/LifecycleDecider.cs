using Predastore.Actors.Metadata;

namespace Predastore.Actors.Lifecycle;

/// <summary>A version as a walk finds it.</summary>
/// <param name="Row">The version.</param>
/// <param name="Newer">How many versions of the key are newer.</param>
/// <param name="NewerMs">When the next newer one came; 0 for the current version.</param>
/// <param name="HasOlder">True if there are older ones.</param>
internal readonly record struct FoundVersion(VersionRow Row, int Newer, long NewerMs, bool HasOlder)
{
    public bool IsCurrent => Newer == 0;
}

/// <summary>What becomes of a version.</summary>
internal enum LifecycleStep
{
    None,

    /// <summary>Delete the current version as a client does: versioned buckets keep it under a delete marker.</summary>
    Expire,

    /// <summary>Delete this version for ever.</summary>
    Delete,

    /// <summary>Give it another storage class.</summary>
    Transition,
}

/// <summary>Decides by the rules of a bucket. Pure.</summary>
internal static class LifecycleDecider
{
    /// <summary>What is due for a version.</summary>
    /// <returns>The step, and the storage class of a transition.</returns>
    public static (LifecycleStep Step, string StorageClass) Decide(LifecycleRules rules, in FoundVersion version, LifecycleClock clock, long nowMs)
    {
        foreach (LifecycleRule rule in rules.Rules)
        {
            if (rule.Enabled && Expires(rule, version, clock, nowMs) is var step && step != LifecycleStep.None)
                return (step, "");
        }

        return Transition(rules, version, clock, nowMs) is { Length: > 0 } next ? (LifecycleStep.Transition, next) : default;
    }

    /// <summary>True if an upload that was never completed is to be aborted.</summary>
    public static bool Aborts(LifecycleRules rules, UploadRow upload, LifecycleClock clock, long nowMs) => rules.Rules.Any(rule =>
        LifecycleOf.Aborts(rule, upload) && clock.After(upload.CreatedMs, rule.AbortDays) <= nowMs);

    private static LifecycleStep Expires(LifecycleRule rule, in FoundVersion found, LifecycleClock clock, long nowMs)
    {
        VersionRow row = found.Row;
        if (!LifecycleOf.Fits(rule, row))
            return LifecycleStep.None;
        bool isOld = (rule.ExpireDays > 0 && clock.After(row.ModifiedMs, rule.ExpireDays) <= nowMs) || (rule.ExpireDateMs > 0 && rule.ExpireDateMs <= nowMs);
        if (found.IsCurrent && !row.DeleteMarker)
            return isOld ? LifecycleStep.Expire : LifecycleStep.None;

        // A marker that is current hides what is below it. With nothing below it is of no use.
        if (found.IsCurrent)
            return !found.HasOlder && (rule.ExpireMarker || isOld) ? LifecycleStep.Delete : LifecycleStep.None;
        return rule.NoncurrentDays > 0 && found.Newer > rule.NewerNoncurrent && clock.After(found.NewerMs, rule.NoncurrentDays) <= nowMs
            ? LifecycleStep.Delete
            : LifecycleStep.None;
    }

    // The transition that was due last decides.
    private static string? Transition(LifecycleRules rules, FoundVersion found, LifecycleClock clock, long nowMs)
    {
        if (found.Row.DeleteMarker)
            return null;
        string now = found.Row.Attributes?.StorageClass is { Length: > 0 } named ? named : "STANDARD";
        (long DueMs, string Class) last = default;
        foreach (LifecycleRule rule in rules.Rules.Where(rule => rule.Enabled && LifecycleOf.Fits(rule, found.Row)))
        {
            foreach (Transition transition in found.IsCurrent ? rule.Transitions : rule.NoncurrentTransitions)
            {
                long due = transition.DateMs > 0 ? transition.DateMs : clock.After(found.IsCurrent ? found.Row.ModifiedMs : found.NewerMs, transition.Days);
                if (due <= nowMs && due >= last.DueMs && (found.IsCurrent || found.Newer > transition.NewerNoncurrent))
                    last = (due, transition.StorageClass);
            }
        }

        return last.Class == now ? null : last.Class;
    }
}
