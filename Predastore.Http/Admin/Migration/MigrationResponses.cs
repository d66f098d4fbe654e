using Predastore.Http.Admin.Users;

namespace Predastore.Http.Admin.Migration;

/// <summary>What a start has done.</summary>
/// <param name="Started">The buckets whose move has begun now.</param>
/// <param name="Known">The buckets whose move had begun or ended before.</param>
/// <param name="Refused">The buckets that cannot move.</param>
/// <param name="Imported">What became of users and settings.</param>
public sealed record MigrationStarted(
    IReadOnlyList<string> Started,
    IReadOnlyList<string> Known,
    IReadOnlyList<RefusedBucket> Refused,
    IReadOnlyList<ImportResult> Imported,
    IReadOnlyList<string> Warnings);

/// <summary>A bucket that cannot move, and why.</summary>
public sealed record RefusedBucket(string Bucket, string Reason);

/// <summary>Moves, by the names of their buckets.</summary>
/// <param name="SecondsLeft">Until all bytes are here, at the speed of the last minutes; null while that is not known.</param>
/// <param name="Warnings">What the action has noticed.</param>
public sealed record MigrationStatus(IReadOnlyList<MigratedBucket> Buckets, long? SecondsLeft, IReadOnlyList<string> Warnings);

/// <summary>The move of one bucket.</summary>
/// <param name="Phase"><c>copying</c>, <c>cut</c>, <c>finishing</c>, <c>ending</c>, <c>done</c> or <c>cancelled</c>.</param>
public sealed record MigratedBucket(string Bucket, string Remote, string Phase)
{
    /// <summary>When the move began.</summary>
    public DateTimeOffset Started { get; init; }

    /// <summary>Since when clients write here.</summary>
    public DateTimeOffset? Cut { get; init; }

    /// <summary>When the move ended.</summary>
    public DateTimeOffset? Ended { get; init; }

    /// <summary>False until every key was listed once. The figures still grow until then.</summary>
    public bool Listed { get; init; }

    /// <summary>Versions of the old store that the bucket has now, without delete markers.</summary>
    public long Versions { get; init; }

    /// <summary>Delete markers of the old store that the bucket has now.</summary>
    public long DeleteMarkers { get; init; }

    /// <summary>The size of those versions.</summary>
    public long Bytes { get; init; }

    /// <summary>Versions whose bytes are still in the old store.</summary>
    public long VersionsLeft { get; init; }

    /// <summary>The size of those.</summary>
    public long BytesLeft { get; init; }

    /// <summary>Versions whose bytes are here, and whose tags and locks are read again after the cut.</summary>
    public long Unchecked { get; init; }

    /// <summary>Versions whose last try failed. The report names them.</summary>
    public long Failing { get; init; }

    /// <summary>Versions that had no MD5 and no checksum, so that only their size was compared.</summary>
    public long SizeOnly { get; init; }

    /// <summary>Lines of the report.</summary>
    public long Notes { get; init; }

    /// <summary>True if only the current objects of the source migrate.</summary>
    public bool CurrentOnly { get; init; }

    /// <summary>True while a second listing of the source is compared, or waits for its turn.</summary>
    public bool Verifying { get; init; }

    /// <summary>The result of the final verification; null until it is complete.</summary>
    public VerifiedCounts? Verified { get; init; }

    /// <summary>True if only failing versions or mismatches keep the move from its end.</summary>
    public bool Stuck { get; init; }

    /// <summary>Bytes a second that came lately.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>Bytes a second for all buckets of the remote together; 0 is no limit.</summary>
    public long Limit { get; init; }

    /// <summary>Why the old store cannot be used now.</summary>
    public string? Error { get; init; }
}

/// <summary>How a second listing of the source compares with the bucket.</summary>
/// <param name="Objects">Current objects that the source lists.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Same">Those that have migrated with the same size and ETag.</param>
/// <param name="SameBytes">Their size.</param>
public sealed record VerifiedCounts(long Objects, long Bytes, long Same, long SameBytes)
{
    /// <summary>Objects that clients have replaced or deleted here since the cutover.</summary>
    public long Superseded { get; init; }

    /// <summary>Objects whose bytes the source does not send.</summary>
    public long Unreadable { get; init; }

    /// <summary>Further objects that both stores have, and that the listing hides.</summary>
    public long Unlisted { get; init; }

    /// <summary>Versions that the first listing omitted after the cutover, and that the verification has fetched.</summary>
    public long Recovered { get; init; }

    /// <summary>Differences that remain. The report names them.</summary>
    public long Mismatches { get; init; }
}

/// <summary>What a read of the keys has found.</summary>
/// <param name="Found">How many are here now.</param>
/// <param name="Missing">Those that neither store has.</param>
public sealed record KeysFound(long Found, IReadOnlyList<string> Missing);

/// <summary>A page of the report.</summary>
/// <param name="Buckets">On the first page only.</param>
/// <param name="Next">Null on the last page.</param>
public sealed record MigrationReport(IReadOnlyList<MigratedBucket> Buckets, IReadOnlyList<ReportLine> Lines, string? Next);

/// <summary>Something that did not carry over, or not as it was.</summary>
/// <param name="Kind">
/// <c>setting</c>, <c>unreadable</c>, <c>dropped</c>, <c>late write</c>, <c>late write lost</c>, <c>mismatch</c> or
/// <c>changed</c>.
/// </param>
/// <param name="Bucket">Null for users, keys, groups and policies.</param>
/// <param name="Name">The key of an object, or what it is about, such as <c>user ann</c>. Null for a setting of a bucket.</param>
public sealed record ReportLine(string Kind, string? Bucket, string? Name, string? VersionId, string Text);

/// <summary>What a bucket does with the leading slashes of keys.</summary>
/// <param name="Drop">True if <c>/a</c> and <c>a</c> name the same object.</param>
public sealed record SlashSetting(string Bucket, bool Drop);
