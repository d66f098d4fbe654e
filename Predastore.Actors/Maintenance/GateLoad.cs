using Predastore.Actors.Client;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Says whether the clients of this gate wait for the store much of the time. That share is their rate times their latency, so it
/// grows both with the load and with the delay that background work causes. Thread-safe.
/// </summary>
/// <param name="gate">The gate's write session, which measures the waiting.</param>
/// <param name="settings">The share from which background work yields, and for how long.</param>
/// <param name="time">The clock of the session.</param>
internal sealed class GateLoad(SessionHolder gate, MaintenanceSettings settings, TimeProvider time)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (WriteSession? Session, TimeSpan Waited, long At) _before;
    private long? _last;

    /// <summary>True while clients wait for more than their share of the time, and for a moment after that.</summary>
    public bool ClientsWait
    {
        get
        {
            if (gate.Current is not { } session)
                return false;
            lock (_lock)
            {
                (TimeSpan waited, long now) = (session.Waited, time.GetTimestamp());
                TimeSpan passed = time.GetElapsedTime(_before.At, now);
                bool isSame = session == _before.Session;
                if (isSame && waited - _before.Waited > (passed > Window ? passed : Window) * settings.BusyShare)
                    _last = now;
                if (!isSame || passed >= Window)
                    _before = (session, waited, now);
                return _last is { } last && time.GetElapsedTime(last, now) < settings.QuietAfter;
            }
        }
    }
}
