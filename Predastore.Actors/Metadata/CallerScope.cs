namespace Predastore.Actors.Metadata;

/// <summary>
/// A caller can lose a permission between its check and the commit. So every command that is proposed within this scope names
/// the log index at which the caller was authorized, and the state machine refuses it if any identity has changed since. The
/// caller is then read again, and the command is repeated unless their own permissions have changed. Thread-safe.
/// </summary>
public sealed class CallerScope : IDisposable
{
    private const int AttemptsMax = 100;

    private static readonly AsyncLocal<CallerScope?> Flowing = new();

    private readonly Func<Task<ulong?>> _confirm;
    private readonly Lock _lock = new();
    private ulong _authorizedAt;
    private volatile bool _isOutdated, _hasCommitted, _ended;

    private CallerScope(ulong authorizedAt, Func<Task<ulong?>> confirm) => (_authorizedAt, _confirm) = (authorizedAt, confirm);

    /// <summary>The scope of the running request; null for a root key, and for the node's own work.</summary>
    public static CallerScope? Current => Flowing.Value is { _ended: false } scope ? scope : null;

    /// <summary>True once a command was refused for good, because the caller's permissions have changed.</summary>
    public bool IsOutdated => _isOutdated;

    /// <summary>True once a command of the scope was applied, or may have been.</summary>
    public bool HasCommitted => _hasCommitted;

    /// <summary>Begins a scope, for the calling method and all that it calls. It needs its feature level.</summary>
    /// <param name="authorizedAt">The log index at which the caller was read.</param>
    /// <param name="confirm">Reads the caller again. Returns the log index of that read, or null if they have changed.</param>
    public static CallerScope Begin(ulong authorizedAt, Func<Task<ulong?>> confirm)
        => Flowing.Value = new CallerScope(authorizedAt, confirm);

    /// <summary>Exempts the rest of the calling async method, which records a change that has already happened.</summary>
    public static void Leave() => Flowing.Value = null;

    /// <summary>
    /// Proposes a command. <see cref="ResultCode.ResultIdentitiesChanged"/> is definite: an earlier attempt that is still
    /// under way names no later index, so it is refused as well.
    /// </summary>
    /// <exception cref="StoreException">Also if identities change faster than the caller can be read.</exception>
    public async Task<CommandResult> ProposeAsync(Command command, Func<Command, Task<CommandResult>> propose)
    {
        for (int count = 0; count < AttemptsMax; count++)
        {
            // An attempt that has timed out may still be read by the thread that sends it.
            Command attempt = command.Clone();
            attempt.AuthorizedAt = Advance(0);
            attempt.FeatureLevel = Math.Max(attempt.FeatureLevel, Feature.AuthorizedCommands);
            CommandResult result = await WatchAsync(propose(attempt)).ConfigureAwait(false);
            if (result.Code != ResultCode.ResultIdentitiesChanged)
                return result;
            if (await _confirm().ConfigureAwait(false) is not { } index)
            {
                _isOutdated = true;
                return result;
            }

            Advance(index);
        }

        throw new StoreException(StoreFailure.Unavailable, "Identities are changing too often to confirm the caller.");
    }

    /// <summary>Ends the scope, also for tasks that were started within it and continue.</summary>
    public void Dispose() => _ended = true;

    private async Task<CommandResult> WatchAsync(Task<CommandResult> attempt)
    {
        try
        {
            CommandResult result = await attempt.ConfigureAwait(false);
            if (result.Code == ResultCode.ResultOk)
            {
                // Nobody else has changed an identity up to this entry, and a request may finish what it does to its own caller.
                // The entry of a resent command proves nothing, because it gets the first result without a check.
                _hasCommitted = true;
                Advance(result.FirstIndex != 0 ? result.FirstIndex : result.Index);
            }

            return result;
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Unknown)
        {
            _hasCommitted = true;
            throw;
        }
    }

    private ulong Advance(ulong index)
    {
        lock (_lock)
            return _authorizedAt = Math.Max(_authorizedAt, index);
    }
}
