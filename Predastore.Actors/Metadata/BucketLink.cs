namespace Predastore.Actors.Metadata;

/// <content>
/// The rules of one replication stream. A version <b>fits</b> if a rule's filter matches it. It is <b>covered</b> if it also is
/// recent enough for that rule, so that the target is meant to have it.
/// </content>
public sealed partial class BucketLink
{
    /// <summary>The first rule whose filter matches the version.</summary>
    public ReplicationFilter? RuleOf(VersionRow row)
    {
        foreach (ReplicationFilter rule in Rules)
        {
            if (FormerRule.Matches(rule.Prefix, rule.Tags, row))
                return rule;
        }

        return null;
    }

    /// <summary>True if the stream sends such a version, whatever its age.</summary>
    internal bool Fits(VersionRow row)
    {
        if (Site)
            return true;
        if (row.Expired || (SkipsImported && Stamp.IsImported(row.Position)))
            return false;
        return RuleOf(row) is { } rule && (rule.Markers || !row.DeleteMarker);
    }

    /// <summary>True if the rule that decides for the version covers it. Earlier rules may cover more.</summary>
    internal bool CoversByRule(VersionRow row)
    {
        if (Site)
            return true;
        ulong writtenOrRetagged = Math.Max(row.Position.Index, row.Stamps?.Tags?.Index ?? 0);
        return Fits(row) && RuleOf(row) is { } rule && (rule.Existing || writtenOrRetagged >= rule.Since);
    }

    /// <summary>True if any rule, present or former, has ever covered the version.</summary>
    internal bool HasCovered(VersionRow row) => History.Any(former => former.Covered(row))
        || Rules.Any(rule => FormerRule.Covered(rule.Prefix, rule.Tags, rule.Since, row));

    /// <summary>True if no rule fits the version now, but it may have a replica from a rule that did.</summary>
    /// <param name="row">The version.</param>
    /// <param name="deletes">True to ask only about rules that sent permanent deletions.</param>
    internal bool HasLeftBehind(VersionRow row, bool deletes) => History.Count > 0 && RuleOf(row) is null && HasCovered(row)
        && History.Any(former => (former.Deletes || !deletes) && row.Position.Index < former.Until
            && FormerRule.Matches(former.Prefix, former.Tags, row));
}
