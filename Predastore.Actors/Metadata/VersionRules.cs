namespace Predastore.Actors.Metadata;

/// <summary>
/// Decides whether a version from outside may be stored: from a backup, a replication stream or the source of a migration. Its
/// sender can make up every field. Invariant: an admitted version breaks no listing, lies below every later write, and raises the
/// hybrid clock by at most <see cref="AheadMaxMs"/>. Each rule holds for all that a release has written, so that backups restore.
/// The gateway applies the rules at every feature level, and the state machine too from <see cref="Feature.VersionRules"/>.
/// A defect is worded to follow "it", and is null if there is none.
/// </summary>
public static class VersionRules
{
    /// <summary>A timestamp that is further ahead would win every race until its time comes.</summary>
    public const long AheadMaxMs = 15 * 60_000;

    /// <summary>The end of the year 9999.</summary>
    public const long TimeMaxMs = 253_402_300_799_999;

    private const int IdBytesMax = 1024, TokenBytesMax = 128;

    /// <summary>True for short, printable ASCII, which can be returned to clients in headers and XML.</summary>
    public static bool IsPlain(string text, int bytesMax)
        => text.Length <= bytesMax && !text.AsSpan().ContainsAnyExceptInRange(' ', '~');

    /// <summary>The defect of an entry in the listing of another store.</summary>
    public static string? DefectOf(ListedVersion listed)
        => DefectOfTime(listed.ModifiedMs) ?? DefectOfNames(listed.Id, listed.Etag, listed.StorageClass);

    /// <summary>The defect of a version, apart from its timestamps.</summary>
    internal static string? DefectOf(VersionRow row)
        => BasicDefectOf(row) ?? DefectOfNames(row.ForeignId, row.Etag, row.Attributes?.StorageClass ?? "")
            ?? DefectOf(row.Checksum?.Algorithm)
            ?? DefectOfDate(row.Local?.Retention) ?? DefectOfDate(row.Local?.SourceRetention)
            ?? (row is { IsNull: true, ForeignId.Length: > 0 } or { ForeignId: VersionId.Null } ? "has two version IDs" : null);

    /// <summary>The defect of the checksum algorithm of a version, a multipart upload or a part.</summary>
    internal static string? DefectOf(ChecksumAlgorithm? algorithm)
        => algorithm is null or ChecksumAlgorithm.ChecksumNone || ChecksumHash.BytesOf(algorithm.Value) > 0
            ? null
            : "has an unknown checksum algorithm";

    /// <summary>The defect of a version from a backup of this cluster, whose clock has met all its timestamps.</summary>
    internal static string? DefectOfRestored(VersionRow row, long nowMs, Counters own)
    {
        if (DefectOf(row) is { } defect)
            return defect;
        return AheadMs(row, nowMs + AheadMaxMs, own) is null
            ? null
            : "has a timestamp more than 15 minutes ahead of this cluster's clock. If the clock is correct, and the cluster was "
                + $"recovered from older metadata than the backup has, run {StampClock.ResetCommand}";
    }

    /// <summary>
    /// True for a position in the last band that is beyond this cluster's clock, so that it hides all later writes. The clock
    /// has met every other stored timestamp, and no release takes such a replica. So only a forged restore below
    /// <see cref="Feature.VersionRules"/> can have stored it.
    /// </summary>
    internal static bool IsForged(Position position, long nowMs, Counters own)
        => Stamp.TicksOf(position) is >= Stamp.ResetTicks and var ticks
            && ticks > Math.Max(StampClock.TicksAt(own, nowMs + AheadMaxMs), own.Stamp);

    /// <summary>The rules that the state machine applies to a replica at every feature level. They must not change.</summary>
    internal static bool IsWellFormedReplica(VersionRow row)
        => BasicDefectOf(row) is null && row is { Size: <= 5UL << 40, Parts: <= 10_000 };

    /// <summary>The time of the row's newest stamp, if that is beyond a limit and beyond the clock of this cluster.</summary>
    internal static long? AheadMs(VersionRow row, long limitMs, Counters own)
    {
        ulong newest = VersionMerge.StampsOf(row).Max(stamp => Stamp.TicksOf(stamp));
        return newest > Math.Max(StampClock.TicksAt(own, limitMs), own.Stamp) ? StampClock.MsOf(own, newest) : null;
    }

    private static string? BasicDefectOf(VersionRow row) => row switch
    {
        not { Position.Index: > 0 } => "has no position",
        { Remote: not null } => "has its data in the source of a migration",
        { DeleteMarker: true } and not { Size: 0, Inline: null } => "is a delete marker with data",
        _ => DefectOfTime(row.ModifiedMs) ?? DefectOf(row.Retention),
    };

    private static string? DefectOf(Retention? retention)
        => retention is null or { UntilMs: >= 0 and <= TimeMaxMs, Mode: LockMode.LockGovernance or LockMode.LockCompliance }
            ? null
            : "has a retention with an invalid mode or date";

    private static string? DefectOfDate(Retention? retention)
        => retention?.UntilMs > TimeMaxMs ? "has a retention beyond the year 9999" : null;

    private static string? DefectOfTime(long modifiedMs)
        => modifiedMs is >= 0 and <= TimeMaxMs ? null : "has a modification time outside the years 1970 to 9999";

    private static string? DefectOfNames(string id, string etag, string storageClass)
        => IsPlain(id, IdBytesMax) && IsPlain(etag, TokenBytesMax) && IsPlain(storageClass, TokenBytesMax)
            ? null
            : "has a version ID, ETag or storage class that is too long or not ASCII";
}
