namespace Predastore.Actors.Metadata;

/// <content>The limits of a rewind window.</content>
public sealed partial class RewindSetting
{
    /// <summary>The window of a new store.</summary>
    public const uint DefaultSeconds = 24 * 60 * 60;

    /// <summary>The longest window.</summary>
    public const uint SecondsMax = 365 * DefaultSeconds;
}

/// <content>When history expires.</content>
public sealed partial class RewindCounters
{
    /// <summary>The most time that one tick counts. It bounds how outdated the age in a new row can be.</summary>
    public const long TickMsMax = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>True if something is older than the window.</summary>
    public bool HasExpired(RewindTime time, uint keepSeconds, long nowMs)
    {
        long keepMs = keepSeconds * TimeSpan.MillisecondsPerSecond, ageMs = Clock.AgeMs - time.AgeMs;
        // What a wrong clock has dated in the future expires by its age alone, which runs at most twice too fast.
        return ageMs >= 2 * (keepMs + TickMsMax) || (ageMs >= keepMs && nowMs - time.WallMs >= keepMs);
    }
}

/// <summary>The positions in the <see cref="Sums"/> of the buckets that have a window. They are stored.</summary>
internal enum RewindSum { Buckets, DeletedBuckets, SuspendedBuckets, LockedRows, LockedBytes }

/// <content>The states of a bucket's history.</content>
public sealed partial class RewindRow
{
    private const long MetadataBytesPerRow = 600;

    /// <summary>An estimate of the space that the history takes, before compression and erasure coding.</summary>
    public long Weight => WeightOf(Bytes, Rows);

    /// <summary>True while a migration keeps the history from being recorded, as it does below feature level 7.</summary>
    public bool IsMigrating => GapUntil == ulong.MaxValue;

    /// <summary>The lowest log index at which the whole bucket can be read.</summary>
    internal ulong EarliestIndex => Math.Max(Horizon, CompleteFrom);

    internal bool IsOn => Setting.KeepSeconds > 0;

    internal bool IsRecording => IsOn && !IsMigrating;

    /// <summary>Until when the window has lost history to an eviction; 0 if it never had.</summary>
    internal long EvictedUntilMs => EvictedMs > 0 ? EvictedMs + (Setting.KeepSeconds * TimeSpan.MillisecondsPerSecond) : 0;

    /// <summary>Until when the status has to look at this bucket by itself.</summary>
    internal long NoticeUntilMs => Pending is null ? EvictedUntilMs : long.MaxValue;

    /// <summary>What a bucket that has a window adds to the sums, by <see cref="RewindSum"/>.</summary>
    internal Sums ToSums() => new Sums().AddAt(
        0, Deleted is null ? 1 : 0, Deleted is null ? 0 : 1, IsMigrating && Deleted is null ? 1 : 0,
        Setting.Locked ? Rows : 0, Setting.Locked ? Bytes : 0);

    internal static long WeightOf(long bytes, long rows) => bytes + (rows * MetadataBytesPerRow);

    /// <summary>Leaves out of the rows and bytes what restores have displaced, while the last of that is protected.</summary>
    internal RewindRow WithoutProtected(RewindCounters counters, long nowMs)
        => Displaced is null || counters.HasExpired(Displaced, PastRow.RestoreProtectionSeconds, nowMs)
            ? this
            : new(this)
            {
                Rows = Rows - DisplacedRows,
                Bytes = Bytes - DisplacedBytes,
                SavedBytes = SavedBytes - DisplacedSavedBytes,
            };

    /// <summary>Adds a history row to the sums, or with a sign of -1 takes it away.</summary>
    internal void Count(PastRow row, int sign)
    {
        Rows += sign;
        EvictedRows += row.Evicted ? sign : 0;
        DisplacedRows += row.ByRestore ? sign : 0;
        AddBytes(sign * row.CountedBytes, row.ByRestore);
    }

    /// <summary>The same for data that only the history keeps.</summary>
    internal void Count(HeldRow held, int sign)
    {
        AddBytes(sign * held.Bytes, held.ByRestore);
        SavedBytes += sign * held.SavedBytes;
        DisplacedSavedBytes += held.ByRestore ? sign * held.SavedBytes : 0;
    }

    private void AddBytes(long bytes, bool byRestore)
        => (Bytes, DisplacedBytes) = (Bytes + bytes, DisplacedBytes + (byRestore ? bytes : 0));

    internal bool IsPendingDue(RewindCounters counters, long nowMs)
        => Pending is not null && counters.HasExpired(PendingSince, Setting.KeepSeconds, nowMs);

    internal bool IsBucketExpired(RewindCounters counters, long nowMs)
        => Deleted is not null && Rows == 0 && (!IsOn || counters.HasExpired(Deleted, Setting.KeepSeconds, nowMs));

    internal bool IsRowExpired(ulong until, RewindTime time, RewindCounters counters, long nowMs)
        => until <= Horizon || counters.HasExpired(time, Setting.KeepSeconds, nowMs);
}

/// <content>What the expiry job has to do.</content>
public sealed partial class RewindBucket
{
    /// <summary>True if an <see cref="ExpireRewind"/> would change something, unless a restore holds the history.</summary>
    public bool IsDue(RewindCounters counters, long nowMs)
        => Row.IsPendingDue(counters, nowMs) || Row.IsBucketExpired(counters, nowMs)
            || (Oldest is not null && Row.IsRowExpired(OldestUntil, Oldest, counters, nowMs));
}

/// <content>What a history row costs.</content>
public sealed partial class PastRow
{
    /// <summary>The principal of the changes that lifecycle rules make.</summary>
    public const string LifecyclePrincipal = "s3.amazonaws.com";

    /// <summary>How long eviction spares what a restore has replaced or deleted. A shorter window still expires it.</summary>
    public const uint RestoreProtectionSeconds = 60 * 60;

    /// <summary>True if the row only records a change for the log. It has no data, and is visible at no log index.</summary>
    public bool IsLogOnly => Cause is PastCause.DeleteMarker or PastCause.NewVersion;

    /// <summary>
    /// Its part of <see cref="RewindRow.Bytes"/>, without what a <see cref="HeldRow"/> counts. After an update, a rename or a
    /// copy onto itself, a later version has the same shards.
    /// </summary>
    internal long CountedBytes
        => (long)(IsCounted || Evicted || SharesData || IsLogOnly || Cause is PastCause.Updated or PastCause.Renamed
            ? Version.Inline?.Size ?? 0
            : Version.Size);

    /// <summary>An estimate of the space that it takes on each metadata replica.</summary>
    internal long MetadataBytes => RewindRow.WeightOf((long)(Version.Inline?.Size ?? 0), 1);
}

/// <summary>What an <see cref="EvictionPass"/> does.</summary>
internal static class EvictionPassExtensions
{
    public static bool DeletesRows(this EvictionPass pass) => pass is EvictionPass.SupersededRows or EvictionPass.AllRows;
}
