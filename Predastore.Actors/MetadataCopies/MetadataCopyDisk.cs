using System.Collections.Concurrent;
using System.Collections.Immutable;
using Predastore.Actors.Backups.Repositories;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.MetadataCopies;

/// <summary>A data disk that is open and registered, and has not failed by its <see cref="DiskHealth"/>.</summary>
internal sealed record DataDisk(uint Id, string Directory, Guid Uuid);

/// <summary>
/// The metadata copies on one data disk. Each operation runs on the queue of that disk, so a hung disk does not block the
/// others. After a failure the disk is scanned again before the next write. One round of the <see cref="MetadataCopyWorker"/>,
/// one <see cref="MetadataCopyWriter"/> and one scrub may use it concurrently.
/// </summary>
internal sealed class MetadataCopyDisk(MetadataCopyServices services, DataDisk disk)
{
    // Larger copies are verified by the scrub instead, so that they resume immediately after a start.
    private const long VerifiedAtStartBytesMax = 64 << 20;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5), SnapshotBackoffMax = 128 * RetryAfter;

    private readonly ConcurrentDictionary<string, string> _damaged = [];
    private ImmutableList<MetadataCopyHandle> _copies = [];
    private Task _call = Task.CompletedTask;
    private long? _calledAt;
    private long _snapshotFailedAt, _snapshotRoomBytes;
    private int _snapshotFailures;
    private volatile bool _isScanned;

    public DataDisk Disk => disk;

    public DiskQueue Queue { get; } = DiskQueue.Of(disk.Directory);

    public ImmutableList<MetadataCopyHandle> Copies => _copies;

    /// <summary>As of the last operation.</summary>
    public SpaceBudget Budget { get; private set; }

    /// <summary>The last failure, until the disk has a current copy again.</summary>
    public string? Fault { get; private set; }

    /// <summary>True if the disk has been scanned, and no operation is running.</summary>
    public bool IsReady => _call.IsCompleted && _isScanned;

    /// <summary>False during the backoff after a failed snapshot, because each attempt reads all the metadata.</summary>
    public bool TakesSnapshot => _snapshotFailures == 0 || services.Time.GetElapsedTime(_snapshotFailedAt) >= SnapshotBackoff;

    /// <summary>True if the disk works, and has a healthy copy or can get one.</summary>
    public bool IsUsable => !IsUnreadable && (TakesSnapshot || _copies.Exists(copy => copy.IsHealthy));

    // A snapshot that did not fit is worth another attempt as soon as there is much more room.
    private TimeSpan SnapshotBackoff => Budget.Room(SpaceUse.Maintenance) > 2 * _snapshotRoomBytes
        ? RetryAfter
        : ExponentialBackoff.Delay(_snapshotFailures - 1, RetryAfter, SnapshotBackoffMax);

    private bool IsUnreadable => !_isScanned && Fault is not null;

    /// <summary>Finds the copies on the disk: once at the start, and again after a failure. Updates the budget.</summary>
    public Task ScanAsync(CancellationToken cancel)
    {
        if (_calledAt is { } at && services.Time.GetElapsedTime(at) < RetryAfter)
            return Task.CompletedTask;
        if (!_isScanned)
            return CallAsync(Scan, cancel);
        return _snapshotFailures > 0 ? CallAsync(static () => { }, cancel) : Task.CompletedTask;
    }

    public Task AppendAsync(
        IEnumerable<MetadataCopyHandle> copies, List<LogBlock> blocks, CancellationToken cancel) => CallAsync(() =>
    {
        foreach (MetadataCopyHandle copy in copies)
        {
            try
            {
                copy.Stored.Log.Append(blocks);
            }
            catch (IOException error) when (error is not DiskFullException)
            {
                // After a failed sync, the page cache may show blocks that the disk lacks.
                _damaged[copy.Stored.Name] = error.Message;
                throw;
            }
        }
    }, cancel);

    public Task DeleteAsync(MetadataCopyHandle copy, CancellationToken cancel) => CallAsync(() => Delete(copy), cancel);

    /// <summary>Deletes a copy before its replacement exists, but only if another current one on this disk is intact.</summary>
    public Task MakeRoomAsync(MetadataCopyHandle copy, CancellationToken cancel) => CallAsync(() =>
    {
        MetadataCopyHandle[] others = [.. _copies.Where(other => other != copy && other.IsCurrent)];
        Scrub(cancel);
        if (Array.Exists(others, other => other.IsHealthy))
            Delete(copy);
    }, cancel);

    /// <summary>True if so many new copies fit beside the present ones, judging by their size.</summary>
    public bool HasRoomFor(int copies) => _copies.TrueForAll(
        copy => Budget.Allows(SpaceUse.Maintenance, copies * (copy.Stored.RowsBytes + copy.Stored.Log.Bytes)));

    /// <summary>Verifies all copies, on the caller's thread.</summary>
    public void Scrub(CancellationToken cancel)
    {
        foreach (MetadataCopyHandle copy in _copies.Where(copy => copy.Stored.Damage is null))
        {
            copy.Stored.Verify(cancel);
            if (copy.Stored.Damage is { } damage && _copies.Contains(copy))
                Log.Damaged(services.Log, copy.Stored.Directory, _damaged[copy.Stored.Name] = damage);
        }
    }

    /// <summary>Creates an unfinished copy; null if the disk fails.</summary>
    public async Task<MetadataCopyHandle?> BeginAsync(MetadataCopyEnd start, RowsKey key, CancellationToken cancel)
    {
        MetadataCopy? stored = null;
        _snapshotRoomBytes = Budget.Room(SpaceUse.Maintenance);
        if (!await WriteSnapshotAsync(0, () => stored = MetadataCopy.Begin(services.Disk, disk.Directory, start), cancel)
            .ConfigureAwait(false))
            return null;
        var copy = new MetadataCopyHandle(this, stored!) { State = MetadataCopyState.Following, Key = key };
        ImmutableInterlocked.Update(ref _copies, copies => copies.Add(copy));
        return copy;
    }

    /// <summary>Writes part of a snapshot, unless that would use up the space that the journal and deletions need.</summary>
    public async Task<bool> WriteSnapshotAsync(int bytes, Action write, CancellationToken cancel)
    {
        try
        {
            // The other disks of the snapshot wait for each part, so the wait is limited even if the disk advances.
            return await Queue.RunAsync(() =>
            {
                SpaceBudget budget = Budget = SpaceBudget.Of(services.Disk, disk.Directory);
                if (!budget.Allows(SpaceUse.Maintenance, bytes))
                    throw new IOException($"{disk.Directory} has too little free space for a new metadata copy");
                write();
                return true;
            }, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or DiskTimeoutException)
        {
            _snapshotFailedAt = services.Time.GetTimestamp();
            Interlocked.Increment(ref _snapshotFailures);
            Fail(error);
            return false;
        }
    }

    public void ForgetFailures() => (Fault, _snapshotFailures) = (null, 0);

    /// <summary>Ends all writes to its copies.</summary>
    public void Close()
    {
        Stop(_copies);
        services.Ledger?.Remove(this);
    }

    private static void Stop(ImmutableList<MetadataCopyHandle> copies)
        => copies.ForEach(copy => copy.State = MetadataCopyState.Stopped);

    private void Delete(MetadataCopyHandle copy)
    {
        copy.State = MetadataCopyState.Stopped;
        copy.Stored.Delete();
        _damaged.TryRemove(copy.Stored.Name, out _);
        ImmutableInterlocked.Update(ref _copies, copies => copies.Remove(copy));
    }

    private void Measure()
    {
        Budget = SpaceBudget.Of(services.Disk, disk.Directory);
        if (_copies.Exists(copy => copy.State != MetadataCopyState.Stopped))
            services.Ledger?.Set(this, new SpaceClaim(ClaimKind.Copy, Budget.Space, 0));
        else
            services.Ledger?.Remove(this);
    }

    private void Scan()
    {
        IReadOnlyList<MetadataCopy> found = MetadataCopy.On(services.Disk, disk.Directory);
        foreach (MetadataCopy copy in found.Where(copy => !copy.IsUnfinished))
        {
            copy.Damage ??= _damaged.GetValueOrDefault(copy.Name);
            if (_copies.IsEmpty && copy.RowsBytes + copy.Log.Bytes <= VerifiedAtStartBytesMax)
                copy.Verify(CancellationToken.None);
            if (copy.Damage is { } damage && _damaged.TryAdd(copy.Name, damage))
                Log.Damaged(services.Log, copy.Directory, damage);
        }

        Stop(Interlocked.Exchange(ref _copies, [.. found.Select(copy => new MetadataCopyHandle(this, copy))]));
        _isScanned = true;
    }

    // A slow call continues after this returns, and further calls are skipped until it ends.
    private async Task CallAsync(Action call, CancellationToken cancel)
    {
        if (!_call.IsCompleted)
            return;
        _calledAt = services.Time.GetTimestamp();
        _call = Queue.Call(() =>
        {
            try
            {
                call();
                Measure();
            }
            catch (Exception error)
            {
                // It is unknown what has reached the disk, so scan it again before the next write.
                _isScanned = false;
                Close();
                Fail(error);
            }
        });
        await _call.WaitAsync(DiskDeadlines.Look, services.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
    }

    private void Fail(Exception error)
    {
        if (Fault is null)
            Log.NotWritten(services.Log, disk.Id, error.Message);
        Fault = error.Message;
    }
}
