using System.Globalization;

namespace Predastore.Actors.Metadata;

/// <summary>Collects what one command does to versions, for the audit log. Nothing of it is stored.</summary>
internal sealed class VersionChanges
{
    public List<VersionChange> All { get; } = [];

    public static VersionChange Of(VersionAction action, string bucket, VersionRow row, string detail = "")
        => new() { Action = action, Bucket = bucket, Key = row.Key, VersionId = VersionId.Format(row), Detail = detail };

    public void Added(BucketRow bucket, VersionRow row)
    {
        // As for PutObject, an overwrite is one change.
        if (row.IsNull && All is [.., { Action: VersionAction.VersionErased, VersionId: VersionId.Null } last]
            && last.Key == row.Key)
            All.RemoveAt(All.Count - 1);
        string?[] details =
        [
            row.DeleteMarker ? "deleteMarker=true" : null,
            ObjectAcl.IsPublic(row) ? AclOf(row) : null,
            row.LegalHold ? HoldOf(row) : null,
            row.Retention is null ? null : RetentionOf(row),
        ];
        VersionAction action = row.DeleteMarker ? VersionAction.VersionMarkerAdded : VersionAction.VersionAdded;
        All.Add(Of(action, bucket.Name, row, string.Join(' ', details.OfType<string>())));
        All[^1].PublicAcl = ObjectAcl.IsPublic(row);
    }

    public void Erased(string bucket, VersionRow row) => All.Add(Of(VersionAction.VersionErased, bucket, row));

    public void Kept(BucketRow bucket, VersionRow row) => All.Add(Of(VersionAction.VersionKept, bucket.Name, row));

    public void Updated(BucketRow bucket, VersionRow before, VersionRow row)
    {
        if (!ObjectAcl.Of(before).Equals(ObjectAcl.Of(row)))
            All.Add(new(Of(VersionAction.VersionAclSet, bucket.Name, row, AclOf(row))) { PublicAcl = ObjectAcl.IsPublic(row) });
        if (before.LegalHold != row.LegalHold)
            All.Add(Of(VersionAction.VersionHoldSet, bucket.Name, row, HoldOf(row)));
        if (!Equals(before.Retention, row.Retention))
            All.Add(Of(VersionAction.VersionRetentionSet, bucket.Name, row, RetentionOf(row)));
        if (!before.Tags.Equals(row.Tags))
            All.Add(Of(VersionAction.VersionTagsSet, bucket.Name, row));
    }

    private static string AclOf(VersionRow row) => "acl=" + ObjectAcl.Of(row) switch
    {
        (_, not null) => ObjectAcl.IsPublic(row) ? "public-grants" : "grants",
        ("", _) => "private",
        var (canned, _) => canned,
    };

    private static string HoldOf(VersionRow row) => row.LegalHold ? "legalHold=ON" : "legalHold=OFF";

    private static string RetentionOf(VersionRow row)
    {
        if (row.Retention is not { } retention)
            return "retention=none";
        string mode = retention.Mode == LockMode.LockCompliance ? "COMPLIANCE" : "GOVERNANCE";
        long untilMs = Math.Clamp(retention.UntilMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        return string.Create(
            CultureInfo.InvariantCulture, $"retention={mode} until={DateTimeOffset.FromUnixTimeMilliseconds(untilMs):s}Z");
    }
}
