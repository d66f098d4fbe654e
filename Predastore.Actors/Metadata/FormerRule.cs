namespace Predastore.Actors.Metadata;

/// <content>Which versions a filter has covered.</content>
public sealed partial class FormerRule
{
    internal static bool Matches(string prefix, IList<Pair> tags, VersionRow row)
        => row.Key.StartsWith(prefix, StringComparison.Ordinal) && (tags.Count == 0 || tags.All(row.Tags.Contains));

    // A version that was retagged since may have had the tags of the filter.
    internal static bool Covered(string prefix, IList<Pair> tags, ulong since, VersionRow row)
        => row.Stamps?.Tags?.Index >= since
            ? Matches(prefix, [], row)
            : row.Position.Index >= since && Matches(prefix, tags, row);

    internal bool Covered(VersionRow row)
        => Covered(Prefix, Tags, Since, row) && !Except.Any(rule => Matches(rule.Prefix, rule.Tags, row));

    /// <summary>True if this entry makes the other one redundant.</summary>
    internal bool Includes(FormerRule other) => other.Prefix.StartsWith(Prefix, StringComparison.Ordinal)
        && Tags.All(other.Tags.Contains) && Except.All(other.Except.Contains)
        && Since <= other.Since && Until >= other.Until && (Deletes || !other.Deletes);
}
