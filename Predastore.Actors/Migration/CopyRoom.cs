using Predastore.Actors.Metadata;

namespace Predastore.Actors.Migration;

/// <summary>Whether a version may be copied now.</summary>
internal enum CopyVerdict
{
    Copy,

    /// <summary>This version is too large, but others may fit.</summary>
    Skip,

    Pause,
}

/// <summary>
/// Keeps the copy from taking the space that clients need. Without a consent to delete at the source, it stops where the disks
/// become low on space. With one, it continues almost until they are full, but only one batch ahead of the deletion. The disks
/// are measured often, and what was admitted since is subtracted. One caller admits at a time; the other members are thread-safe.
/// </summary>
internal sealed class CopyRoom(IMigrationCluster? cluster, TimeProvider time)
{
    private const ulong SmallBytesMax = 128 << 10;

    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(2), Poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private volatile SpacePlan? _plan;
    private IReadOnlyList<MigrationRow> _migrations = [];
    private long _measuredAt, _writingBytes, _unmeasuredBytes, _aheadBytes;

    /// <summary>As of the last measurement; null if no migration is running, or the size of the disks is not known.</summary>
    public SpacePlan? Plan => _plan;

    /// <summary>Measures the disks for all running migrations.</summary>
    public async Task MeasureAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
    {
        (_migrations, _unmeasuredBytes) = (migrations, Interlocked.Read(ref _writingBytes));
        _plan = cluster is null || migrations.Count == 0
            ? null
            : await cluster.PlanAsync(migrations, cancel).ConfigureAwait(false);
        _measuredAt = time.GetTimestamp();
    }

    /// <summary>
    /// Waits a moment for room, if the source is being deleted. After a copy, pass its bytes to <see cref="OnWritten"/>.
    /// </summary>
    public async Task<(CopyVerdict Verdict, long Bytes)> AdmitAsync(VersionRow row, Consent? consent, CancellationToken cancel)
    {
        for (long started = time.GetTimestamp(); ;)
        {
            if (time.GetElapsedTime(_measuredAt) >= AgeMax)
                await MeasureAsync(_migrations, cancel).ConfigureAwait(false);
            if (_plan is not { } plan)
                return (CopyVerdict.Copy, 0);
            bool isCopied = row.Size <= SmallBytesMax && consent is not { SavesSpace: true };
            long bytes = plan.BytesPerVersion + (long)(row.Size * (isCopied ? plan.SmallFactor : 1));
            long ahead = Interlocked.Read(ref _aheadBytes), room = consent is null ? plan.Room : plan.WorkingRoom;
            bool isBelowMark = _unmeasuredBytes + bytes <= plan.Room;
            if (isBelowMark || (_unmeasuredBytes + bytes <= room && (ahead == 0 || ahead + bytes <= plan.BatchBytes)))
            {
                _unmeasuredBytes += bytes;
                Interlocked.Add(ref _writingBytes, bytes);
                Interlocked.Add(ref _aheadBytes, isBelowMark ? 0 : bytes);
                return (CopyVerdict.Copy, bytes);
            }

            bool mayChange = _unmeasuredBytes > 0 || (consent is not null && ahead > 0);
            if (!mayChange || time.GetElapsedTime(started) > WaitMax)
                return (bytes > room && room > plan.BytesPerVersion && !mayChange ? CopyVerdict.Skip : CopyVerdict.Pause, 0);
            await Task.Delay(Poll, time, cancel).ConfigureAwait(false);
            await MeasureAsync(_migrations, cancel).ConfigureAwait(false);
        }
    }

    public void OnWritten(long bytes) => Interlocked.Add(ref _writingBytes, -bytes);

    /// <summary>The deletion has dealt with what was copied, so the next batch may follow.</summary>
    public void OnDeletionCaughtUp() => Interlocked.Exchange(ref _aheadBytes, 0);
}
