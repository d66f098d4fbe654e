using System.Globalization;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;

namespace Predastore.Http.Logs;

/// <summary>The lines of the audit log for what replication, migrations and restores do to versions.</summary>
public static class VersionAuditLines
{
    /// <summary>Adds a line for each change, with the operation by which a client would have made it.</summary>
    public static Task WriteAsync(AuditLog log, AuditedVersions versions, DateTimeOffset now)
    {
        AccessLine[] lines = [.. versions.Changes.Select(change => LineOf(versions, change, now))];
        return log.AddAsync(lines, AuditLines.AreDurable(lines));
    }

    private static AccessLine LineOf(AuditedVersions versions, VersionChange change, DateTimeOffset now)
    {
        (string kind, string operation) = change.Action switch
        {
            VersionAction.VersionErased or VersionAction.VersionMarkerAdded => (AuditLines.Deletion, "DeleteObject"),
            VersionAction.VersionKept => (AuditLines.Denial, "DeleteObject"),
            VersionAction.VersionAclSet => (AuditLines.Change, "PutObjectAcl"),
            VersionAction.VersionHoldSet => (AuditLines.Change, "PutObjectLegalHold"),
            VersionAction.VersionRetentionSet => (AuditLines.Change, "PutObjectRetention"),
            VersionAction.VersionTagsSet => (AuditLines.Change, "PutObjectTagging"),
            VersionAction.VersionRepaired => (AuditLines.Change, "RepairObject"),
            _ => (AuditLines.Change, "PutObject"),
        };
        bool isDenied = kind == AuditLines.Denial;
        return new AccessLine(
            now, versions.Index.ToString("X16", CultureInfo.InvariantCulture), null, versions.Principal, versions.KeyId,
            operation, change.Bucket, change.Key, isDenied ? StatusCodes.Status403Forbidden : StatusCodes.Status200OK,
            isDenied ? "AccessDenied" : null, 0, 0, 0)
        {
            Kind = kind,
            VersionId = change.VersionId,
            Target = $"{versions.Origin} {change.Detail}".Trim() is { Length: > 0 } target ? target : null,
        };
    }
}
