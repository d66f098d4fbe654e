namespace Predastore.Actors.Metadata;

/// <summary>
/// One change that an administrator asked for. It flows with the calls that carry the change out, so every command that they
/// propose gets an audit row, and whoever answers knows whether anything may have happened. Thread-safe.
/// </summary>
public sealed class ChangeScope : IDisposable
{
    private static readonly AsyncLocal<ChangeScope?> Flowing = new();

    private readonly Func<Command, AuditRow> _describe;
    private volatile bool _mayHaveChanged;
    private volatile bool _ended;

    private ChangeScope(Func<Command, AuditRow> describe) => _describe = describe;

    /// <summary>The change that the caller works on; null for none.</summary>
    public static ChangeScope? Current => Flowing.Value is { _ended: false } scope ? scope : null;

    /// <summary>True once a part of the change was carried out, or may have been.</summary>
    public bool MayHaveChanged => _mayHaveChanged;

    /// <summary>Begins a change, for the calling method and all that it calls.</summary>
    /// <param name="describe">Makes the audit row of a command that has none.</param>
    public static ChangeScope Begin(Func<Command, AuditRow> describe) => Flowing.Value = new ChangeScope(describe);

    /// <summary>Runs work whose commands get no audit row, such as the further pages of an audited command.</summary>
    public static async Task<T> OutsideAsync<T>(Func<Task<T>> work)
    {
        // An async method cannot change the value for its caller.
        Flowing.Value = null;
        return await work().ConfigureAwait(false);
    }

    /// <summary>The audit row that a command of this change gets.</summary>
    public AuditRow Describe(Command command) => _describe(command);

    /// <summary>Notes a part of the change that is no command.</summary>
    public void NoteChange() => _mayHaveChanged = true;

    /// <summary>Waits for one attempt to propose a command of this change, and notes whether it may have been applied.</summary>
    public async Task<CommandResult> WatchAsync(Task<CommandResult> attempt)
    {
        try
        {
            CommandResult result = await attempt.ConfigureAwait(false);
            if (result.Code == ResultCode.ResultOk)
                NoteChange();
            return result;
        }
        catch (Exception error) when (error is not StoreException { Failure: StoreFailure.Unavailable or StoreFailure.Full })
        {
            NoteChange();
            throw;
        }
    }

    /// <summary>Ends the change, also for tasks that were started within it and go on.</summary>
    public void Dispose() => _ended = true;
}
