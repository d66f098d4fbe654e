using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the source: looks at the replicas of a range that it has not asked the target about. Some belong to versions that no rule
/// covers, and some hide the replica of a current version.
/// </summary>
internal sealed class ExtraReplicas
{
    public ExtraReplicas(ReplicatedRange range, ReplicationResponse answer, Origins origins)
    {
        ILookup<(string, Position?), BacklogVersion> uncovered = range.Uncovered.ToLookup(one => (one.Version.Key, one.Version.Slot));

        // The current version of the first key may lie in the range before.
        string? continued = range.After.IsEmpty ? null : KeySchema.KeyAt(range.After.Span);
        ILookup<string, VersionRow> covered = range.Versions.Select(one => one.Version)
            .ToLookup(row => row.Key, StringComparer.Ordinal);
        foreach (VersionRow extra in answer.Extras.Where(row => row.Position is not null))
        {
            if (uncovered[(extra.Key, extra.Slot)].FirstOrDefault() is { } own)
            {
                Replicated.Add(own);
                if (RangeComparer.Judge(Outline(own.Version), extra, isSite: false, origins, FeatureLevels.Max) is { } finding)
                    Findings.Add(finding.Kind != FindingKind.FindingMissing ? finding : RangeComparer.FindingOf(
                        FindingKind.FindingChanged, own.Version, "The target has an older object."));
            }
            else if (answer.OtherSources && extra.Key != continued && covered[extra.Key].FirstOrDefault() is { } current
                && Stamp.IsBelow(current.Position, extra.Position) && !(current.IsNull && extra.IsNull))
            {
                Findings.Add(RangeComparer.FindingOf(
                    FindingKind.FindingChanged, current,
                    $"The version {VersionId.Format(extra)} hides it at the target, which has another source too."));
            }
        }
    }

    /// <summary>The uncovered versions that have a replica.</summary>
    public List<BacklogVersion> Replicated { get; } = [];

    public List<Finding> Findings { get; } = [];

    /// <summary>What the target tells of a replica that may be another source's. Stamps show whether tags differ.</summary>
    public static VersionRow Outline(VersionRow row) => new(row.Name())
    {
        DeleteMarker = row.DeleteMarker,
        Size = row.Size,
        Etag = row.Etag,
        ModifiedMs = row.ModifiedMs,
        Retention = row.Retention,
        LegalHold = row.LegalHold,
        Stamps = row.Stamps,
        Replica = row.Replica,
        Attributes = ObjectAcl.IsPublic(row) ? new Attributes { Acl = "public-read" } : null,
    };
}
