namespace Predastore.Shards.Disk;

/// <summary>Why a disk is out of service.</summary>
public enum DiskFailureKind
{
    /// <summary>It cannot write, sync and read back a block.</summary>
    Errors,

    /// <summary>A call does not return.</summary>
    Hang,

    /// <summary>It works, but has errors or corrupted shards in many places.</summary>
    Damage,
}

/// <summary>The failure of a disk, with its cause in words for the operator.</summary>
public sealed record DiskFailure(DiskFailureKind Kind, string Cause);

/// <summary>
/// Decides whether one disk works, from the outcome of all its I/O. One error proves nothing, because it may be one bad sector.
/// It only asks for a probe. The disk has failed if the probes fail, if a call hangs, or if there are errors in many places.
/// It returns after a run of good probes, which doubles with each relapse, so that a flapping disk is rebuilt in the end.
/// A metadata replica follows only <see cref="Trouble"/>: it may be the only one, so it must resume as soon as its disk does.
/// Time passes only by <see cref="Tick"/>, so a suspended process blames no disk. Thread-safe.
/// </summary>
public sealed class DiskHealth
{
    public const int BadPlacesMax = 32;
    public const int BadPlaceTicks = 600;
    public const int GoodProbesMin = 10;
    public const int TroubleTicks = 6;

    public static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private const int FailedProbesMax = 2;
    private const int IndexErrorsMax = 3;
    private const int RelapseTicks = 3600;
    private const int KnownPlacesMax = 1 << 16;

    // Reads of one bad sector begin at many offsets, but at fewer than BadPlacesMax multiples of this.
    private const int PlaceBytes = 64 << 10;

    private static readonly string Hangs =
        $"it hangs (an I/O call has not returned for {DiskDeadlines.Hung.TotalSeconds:0} seconds)";

    private readonly Lock _lock = new();
    private readonly HashSet<(string Name, long Block)> _knownPlaces = [];
    private readonly Queue<long> _newPlacesAt = [];
    private volatile DiskFailure? _failure;
    private volatile bool _inDoubt;
    private volatile string? _trouble;
    private TaskCompletionSource? _verdict;
    private long _now, _troubleAt;
    private long _returnedAt = -RelapseTicks;
    private int _failedProbes;
    private int _goodProbes;
    private int _goodProbesNeeded;
    private bool _indexFailed;
    private int _indexErrors;

    /// <summary>Every blocking call to the disk is counted here while it runs.</summary>
    public RunningCalls Calls { get; } = new();

    /// <summary>False while uploads need this disk. Scattered damage then leaves it in service, as it still works.</summary>
    public bool CanBeSpared { get; set; } = true;

    /// <summary>Null while the disk is in service. A failed disk serves only reads.</summary>
    public DiskFailure? Failure => _failure;

    /// <summary>Extends <see cref="DiskDeadlines.Stalled"/> while the calls may wait for another disk too.</summary>
    public TimeSpan Grace { get; set; }

    /// <summary>True from shortly before a hang counts as a failure, because new work would only time out.</summary>
    public bool IsStalled => Silence >= DiskDeadlines.Stalled + Grace;

    /// <summary>The stall, or what <see cref="NoteTrouble"/> took in the last few seconds; else null.</summary>
    public string? Trouble => IsStalled ? $"no response for more than {DiskDeadlines.Stalled.TotalSeconds:0} seconds" : _trouble;

    public bool TakesWrites => _failure is null && !IsStalled;

    /// <summary>False also while an error waits for its probe. Only a sound disk is compacted, reopened or reindexed.</summary>
    public bool IsSound => TakesWrites && !_inDoubt;

    private TimeSpan Silence => Calls.OldestTicks * TickInterval;

    /// <summary>True if an error blames the drive, and not a lack of space, inodes, descriptors or memory, or a name.</summary>
    public static bool IsDriveFault(Exception error) => error switch
    {
        DiskFullException or FileNotFoundException or DirectoryNotFoundException => false,
        KvException database => database.Failure == KvFailure.Io
            && !error.Message.Contains("Too many open files", StringComparison.Ordinal),
        IOException io => !NativeDisk.IsFull(io) && !NativeDisk.IsAboutProcess(io),
        _ => error is UnauthorizedAccessException,
    };

