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
/// are measured often, and what was admitted since is subtracted. Thread-safe.
/// </summary>
internal sealed class CopyRoom(IMigrationCluster? cluster, TimeProvider time)
{
    private const ulong SmallBytesMax = 128 << 10;

    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(2), Poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private volatile Measurement _last = new([], null, 0, 0);

    // The first two only grow, so that a measurement can run while other remotes are admitted.
    private long _admittedBytes, _writtenBytes, _aheadBytes;

    /// <summary>As of the last measurement; null if no migration is running, or the size of the disks is not known.</summary>
    public SpacePlan? Plan => _last.Plan;

    /// <summary>Measures the disks for all running migrations.</summary>
    public async Task<SpacePlan?> MeasureAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
    {
        long writtenBytes = Interlocked.Read(ref _writtenBytes);
        SpacePlan? plan = cluster is null || migrations.Count == 0
            ? null
            : await cluster.PlanAsync(migrations, cancel).ConfigureAwait(false);
        _last = new(migrations, plan, writtenBytes, time.GetTimestamp());
        return plan;
    }

    /// <summary>
    /// Waits a moment for room, if the source is being deleted. After a copy, pass its bytes to <see cref="OnWritten"/>.
    /// </summary>
    public async Task<(CopyVerdict Verdict, long Bytes)> AdmitAsync(VersionRow row, Consent? consent, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        if (time.GetElapsedTime(_last.At) >= AgeMax)
            await MeasureAsync(_last.Migrations, cancel).ConfigureAwait(false);
        while (true)
        {
            if (TryAdmit(row, consent, mayWait: time.GetElapsedTime(started) <= WaitMax) is { } result)
                return result;
            await Task.Delay(Poll, time, cancel).ConfigureAwait(false);
            await MeasureAsync(_last.Migrations, cancel).ConfigureAwait(false);
        }
    }

    public void OnWritten(long bytes) => Interlocked.Add(ref _writtenBytes, bytes);

    /// <summary>The deletion has dealt with what was copied, so the next batch may follow.</summary>
    public void OnDeletionCaughtUp()
    {
        lock (_lock)
            _aheadBytes = 0;
    }

    // Null if waiting may help.
    private (CopyVerdict, long)? TryAdmit(VersionRow row, Consent? consent, bool mayWait)
    {
        if (_last is not { Plan: { } plan } last)
            return (CopyVerdict.Copy, 0);
        bool isCopied = row.Size <= SmallBytesMax && consent is not { SavesSpace: true };
        long bytes = plan.BytesPerVersion + (long)(row.Size * (isCopied ? plan.SmallFactor : 1));
        long room = consent is null ? plan.Room : plan.WorkingRoom;
        lock (_lock)
        {
            long unmeasured = _admittedBytes - last.WrittenBytes;
            bool isBelowMark = unmeasured + bytes <= plan.Room;
            if (isBelowMark || (unmeasured + bytes <= room && (_aheadBytes == 0 || _aheadBytes + bytes <= plan.BatchBytes)))
            {
                (_admittedBytes, _aheadBytes) = (_admittedBytes + bytes, _aheadBytes + (isBelowMark ? 0 : bytes));
                return (CopyVerdict.Copy, bytes);
            }

            // Only the deletion makes room. Fetches that run, also those of other remotes, cannot make a version fit.
            bool awaitsDeletion = consent is not null && _aheadBytes > 0;
            if (bytes > room && room > plan.BytesPerVersion && !awaitsDeletion)
                return (CopyVerdict.Skip, 0);
            return mayWait && (unmeasured > 0 || awaitsDeletion) ? null : (CopyVerdict.Pause, 0);
        }
    }

    // The plan accounts for at least the bytes that had been written when it was requested.
    private sealed record Measurement(IReadOnlyList<MigrationRow> Migrations, SpacePlan? Plan, long WrittenBytes, long At);
}
