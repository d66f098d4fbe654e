using Predastore.Http.Admin.Users;

namespace Predastore.Http.Admin.Migration;

/// <summary>The result of starting a migration.</summary>
/// <param name="Started">Buckets whose migration was started by this request.</param>
/// <param name="Known">Buckets whose migration was already running or finished.</param>
/// <param name="Refused">Buckets that cannot be migrated.</param>
/// <param name="Imported">The result for each imported user and setting.</param>
public sealed record MigrationStarted(
    IReadOnlyList<string> Started,
    IReadOnlyList<string> Known,
    IReadOnlyList<RefusedBucket> Refused,
    IReadOnlyList<ImportResult> Imported,
    IReadOnlyList<string> Warnings);

/// <summary>A bucket that cannot be migrated, and the reason.</summary>
public sealed record RefusedBucket(string Bucket, string Reason);

/// <summary>Migrations, sorted by bucket name.</summary>
/// <param name="SecondsLeft">Estimated time until all data is copied, at the rate of the last minutes; null if unknown.</param>
/// <param name="Warnings">Problems that the action found.</param>
public sealed record MigrationStatus(IReadOnlyList<MigratedBucket> Buckets, long? SecondsLeft, IReadOnlyList<string> Warnings)
{
    /// <summary>The space plan of all running migrations; null if none is running, or the size of the disks is unknown.</summary>
    public MigrationSpace? Space { get; init; }

    /// <summary>The drives that <c>--import-minio</c> has taken over; null unless a running migration reads them.</summary>
    public MinioDriveStatus? Drives { get; init; }
}

/// <summary>Whether the rest of the migrations fits. Sizes are bytes of objects, before parity.</summary>
/// <param name="Needed">What is left to copy. Compression can make it smaller.</param>
/// <param name="Room">What fits before the disks are low on space.</param>
/// <param name="Fits">True if the rest fits without deleting anything at the source.</param>
/// <param name="FitsWithReclaim">True if it fits when <c>move/reclaim</c> frees the space that other programs use on the
/// disks.</param>
/// <param name="Problem">Why the copy pauses, and what to do; null if it can run to its end.</param>
public sealed record MigrationSpace(long Needed, long Room, bool Fits, bool FitsWithReclaim, string? Problem);

/// <summary>The redundancy of the data that is still in MinIO's format. Nothing heals it.</summary>
/// <param name="Drives">The drives that MinIO had.</param>
/// <param name="Offline">Those that cannot be read, or that MinIO was still healing.</param>
/// <param name="DataShards">Of MinIO's standard storage class, in its weakest erasure set.</param>
/// <param name="ParityShards">Of the same set.</param>
/// <param name="Spare">How many more drives that set can lose. Below 0, its objects cannot be read.</param>
public sealed record MinioDriveStatus(int Drives, int Offline, int DataShards, int ParityShards, int Spare);

/// <summary>The deletion of a bucket's keys at the source.</summary>
/// <param name="Since">The time of the first consent. From then on the source is incomplete.</param>
/// <param name="Keys">Keys that have been deleted at the source.</param>
/// <param name="Bytes">The size of their versions.</param>
public sealed record ReclaimStatus(DateTimeOffset Since, long Keys, long Bytes)
{
    /// <summary>True if an administrator has stopped the deletion.</summary>
    public bool Stopped { get; init; }

    /// <summary>Why nothing is deleted now.</summary>
    public string? Waits { get; init; }

    /// <summary>Keys that stay at the source, besides those with failing versions; null until all keys have been tried.</summary>
    public long? Kept { get; init; }
}

/// <summary>The values of <see cref="MigratedBucket.Phase"/>.</summary>
public static class MigrationPhases
{
    /// <summary>Clients still write to the source, and the bucket is read-only.</summary>
    public const string Copying = "copying";

    /// <summary>After the cutover: clients write to this cluster.</summary>
    public const string Cut = "cut";

    /// <summary>The migration ends once all data is copied and verified.</summary>
    public const string Finishing = "finishing";

    /// <summary>Dropped versions and the bookkeeping of the migration are being removed.</summary>
    public const string Ending = "ending";

    public const string Done = "done";

    public const string Cancelled = "cancelled";
}

/// <summary>The migration of one bucket.</summary>
/// <param name="Phase"><c>copying</c>, <c>cut</c>, <c>finishing</c>, <c>ending</c>, <c>done</c> or <c>cancelled</c>.</param>
public sealed record MigratedBucket(string Bucket, string Remote, string Phase)
{
    /// <summary>When the migration started.</summary>
    public DateTimeOffset Started { get; init; }

    /// <summary>The time of the cutover.</summary>
    public DateTimeOffset? Cut { get; init; }

    /// <summary>When the migration ended.</summary>
    public DateTimeOffset? Ended { get; init; }

