using Predastore.Shards.Disk;

namespace Predastore.Actors.Space;

/// <summary>
/// Runs measurements that may hang with their disk. Callers share the one that is running, so a hung disk holds one thread, and
/// delays callers only during its first second. Thread-safe.
/// </summary>
internal sealed class SharedMeasurements<T>(TimeProvider time)
    where T : class
{
    // Other nodes wait two seconds for the whole response.
    private readonly TimeSpan _waitMax = TimeSpan.FromSeconds(1);
    private readonly Dictionary<string, (Task<T?> Call, Task<T?> Bounded)> _running = [];

    /// <summary>Null if the disk fails, or takes too long.</summary>
    public async Task<T?> TakeAsync(string name, Func<T?> measure)
    {
        (Task<T?> Call, Task<T?> Bounded) running;
        lock (_running)
        {
            if (!_running.TryGetValue(name, out running) || running.Call.IsCompleted)
            {
                Task<T?> call = DiskThread.Start(measure);
                _running[name] = running = (call, call.WaitAsync(_waitMax, time));
            }
        }

        await ((Task)running.Bounded).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return running.Bounded.IsCompletedSuccessfully ? await running.Bounded.ConfigureAwait(false) : null;
    }
}