    /// <summary>Takes the error of a call at an offset of a file.</summary>
    public void NoteError(Exception error, string path, long offset = 0)
    {
        if (!IsDriveFault(error))
            return;
        _inDoubt = true;
        NoteBadPlace((path, offset / PlaceBytes), error.Message);
    }

    /// <summary>Takes an error that needs no probe, because its caller repeats the call until it works.</summary>
    public void NoteTrouble(string why)
    {
        lock (_lock)
            (_trouble, _troubleAt) = (why, _now);
    }

    /// <summary>Takes a shard whose bytes are not those that were written.</summary>
    public void NoteCorruption(string shard) => NoteBadPlace((shard, 0), $"shard {shard} is corrupted");

    /// <summary>Takes the error of a read of the disk's index.</summary>
    public void NoteIndexReadError(KvException error)
    {
        if (!IsDriveFault(error))
            return;
        lock (_lock)
            _indexFailed = _inDoubt = true;
    }

    /// <summary>True, once, if the index stays unreadable while the disk works. Then it has a bad sector.</summary>
    public bool TakeIndexDamage()
    {
        lock (_lock)
            return _indexErrors >= IndexErrorsMax && Interlocked.Exchange(ref _indexErrors, 0) > 0;
    }

    /// <summary>Ends once the probes have told whether the errors so far mean a failed disk.</summary>
    public Task VerdictAsync()
    {
        lock (_lock)
        {
            return _inDoubt && _failure is null
                ? (_verdict ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task
                : Task.CompletedTask;
        }
    }

    /// <summary>Call this every <see cref="TickInterval"/>, or every few. Returns true if a probe is due.</summary>
    public bool Tick(int ticks = 1)
    {
        lock (_lock)
        {
            _now += ticks;
            Calls.Tick(ticks);
            if (_now - _troubleAt > TroubleTicks)
                _trouble = null;
            if (!CanBeSpared && _failure?.Kind == DiskFailureKind.Damage)
                _failure = null;
            if (Silence >= DiskDeadlines.Hung)
                Fail(DiskFailureKind.Hang, Hangs);
            return _inDoubt || _failure is not null;
        }
    }

    /// <summary>Takes the outcome of a probe: null if it succeeded.</summary>
    public void NoteProbe(Exception? error)
    {
        lock (_lock)
        {
            if (error is null)
            {
                Pass();
            }
            else if (IsDriveFault(error))
            {
                (_goodProbes, _indexErrors, _inDoubt) = (0, 0, true);
                if (++_failedProbes < FailedProbesMax)
                    return;
                string what = NativeDisk.IsReadOnly(error) ? "its file system is read-only" : "it returns I/O errors";
                Fail(DiskFailureKind.Errors, $"{what} ({error.Message})");
            }
        }
    }

    private void Pass()
    {
        _indexErrors += _indexFailed ? 1 : 0;
        (_failedProbes, _indexFailed, _inDoubt) = (0, false, false);
        GiveVerdict();
        if (_failure is null || ++_goodProbes < _goodProbesNeeded)
            return;
        (_failure, _returnedAt) = (null, _now);
        _newPlacesAt.Clear();
    }

    // A place counts once. Otherwise damage that waits for its repair would keep the disk from taking that repair.
    private void NoteBadPlace((string, long) place, string what)
    {
        lock (_lock)
        {
            if (_knownPlaces.Count == KnownPlacesMax)
                _knownPlaces.Clear();
            if (!_knownPlaces.Add(place))
                return;
            _goodProbes = 0;
            _newPlacesAt.Enqueue(_now);
            bool isBurst = _newPlacesAt.Count == BadPlacesMax && _now - _newPlacesAt.Dequeue() < BadPlaceTicks;
            if (isBurst && CanBeSpared && _failure is null)
                Fail(DiskFailureKind.Damage, $"it has I/O errors or checksum failures in {BadPlacesMax} places ({what})");
        }
    }

    private void Fail(DiskFailureKind kind, string cause)
    {
        if (_failure is null)
            _goodProbesNeeded = _now - _returnedAt < RelapseTicks ? Math.Min(2 * _goodProbesNeeded, RelapseTicks) : GoodProbesMin;
        if (_failure?.Kind != kind)
            _failure = new DiskFailure(kind, cause);
        _goodProbes = 0;
        GiveVerdict();
    }

    private void GiveVerdict() => Interlocked.Exchange(ref _verdict, null)?.SetResult();
}