    /// <summary>False until the source has been listed completely once. Until then, the counts still grow.</summary>
    public bool Listed { get; init; }

    /// <summary>Versions from the source that the bucket now has, excluding delete markers.</summary>
    public long Versions { get; init; }

    /// <summary>Delete markers from the source that the bucket now has.</summary>
    public long DeleteMarkers { get; init; }

    /// <summary>The total size of the versions from the source.</summary>
    public long Bytes { get; init; }

    /// <summary>Versions whose data has not been copied yet.</summary>
    public long VersionsLeft { get; init; }

    /// <summary>The total size of the versions that have not been copied yet.</summary>
    public long BytesLeft { get; init; }

    /// <summary>Copied versions whose tags and locks must be read again after the cutover.</summary>
    public long Unchecked { get; init; }

    /// <summary>Versions whose last copy attempt failed. The report lists them.</summary>
    public long Failing { get; init; }

    /// <summary>Versions without an MD5 ETag or checksum, for which only the size was verified.</summary>
    public long SizeOnly { get; init; }

    /// <summary>The number of entries in the report.</summary>
    public long Notes { get; init; }

    /// <summary>True if only the current objects of the source are migrated.</summary>
    public bool CurrentOnly { get; init; }

    /// <summary>True while a verification against a second listing of the source is running or pending.</summary>
    public bool Verifying { get; init; }

    /// <summary>The result of the final verification; null until it is complete.</summary>
    public VerifiedCounts? Verified { get; init; }

    /// <summary>True if only failing versions, mismatches or kept keys keep the migration from finishing.</summary>
    public bool Stuck { get; init; }

    /// <summary>True if the source is not the one that the migration began with. The error says how to continue.</summary>
    public bool Paused { get; init; }

    /// <summary>The recent copy rate.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>The bandwidth limit in bytes per second for all buckets of the remote together; 0 means no limit.</summary>
    public long Limit { get; init; }

    /// <summary>
    /// The deletion at the source; null while the source still has everything, so that clients can go back to it.
    /// </summary>
    public ReclaimStatus? Reclaim { get; init; }

    /// <summary>Why the source currently cannot be used, or its data cannot be stored.</summary>
    public string? Error { get; init; }
}

/// <summary>How a second listing of the source compares with the bucket.</summary>
/// <param name="Objects">Current objects that the source lists.</param>
/// <param name="Bytes">Their total size.</param>
/// <param name="Same">Objects that were migrated with the same size and ETag.</param>
/// <param name="SameBytes">The total size of the objects that match.</param>
public sealed record VerifiedCounts(long Objects, long Bytes, long Same, long SameBytes)
{
    /// <summary>Objects that clients have replaced or deleted on this cluster since the cutover.</summary>
    public long Superseded { get; init; }

    /// <summary>Objects whose data cannot be read from the source.</summary>
    public long Unreadable { get; init; }

    /// <summary>Additional objects that both stores have, but that the source does not list.</summary>
    public long Unlisted { get; init; }

    /// <summary>Versions that the scan after the cutover missed, and that the verification fetched.</summary>
    public long Recovered { get; init; }

    /// <summary>Remaining differences. The report lists them.</summary>
    public long Mismatches { get; init; }
}

/// <summary>The result of reading the keys.</summary>
/// <param name="Found">How many of the keys the bucket now has.</param>
/// <param name="Missing">The keys that neither store has.</param>
public sealed record KeysFound(long Found, IReadOnlyList<string> Missing);

/// <summary>A page of the migration report.</summary>
/// <param name="Buckets">On the first page only.</param>
/// <param name="Next">Null on the last page.</param>
/// <param name="Warnings">Buckets of the source that no migration covers. On the first page, after <c>move/finish</c>.</param>
public sealed record MigrationReport(
    IReadOnlyList<MigratedBucket> Buckets, IReadOnlyList<ReportLine> Lines, string? Next, IReadOnlyList<string>? Warnings = null);

/// <summary>Something that was not migrated, or was changed by the migration.</summary>
/// <param name="Kind">
/// <c>setting</c>, <c>unreadable</c>, <c>dropped</c>, <c>late write</c>, <c>late write lost</c>, <c>mismatch</c>,
/// <c>changed</c> or <c>kept</c>.
/// </param>
/// <param name="Bucket">Null for users, keys, groups and policies.</param>
/// <param name="Name">The object key, or the subject, such as <c>user ann</c>. Null for a bucket setting.</param>
public sealed record ReportLine(string Kind, string? Bucket, string? Name, string? VersionId, string Text);

/// <summary>How a bucket treats the leading slashes of keys.</summary>
/// <param name="Drop">True if <c>/a</c> and <c>a</c> name the same object.</param>
public sealed record SlashSetting(string Bucket, bool Drop);
