using Predastore.Actors.Metadata;
using Predastore.Http.Admin;

namespace Predastore.Http.Server;

/// <summary>Answers <c>/_/health/stoppable</c>. Anybody may ask, and a status asks all nodes, so callers share one status a second. Thread-safe.</summary>
internal sealed class StopCheck(INodeHealth health, TimeProvider time, Func<CancellationToken, Task<bool>>? mayStop = null)
{
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Task<bool>? _answer;
    private long _askedAt;

    public Task<bool> IsStoppableAsync()
    {
        lock (_lock)
        {
            if (_answer is null || (_answer.IsCompleted && time.GetElapsedTime(_askedAt) >= Fresh))
                (_askedAt, _answer) = (time.GetTimestamp(), AskAsync());
            return _answer;
        }
    }

    private async Task<bool> AskAsync()
    {
        using var limit = new CancellationTokenSource(WaitMax, time);
        try
        {
            return health.IsReady && ClusterHealth.CanSpareAnswerer(await health.StatusAsync(limit.Token))
                && (mayStop is null || await mayStop(limit.Token));
        }
        catch (Exception error) when (error is OperationCanceledException or StoreException)
        {
            return false;
        }
    }
}
