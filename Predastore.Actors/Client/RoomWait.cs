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

    private static readonly Task<RoomReply> NoRoom = Task.FromResult(new RoomReply());

    private readonly Lock _lock = new();
    private Task<RoomReply> _answer = NoRoom;
    private RoomRequest? _next;

    /// <summary>Asks the leader to make room. Without it, no write waits.</summary>
    public Func<RoomRequest, Task<RoomReply>>? Ask { get; set; }

    /// <summary>If room is coming, it returns after a pause, and the write should be tried again.</summary>
    /// <param name="isMetadata">True if a metadata replica has refused it.</param>
    /// <param name="firstRefused">The timestamp of its first refusal.</param>
    /// <param name="cancel">Ends the wait.</param>
    public Task<RoomReply> WaitAsync(bool isMetadata, long firstRefused, CancellationToken cancel)
    {
        if (Ask is not { } ask || time.GetElapsedTime(firstRefused) >= WaitMax)
            return NoRoom;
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

    private async Task<RoomReply> AskAfterAsync(Task previous, RoomRequest request, Func<RoomRequest, Task<RoomReply>> ask)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(Gathering, time).ConfigureAwait(false);
        lock (_lock)
            _next = null;
        RoomReply reply = await ask(request).ConfigureAwait(false);
        if (reply.IsComing)
            await Task.Delay(Pause, time).ConfigureAwait(false);
        return reply;
    }
}
