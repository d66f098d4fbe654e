namespace Predastore.Actors.Nodes;

/// <summary>The tries of a node to bring one disk into service, and what the operator has said about it. Thread-safe.</summary>
internal sealed class DiskTries(uint storageId, TimeProvider time)
{
    /// <summary>How long a request to take an empty folder holds. Later the folder may be a bare mount point.</summary>
    public static readonly TimeSpan RenewalMax = TimeSpan.FromSeconds(20);

    private readonly Lock _lock = new();
    private TaskCompletionSource _woken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long? _asked;
    private bool _renewing;
    private volatile string? _failure;

    public uint StorageId => storageId;

    /// <summary>Where the disk was last open; empty before that.</summary>
    public string LastFolder { get; set; } = "";

    /// <summary>True if the cluster file has got the entry while the node ran.</summary>
    public bool IsAdded { get; init; }

    /// <summary>Why the disk is out of service; null while it serves, and while its first try is young.</summary>
    public string? Failure
    {
        get => _failure;
        set => _failure = value;
    }

    /// <summary>True from <see cref="Renew"/> until the try that follows it has ended.</summary>
    public bool IsRenewing
    {
        get
        {
            lock (_lock)
                return _renewing || IsAsked;
        }
    }

    private bool IsAsked => _asked is { } asked && time.GetElapsedTime(asked) < RenewalMax;

    /// <summary>Lets the next try take the folder as it is, and begins that try at once.</summary>
    public void Renew()
    {
        lock (_lock)
        {
            _asked = time.GetTimestamp();
            _woken.TrySetResult();
        }
    }

    /// <summary>Begins a try. Returns true if it may take the folder as it is.</summary>
    public bool Begin()
    {
        lock (_lock)
        {
            (_renewing, _asked) = (IsAsked, null);
            _woken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _renewing;
        }
    }

    /// <summary>Ends a try. A disk that serves needs no renewal any more.</summary>
    public void End(bool serves)
    {
        lock (_lock)
            (_renewing, _asked) = (false, serves ? null : _asked);
    }

    /// <summary>Waits until the next try is due.</summary>
    public Task PauseAsync(TimeSpan pause, CancellationToken cancel)
    {
        lock (_lock)
            return Task.WhenAny(_woken.Task.WaitAsync(pause, time, cancel));
    }
}
