namespace Predastore.Actors.Maintenance;

/// <summary>How much was done in a second, lately. Thread-safe.</summary>
/// <param name="window">What was done before is forgotten.</param>
/// <param name="spanMin">Work that has just begun counts as if it had taken this long.</param>
/// <param name="time">The clock.</param>
internal sealed class RecentRate(TimeSpan window, TimeSpan spanMin, TimeProvider time)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(250);

    private readonly List<(long At, long Amount)> _steps = [];

    public double PerSecond
    {
        get
        {
            lock (_steps)
            {
                Drop();
                return _steps.Count == 0 ? 0
                    : _steps.Sum(step => step.Amount) / Math.Max(
                        spanMin.TotalSeconds, time.GetElapsedTime(_steps[0].At).TotalSeconds);
            }
        }
    }

    public void Add(long amount)
    {
        lock (_steps)
        {
            if (_steps.Count > 0 && time.GetElapsedTime(_steps[^1].At) < Step)
            {
                _steps[^1] = (_steps[^1].At, _steps[^1].Amount + amount);
                return;
            }

            Drop();
            _steps.Add((time.GetTimestamp(), amount));
        }
    }

    private void Drop() => _steps.RemoveAll(step => time.GetElapsedTime(step.At) > window);
}
