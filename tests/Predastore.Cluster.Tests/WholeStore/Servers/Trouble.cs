namespace Predastore.Cluster.Tests.WholeStore.Servers;

/// <summary>What the manual promises while a fault lasts. Each includes those before it.</summary>
internal enum Service { None, Reads, ReadsAndDeletes, Whole }

/// <summary>A fault that lasts until it is ended.</summary>
/// <param name="Host">The host whose own requests may fail. The other hosts of a cluster only pause.</param>
/// <param name="Service">What the store must still do.</param>
/// <param name="EndAsync">Ends the fault.</param>
internal sealed record Fault(Member? Host, Service Service, Func<Task> EndAsync)
{
    /// <summary>Five times the 10 seconds for which writes may pause. A drive that hangs has failed only after 30.</summary>
    public const int HostSeconds = 50, DriveSeconds = 150;

    public bool IsOfNetwork { get; init; }

    public bool EvictsHistory { get; init; }
}

/// <summary>The faults of one site. Requests may fail only from the start of one until the site is seen to have healed.</summary>
internal sealed class Trouble
{
    private int _disturbances;

    public Fault? Fault { get; set; }

    /// <summary>A fault may begin a moment after its step, in the middle of the next request.</summary>
    public Task Onset { get; set; } = Task.CompletedTask;

    /// <summary>The host or drive that may lack shards. No other one may fail before the site has healed.</summary>
    public (Member Host, int Drive)? Victim { get; set; }

    /// <summary>Work that the operator must do before the site can heal.</summary>
    public bool NeedsScrub { get; set; }

    public bool IsCalm { get; private set; }

    /// <summary>How long requests may fail in a row.</summary>
    public int RecoverySeconds { get; private set; } = Fault.HostSeconds;

    /// <summary>Call it before anything that can make requests fail.</summary>
    public void Disturb(int recoverySeconds = Fault.HostSeconds)
    {
        RecoverySeconds = IsCalm ? recoverySeconds : Math.Max(RecoverySeconds, recoverySeconds);
        IsCalm = false;
        Interlocked.Increment(ref _disturbances);
    }

    public void Healed() => (IsCalm, Victim) = (true, null);

    /// <summary>Returns a test of whether the site has been calm from now until then.</summary>
    public Func<bool> Watch()
    {
        (int before, bool wasCalm) = (Volatile.Read(ref _disturbances), IsCalm);
        return () => wasCalm && IsCalm && before == Volatile.Read(ref _disturbances);
    }

    public async Task EndFaultAsync()
    {
        await Onset;
        if (Fault is { } fault)
        {
            await fault.EndAsync();
            Fault = null;
        }
    }
}
