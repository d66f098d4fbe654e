using System.Text.Json.Serialization;

namespace Predastore.Http.Admin.Migration;

// A misspelt member is refused, because a request without "buckets" means all of them.

/// <summary>Begins a move.</summary>
/// <param name="Buckets">Without any, all buckets of the other store.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationStart(string? Remote = null, IReadOnlyList<string>? Buckets = null)
{
    /// <summary>Who gets the buckets and users. Without it, the first account of the cluster file.</summary>
    public string? Account { get; init; }

    /// <summary>For all buckets of the remote together; 0 is no limit. Without it, the limit stays as it is.</summary>
    public long? BytesPerSecond { get; init; }

    /// <summary>True to leave the users, keys, groups and policies of a MinIO behind.</summary>
    public bool NoUsers { get; init; }

    /// <summary>The root user of a MinIO. His service accounts become keys that may do everything in the account.</summary>
    public string? RootUser { get; init; }

    /// <summary>True to change the users and settings that are here already and differ.</summary>
    public bool Replace { get; init; }

    /// <summary>True to migrate only the current objects, without older versions, delete markers and version ids.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool CurrentOnly { get; init; }
}

/// <summary>Names moves.</summary>
/// <param name="Remote">Without it, all remotes.</param>
/// <param name="Buckets">Without any, all buckets.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationChoice(string? Remote = null, IReadOnlyList<string>? Buckets = null);

/// <summary>The limit of all moves from a remote together.</summary>
/// <param name="BytesPerSecond">0 is no limit.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationLimit(string? Remote = null, long? BytesPerSecond = null);

/// <summary>Up to 1,000 keys of a bucket that is being moved in.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationKeys(string? Bucket = null, IReadOnlyList<string>? Keys = null);

/// <summary>Cuts moves.</summary>
/// <param name="Buckets">Without any, all buckets of the remote.</param>
/// <param name="Force">True to cut without asking the source for its listing, versioning and object lock.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationCutover(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool Force = false);

/// <summary>Asks for the end of moves.</summary>
/// <param name="Buckets">Without any, all buckets of the remote.</param>
/// <param name="DropUnreadable">True to give up the versions that cannot be read.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationFinish(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool DropUnreadable = false)
{
    /// <summary>True to end the migration although its verification reports mismatches.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AcceptMismatches { get; init; }
}

/// <summary>Cancels moves.</summary>
/// <param name="Buckets">Without any, all buckets of the remote.</param>
/// <param name="Force">True to cancel after the cut too, when clients rely on the versions that are removed.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MigrationCancel(string? Remote = null, IReadOnlyList<string>? Buckets = null, bool Force = false);

/// <summary>Asks for a page of the report.</summary>
/// <param name="Remote">Without it, all remotes.</param>
/// <param name="Buckets">Without any, all buckets.</param>
/// <param name="After"><see cref="MigrationReport.Next"/> of the page before.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReportRequest(string? Remote = null, IReadOnlyList<string>? Buckets = null, string? After = null);

/// <summary>Names a bucket, and what it does with the leading slashes of keys.</summary>
/// <param name="Drop">True to drop them, false to keep them. Without it, nothing changes.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SlashChange(string? Bucket = null, bool? Drop = null);
