namespace Predastore.Actors.Client;

/// <summary>
/// Lets a write that a full disk has refused wait while eviction and garbage collection make room for it. The writes of a node
/// share their questions to the metadata leader. Thread-safe.
/// </summary>
/// <param name="time">The clock.</param>
public sealed class RoomWait(TimeProvider time)
{
    // Less than the time after which a proposal counts as unanswered, and than the read timeout of common clients.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan Gathering = TimeSpan.FromMilliseconds(20), Pause = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private Task<bool> _answer = Task.FromResult(false);
    private RoomRequest? _next;

    /// <summary>Asks the leader to make room, and returns true if room is coming. Without it, no write waits.</summary>
    public Func<RoomRequest, Task<bool>>? Ask { get; set; }

    /// <summary>Returns true, after a pause, if the write should be tried again.</summary>
    /// <param name="isMetadata">True if a metadata replica has refused it.</param>
    /// <param name="firstRefused">The timestamp of its first refusal.</param>
    /// <param name="cancel">Ends the wait.</param>
    public Task<bool> WaitAsync(bool isMetadata, long firstRefused, CancellationToken cancel)
    {
        if (Ask is not { } ask || time.GetElapsedTime(firstRefused) >= WaitMax)
            return Task.FromResult(false);
        lock (_lock)
        {
            // A question that is under way may have missed this refusal.
            RoomRequest? open = _next;
            (_next ??= new RoomRequest()).Metadata |= isMetadata;
            if (open is null)
                _answer = AskAfterAsync(_answer, _next, ask);
            return _answer.WaitAsync(cancel);
        }
    }

    private async Task<bool> AskAfterAsync(Task previous, RoomRequest request, Func<RoomRequest, Task<bool>> ask)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(Gathering, time).ConfigureAwait(false);
        lock (_lock)
            _next = null;
        if (!await ask(request).ConfigureAwait(false))
            return false;
        await Task.Delay(Pause, time).ConfigureAwait(false);
        return true;
    }
}
