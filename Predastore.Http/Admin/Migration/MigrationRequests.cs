using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Migration;

/// <summary>Starts a migration.</summary>
/// <param name="Buckets">Default: all buckets of the source.</param>
public sealed record MigrationStart(string? Remote = null, IReadOnlyList<string>? Buckets = null)
{
    /// <summary>The account that gets the buckets and users. Default: the first account in the cluster file.</summary>
    public string? Account { get; init; }

    /// <summary>The bandwidth limit for all buckets of the remote together; 0 means no limit. Default: unchanged.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>True to skip the users, access keys, groups and policies of a MinIO source.</summary>
    public bool NoUsers { get; init; }

    /// <summary>MinIO's root user. Its service accounts become access keys with full access to the account.</summary>
    public string? RootUser { get; init; }

    /// <summary>True to overwrite existing users and settings that differ from the source.</summary>
    public bool Replace { get; init; }

    /// <summary>True to migrate only the current objects, without older versions, delete markers and version IDs.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CurrentOnly { get; init; }
}

/// <summary>Selects migrations.</summary>
/// <param name="Remote">Default: all remotes.</param>
/// <param name="Buckets">Default: all buckets.</param>
public sealed record MigrationChoice(string? Remote = null, IReadOnlyList<string>? Buckets = null);

/// <summary>The bandwidth limit for all migrations from a remote together.</summary>
/// <param name="BytesPerSecond">The limit; 0 means no limit.</param>
public sealed record MigrationLimit(string? Remote = null, long? BytesPerSecond = null);

/// <summary>Up to 1,000 keys of a bucket that is being migrated.</summary>
public sealed record MigrationKeys(string? Bucket = null, IReadOnlyList<string>? Keys = null);

/// <summary>Selects the migrations to cut over.</summary>
/// <param name="Buckets">Default: all buckets of the remote.</param>
/// <param name="Force">True to cut over without checking the source's listing, users and settings.</param>
public sealed record MigrationCutover(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool Force = false)
{
    /// <summary>True to keep the users and settings that cannot be compared with the source, or changed in both stores.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool KeepDifferences { get; init; }
}

/// <summary>Selects the migrations to finish.</summary>
/// <param name="Buckets">Default: all buckets of the remote.</param>
/// <param name="DropUnreadable">True to drop the versions that cannot be read from the source.</param>
public sealed record MigrationFinish(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool DropUnreadable = false)
{
    /// <summary>True to finish even if the verification reports mismatches.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptMismatches { get; init; }
}

/// <summary>Selects the buckets whose keys are deleted at the source.</summary>
/// <param name="Remote">Default: the drives that <c>--import-minio</c> has taken over.</param>
/// <param name="Buckets">Required, unless <see cref="All"/> is true.</param>
public sealed record MigrationReclaim(string? Remote = null, IReadOnlyList<string>? Buckets = null)
{
    /// <summary>The last warning of a dry run.</summary>
    public const string DryRunNotice = "These buckets can be reclaimed. This was a dry run, so nothing is deleted.";

    /// <summary>True for all buckets of the source whose migration is running.</summary>
    public bool All { get; init; }

    /// <summary>True to begin although some versions cannot be read. Their keys stay at the source.</summary>
    public bool KeepUnreadable { get; init; }

    /// <summary>True to continue although MinIO has run on its drives.</summary>
    public bool AcceptMinioStart { get; init; }

    /// <summary>True to only check whether the buckets can be reclaimed.</summary>
    public bool DryRun { get; init; }

    /// <summary>True to stop deleting at the source.</summary>
    public bool Stop { get; init; }
}

/// <summary>Selects the migrations to cancel.</summary>
/// <param name="Buckets">Default: all buckets of the remote.</param>
/// <param name="Force">True to cancel even after the cutover, when clients rely on the versions that are removed.</param>
public sealed record MigrationCancel(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool Force = false);

/// <summary>Requests a page of the migration report.</summary>
/// <param name="Remote">Default: all remotes.</param>
/// <param name="Buckets">Default: all buckets.</param>
/// <param name="After"><see cref="MigrationReport.Next"/> of the previous page.</param>
public sealed record ReportRequest(string? Remote = null, IReadOnlyList<string>? Buckets = null, string? After = null);

/// <summary>Selects how a bucket treats the leading slashes of keys.</summary>
/// <param name="Drop">True to drop them, false to keep them. Default: unchanged.</param>
public sealed record SlashChange(string? Bucket = null, bool? Drop = null);
