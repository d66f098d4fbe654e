using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Replication;

/// <summary>
/// At the source: examines the replicas that the target reports as extra in a range. Some belong to versions that no rule covers.
/// Others come from a second source, and hide the replica of a current version.
/// </summary>
internal sealed class ExtraReplicas
{
    public ExtraReplicas(ReplicatedRange range, ReplicationResponse response, Origins origins)
    {
        ILookup<(string, Position?), BacklogVersion> uncovered = range.Uncovered.ToLookup(
            one => (one.Version.Key, one.Version.Slot));

        // The current version of the first key may lie in the previous range.
        string? continued = range.After.IsEmpty ? null : KeySchema.KeyAt(range.After.Span);
        ILookup<string, VersionRow> covered = range.Versions.Select(one => one.Version)
            .ToLookup(row => row.Key, StringComparer.Ordinal);
        foreach (VersionRow extra in response.Extras.Where(row => row.Position is not null))
        {
            if (uncovered[(extra.Key, extra.Slot)].FirstOrDefault() is { } own)
            {
                Replicated.Add(own);
                Finding? finding = RangeComparer.Judge(Outline(own.Version), extra, isSite: false, origins, FeatureLevels.Max);
                if (finding?.Kind == FindingKind.FindingMissing)
                    finding = RangeComparer.FindingOf(FindingKind.FindingChanged, own.Version, "The target has an older object.");
                if (finding is not null)
                    Findings.Add(finding);
            }
            else if (response.OtherSources && extra.Key != continued && covered[extra.Key].FirstOrDefault() is { } current
                && Stamp.IsBelow(current.Position, extra.Position) && !(current.IsNull && extra.IsNull))
            {
                Findings.Add(RangeComparer.FindingOf(
                    FindingKind.FindingChanged, current,
                    $"The version {VersionId.Format(extra)} hides it at the target, which has a second source."));
            }
        }
    }

    /// <summary>The uncovered versions that have a replica.</summary>
    public List<BacklogVersion> Replicated { get; } = [];

    public List<Finding> Findings { get; } = [];

    /// <summary>
    /// The fields that the target reveals of a replica that may be another source's. Tags are left out: the hybrid timestamps
    /// show whether they differ.
    /// </summary>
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
