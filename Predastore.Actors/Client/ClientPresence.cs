namespace Predastore.Actors.Client;

/// <summary>
/// Tells whether the client of the current request has gone. A cancellation token says so too, but only some time later: a
/// process that was paused finds both a request and the end of its connection waiting. Thread-safe.
/// </summary>
public sealed class ClientPresence : IDisposable
{
    private static readonly AsyncLocal<ClientPresence?> Flowing = new();

    private volatile Func<bool>? _hasGone;

    private ClientPresence(Func<bool> hasGone) => _hasGone = hasGone;

    /// <summary>False outside of a request.</summary>
    internal static bool HasGone => Flowing.Value?._hasGone?.Invoke() ?? false;

    /// <summary>For work that acts on behalf of the current request, but runs elsewhere.</summary>
    internal static Func<bool> Capture() => Flowing.Value?._hasGone ?? (static () => false);

    /// <summary>Begins a request, for the calling method and all that it calls.</summary>
    public static ClientPresence Begin(Func<bool> hasGone) => Flowing.Value = new ClientPresence(hasGone);

    /// <summary>Ends the request, also for tasks that were started within it and continue.</summary>
    public void Dispose() => _hasGone = null;
}
