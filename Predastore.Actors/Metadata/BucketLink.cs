namespace Predastore.Actors.Metadata;

/// <content>Which versions a link sends.</content>
public sealed partial class BucketLink
{
    /// <summary>The first rule whose filter fits the version.</summary>
    public LinkRule? RuleOf(VersionRow row)
    {
        foreach (LinkRule rule in Rules)
        {
            if (row.Key.StartsWith(rule.Prefix, StringComparison.Ordinal) && rule.Tags.All(row.Tags.Contains))
                return rule;
        }

        return null;
    }

    /// <summary>True if the link sends such a version, whatever its age.</summary>
    internal bool Fits(VersionRow row) => Site || (!row.Expired && !(SkipsImported && Stamp.IsImported(row.Position))
        && RuleOf(row) is { } rule && (rule.Markers || !row.DeleteMarker));

    /// <summary>True if the target is meant to have the version.</summary>
    internal bool Covers(VersionRow row) => Fits(row) && (Site || (RuleOf(row) is var rule
        && (rule!.Existing || Math.Max(row.Position.Index, row.Stamps?.Tags?.Index ?? 0) >= rule.Since)));
}
