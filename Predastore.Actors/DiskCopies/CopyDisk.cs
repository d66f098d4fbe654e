using System.Collections.Concurrent;
using System.Collections.Immutable;
using Predastore.Actors.Backups.Repositories;
using Predastore.Shards.Disk;

namespace Predastore.Actors.DiskCopies;

/// <summary>A data disk that the node has opened and registered.</summary>
internal sealed record DataDisk(uint Id, string Directory, Guid Uuid);

/// <summary>
/// The copies on one data disk. Each call to the disk has a thread of its own, so a disk that hangs does not stop the others.
/// One round of the <see cref="CopyKeeper"/>, one <see cref="SnapshotCopier"/> and one scrub may use it at the same time.
/// </summary>
internal sealed class CopyDisk(CopyParts parts, DataDisk disk)
{
    public static readonly TimeSpan HangsAfter = TimeSpan.FromSeconds(30);

    // Larger copies are left to the scrub, so that they continue at once after a start.
    private const long VerifiedAtStartBytesMax = 64 << 20;
    private const long ReserveBytesMax = 1L << 30;

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, string> _damaged = [];
    private ImmutableList<KeptCopy> _copies = [];
    private Task _call = Task.CompletedTask, _hungSnapshot = Task.CompletedTask;
    private long? _calledAt;
    private long _snapshotFailedAt;
    private int _snapshotFailures;
    private volatile bool _isRead;

    public DataDisk Disk => disk;

    public ImmutableList<KeptCopy> Copies => _copies;

    public long TotalBytes { get; private set; }

    /// <summary>The last failure, until the disk has a current copy again.</summary>
    public string? Fault { get; private set; }

    /// <summary>True if its copies are known, and no call is running.</summary>
    public bool IsReady => _call.IsCompleted && _isRead;

    /// <summary>False for a while after a failed snapshot, because each attempt reads all the metadata.</summary>
    public bool TakesSnapshot => _hungSnapshot.IsCompleted && (_snapshotFailures == 0
        || parts.Time.GetElapsedTime(_snapshotFailedAt) >= RetryAfter * (1 << Math.Min(_snapshotFailures - 1, 7)));

    public bool IsUsable => (_isRead || Fault is null) && (_call.IsCompleted || SinceCall < HangsAfter)
        && (TakesSnapshot || _copies.Exists(copy => copy.IsHealthy));

    private TimeSpan SinceCall => _calledAt is { } at ? parts.Time.GetElapsedTime(at) : TimeSpan.MaxValue;

    /// <summary>Finds the copies: at first, and again after a failure.</summary>
    public Task ReadAsync(CancellationToken cancel) => _isRead || SinceCall < RetryAfter ? Task.CompletedTask : CallAsync(() =>
    {
        TotalBytes = parts.Disk.Space(disk.Directory).TotalBytes;
        IReadOnlyList<StoredCopy> found = StoredCopy.On(parts.Disk, disk.Directory);
        foreach (StoredCopy copy in found.Where(copy => !copy.IsUnfinished))
        {
            copy.Damage ??= _damaged.GetValueOrDefault(copy.Name);
            if (_copies.IsEmpty && copy.RowsBytes + copy.Log.Bytes <= VerifiedAtStartBytesMax)
                copy.Verify(CancellationToken.None);
            if (copy.Damage is { } damage && _damaged.TryAdd(copy.Name, damage))
                Log.Damaged(parts.Log, copy.Directory, damage);
        }

        Stop(Interlocked.Exchange(ref _copies, [.. found.Select(copy => new KeptCopy(this, copy))]));
        _isRead = true;
    }, cancel);

    public Task AppendAsync(IEnumerable<KeptCopy> copies, List<LogBlock> blocks, CancellationToken cancel) => CallAsync(() =>
    {
        foreach (KeptCopy copy in copies)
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

    public Task DeleteAsync(KeptCopy copy, CancellationToken cancel) => CallAsync(() =>
    {
        copy.State = CopyState.Stopped;
        copy.Stored.Delete();
        _damaged.TryRemove(copy.Stored.Name, out _);
        ImmutableInterlocked.Update(ref _copies, copies => copies.Remove(copy));
    }, cancel);

    /// <summary>Reads all copies, on the caller's thread.</summary>
    public void Scrub(CancellationToken cancel)
    {
        foreach (KeptCopy copy in _copies.Where(copy => copy.Stored.Damage is null))
        {
            copy.Stored.Verify(cancel);
            if (copy.Stored.Damage is { } damage && _copies.Contains(copy))
                Log.Damaged(parts.Log, copy.Stored.Directory, _damaged[copy.Stored.Name] = damage);
        }
    }

    /// <summary>Creates an unfinished copy; null if the disk fails.</summary>
    public async Task<KeptCopy?> BeginAsync(CopyEnd start, RowsKey key, CancellationToken cancel)
    {
        StoredCopy? stored = null;
        if (!await WriteSnapshotAsync(0, () => stored = StoredCopy.Begin(parts.Disk, disk.Directory, start), cancel)
            .ConfigureAwait(false))
            return null;
        var copy = new KeptCopy(this, stored!) { State = CopyState.Following, Key = key };
        ImmutableInterlocked.Update(ref _copies, copies => copies.Add(copy));
        return copy;
    }

    /// <summary>Writes a part of a snapshot, unless that takes the room that the journal and deletions need.</summary>
    public async Task<bool> WriteSnapshotAsync(int bytes, Action write, CancellationToken cancel)
    {
        Task<bool> call = DiskThread.Start(() =>
        {
            DiskSpace space = parts.Disk.Space(disk.Directory);
            if (space.FreeBytes - bytes < Math.Min(space.TotalBytes / 50, ReserveBytesMax))
                throw new IOException($"{disk.Directory} has no room for a new copy");
            write();
            return true;
        });
        try
        {
            return await call.WaitAsync(HangsAfter, parts.Time, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or TimeoutException)
        {
            (_hungSnapshot, _snapshotFailedAt) = (call, parts.Time.GetTimestamp());
            Interlocked.Increment(ref _snapshotFailures);
            Fail(error);
            return false;
        }
    }

    public void ForgetFailures() => (Fault, _snapshotFailures) = (null, 0);

    /// <summary>Ends all writes to its copies.</summary>
    public void Close() => Stop(_copies);

    private static void Stop(ImmutableList<KeptCopy> copies) => copies.ForEach(copy => copy.State = CopyState.Stopped);

    // A slow call continues after this returns, and further calls are skipped until it ends.
    private async Task CallAsync(Action call, CancellationToken cancel)
    {
        if (!_call.IsCompleted)
            return;
        _calledAt = parts.Time.GetTimestamp();
        _call = DiskThread.Start(() =>
        {
            try
            {
                call();
            }
            catch (Exception error)
            {
                // Nobody knows what has reached the disk, so read it again before the next write.
                _isRead = false;
                Close();
                Fail(error);
            }

            return true;
        });
        await _call.WaitAsync(DiskThread.AnswerMax, parts.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
    }

    private void Fail(Exception error)
    {
        if (Fault is null)
            Log.NotWritten(parts.Log, disk.Id, error.Message);
        Fault = error.Message;
    }
}
