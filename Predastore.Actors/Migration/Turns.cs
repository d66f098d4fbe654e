namespace Predastore.Actors.Migration;

/// <summary>
/// Runs one piece of work at a time, in the order of arrival. Unlike with <see cref="Objects.Permits"/>, the next one continues
/// on the thread of the last, so the simulation can run it. Thread-safe.
/// </summary>
internal sealed class Turns
{
    private Task _last = Task.CompletedTask;

    public async Task RunAsync(Func<Task> work, CancellationToken cancel)
    {
        var ended = new TaskCompletionSource();
        Task earlier = Interlocked.Exchange(ref _last, ended.Task);
        try
        {
            await earlier.WaitAsync(cancel).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            await work().ConfigureAwait(false);
        }
        finally
        {
            // A caller that gives up must not let the next one in early.
            _ = earlier.ContinueWith(
                _ => ended.SetResult(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default);
        }
    }
}
