using Microsoft.Extensions.Logging;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Tells the log of healing as a whole: that it begins, how far it is each minute, and what it came to. A wiped disk means millions of objects,
/// and a line for each would hide everything else. Rounds over partitions let it look; it has no timer of its own. Thread-safe.
/// </summary>
internal sealed class HealNews(MaintenanceProgress progress, MaintenancePace pace, ILogger log, TimeProvider time)
{
    /// <summary>Time between two lines about one healing.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    /// <summary>Healing has ended when nothing was healed for this long, and no row is being worked on.</summary>
    public static readonly TimeSpan Quiet = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private Totals _seen = new(0, 0, 0, 0);
    private Totals _before = new(0, 0, 0, 0);
    private bool _under;
    private long _began, _worked, _said;

    /// <summary>True until the end of a healing has been logged.</summary>
    public bool IsHealing => Volatile.Read(ref _under);

    /// <summary>Looks at what was done since the last look, and says what there is to say.</summary>
    public void Look()
    {
        lock (_lock)
        {
            Totals now = new(progress.HealedShards, progress.HealedBytes, progress.Rewritten, progress.Failures);
            long at = time.GetTimestamp();
            bool worked = (now.Shards, now.Objects) != (_seen.Shards, _seen.Objects);
            if (worked)
                _worked = at;
            if (worked && !_under)
            {
                (_under, _before, _began, _said) = (true, _seen, at, at);
                Log.HealBegan(log);
            }

            _seen = now;
            if (!_under)
                return;
            Totals done = now - _before;
            if (!worked && pace.Rows == 0 && time.GetElapsedTime(_worked, at) >= Quiet)
            {
                _under = false;
                Log.HealEnded(log, done.Shards, done.Bytes >> 20, done.Objects, Seconds(_worked), done.Failures);
            }
            else if (time.GetElapsedTime(_said, at) >= Interval)
            {
                _said = at;
                Log.HealGoesOn(log, done.Shards, done.Bytes >> 20, done.Objects, Seconds(at), done.Failures);
            }
        }
    }

    private long Seconds(long until) => (long)time.GetElapsedTime(_began, until).TotalSeconds;

    private readonly record struct Totals(long Shards, long Bytes, long Objects, long Failures)
    {
        public static Totals operator -(Totals a, Totals b) => new(a.Shards - b.Shards, a.Bytes - b.Bytes, a.Objects - b.Objects, a.Failures - b.Failures);
    }
}
