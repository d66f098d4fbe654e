namespace Predastore.Actors.Migration;

/// <summary>
/// What the buckets of one remote share: the bandwidth, and the bound on the fetches that run. They take turns to start fetches.
/// </summary>
internal sealed class CopyLane(CopyThrottle throttle)
{
    // Only the bucket whose turn it is uses this list.
    private readonly List<Task> _running = [];

    public CopyThrottle Throttle => throttle;

    public Turns Turns { get; } = new();

    /// <summary>Waits until fewer fetches run. Their errors are left to their buckets.</summary>
    public async Task WaitForFewerThanAsync(int count, CancellationToken cancel)
    {
        while (true)
        {
            cancel.ThrowIfCancellationRequested();
            _running.RemoveAll(static fetch => fetch.IsCompleted);
            if (_running.Count < count)
                return;
            await Task.WhenAny(_running).WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    public void Add(Task fetch) => _running.Add(fetch);
}
