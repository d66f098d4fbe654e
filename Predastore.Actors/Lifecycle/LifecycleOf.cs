using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Lifecycle;

/// <summary>Reads the rules of a bucket.</summary>
public static class LifecycleOf
{
    /// <summary>Name of the bucket's document that holds <see cref="LifecycleRules"/>.</summary>
    public const string RulesDocument = "lifecycleRules";

    /// <summary>Name of the bucket's document that holds the XML of the client.</summary>
    public const string ClientDocument = "lifecycle";

    /// <summary>The rules; null if the bucket has none.</summary>
    public static LifecycleRules? Rules(BucketRow bucket) => Rules(bucket, out _);

    /// <summary>When an upload will be aborted, and by which rule; null if no rule aborts it.</summary>
    public static (long AtMs, string Rule)? AbortOf(LifecycleRules rules, UploadRow upload)
        => rules.Rules.Where(rule => Aborts(rule, upload)).MinBy(rule => rule.AbortDays) is { } first
            ? (LifecycleClock.Real.After(upload.CreatedMs, first.AbortDays), first.Id)
            : null;

    /// <summary>When the current version will expire, and by which rule; null if no rule expires it.</summary>
    public static (long AtMs, string Rule)? ExpiryOf(LifecycleRules rules, VersionRow version)
    {
        (long AtMs, string Rule)? first = null;
        foreach (LifecycleRule rule in rules.Rules.Where(rule => rule.Enabled && Fits(rule, version)))
        {
            long at = rule.ExpireDays > 0 ? LifecycleClock.Real.After(version.ModifiedMs, rule.ExpireDays) : rule.ExpireDateMs;
            if (at > 0 && (first is null || at < first.Value.AtMs))
                first = (at, rule.Id);
        }

        return first;
    }

    /// <summary>The rules, and the numbers of those that <see cref="StoredRules"/> keeps from doing all that they say.</summary>
    internal static LifecycleRules? Rules(BucketRow bucket, out IReadOnlyList<int> unclear)
    {
        unclear = [];
        if (!bucket.Documents.TryGetValue(RulesDocument, out ByteString? bytes))
            return null;
        LifecycleRules rules = LifecycleRules.Parser.ParseFrom(bytes);
        if (bucket.Documents.TryGetValue(ClientDocument, out ByteString? document))
            unclear = StoredRules.Narrow(rules, document.ToByteArray());
        return rules;
    }

    /// <summary>True if a rule aborts an upload once it is old enough.</summary>
    internal static bool Aborts(LifecycleRule rule, UploadRow upload)
        => rule is { Enabled: true, AbortDays: > 0 } && upload.Key.StartsWith(rule.Prefix, StringComparison.Ordinal);

    /// <summary>True if a rule is about a version.</summary>
    internal static bool Fits(LifecycleRule rule, VersionRow row)
        => row.Key.StartsWith(rule.Prefix, StringComparison.Ordinal)
            && (row.DeleteMarker
                ? rule.Tags.Count == 0
                : (!rule.HasSizeAbove || row.Size > rule.SizeAbove) && (!rule.HasSizeBelow || row.Size < rule.SizeBelow) && rule.Tags.All(row.Tags.Contains));
}
