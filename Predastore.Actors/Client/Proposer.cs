using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Shards;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Client;

/// <summary>
/// Gives a command its write id and brings it to a definite outcome, so that a write once proposed is never given up on in doubt.
/// The same write id is retried while the caller waits. After that the command is withdrawn, because it must not replace what its
/// client has written since. From feature level 6, the state machine also refuses attempts that are still under way. Thread-safe.
/// </summary>
public sealed class Proposer(IMetadata metadata, SessionHolder sessions, TimeProvider time) : IDisposable
{
    // A change yields to one that was fenced more often for 2^contention milliseconds.
    private const uint ContentionMax = 9;

    private const int LargeSettingBytes = 16 << 10;

    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromMilliseconds(500);

    // With the wait for the outcome, this stays below the 60 seconds after which the AWS CLI gives up.
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _largeSettingTurn = new(1);

    /// <summary>How long a caller waits for the definite outcome before it is told that it is unknown.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The feature levels of the documents of bucket settings, by name. Null if the node has no gate.</summary>
    public IReadOnlyDictionary<string, uint>? SettingLevels { get; init; }

    /// <summary>True if the changes of clients and administrators get a <see cref="Fence"/>.</summary>
    public Func<bool> Fences { get; init; } = static () => false;

    /// <summary>The time that commands carry.</summary>
    public Func<DateTimeOffset> Now { get; init; } = time.GetUtcNow;

    /// <summary>Null if a command does not wait for room on a full metadata disk.</summary>
    public RoomWait? Room { get; init; }

    /// <summary>Is told what commands of replication, migrations and restores have done.</summary>
    public VersionAudit Audit { get; } = new();

    /// <summary>The session that write ids come from.</summary>
    public SessionHolder Sessions => sessions;

    /// <summary>Runs a command under a fresh write id.</summary>
    public Task<CommandResult> RunAsync(Command command, CancellationToken cancel)
    {
        // A command without a level throws here, before it takes a write id that nobody would decide.
        command.FeatureLevel = CommandLevel.Of(command, SettingLevels);
        return command.UpdateBucket?.CalculateSize() > LargeSettingBytes
            ? RunInTurnAsync(command, cancel)
            : StartAsync(command, cancel);
    }

    /// <summary>
    /// Runs a command under a write id taken earlier, and decides that id. A refusal is definite: nothing was or will be applied.
    /// </summary>
    /// <exception cref="StoreException">
    /// <see cref="StoreFailure.Unknown"/>: no definite answer in time. The caller must not undo what the command names.
    /// </exception>
    public Task<CommandResult> RunAsync(Command command, WriteSession session, ulong writeId, CancellationToken cancel)
    {
        command.FeatureLevel = CommandLevel.Of(command, SettingLevels);
        return AwaitOutcomeAsync(command, session, writeId, cancel);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private Task<CommandResult> StartAsync(Command command, CancellationToken cancel)
    {
        WriteSession session = sessions.Require();
        return AwaitOutcomeAsync(command, session, session.Allocate(), cancel);
    }

    // Concurrent changes of a bucket fence each other, and every repeat is in the log and its copies. Large ones would fill a
    // small disk that way, and delay all other commands.
    private async Task<CommandResult> RunInTurnAsync(Command command, CancellationToken cancel)
    {
        using var limit = new Deadline(TurnTimeout, time, cancel);
        try
        {
            await _largeSettingTurn.WaitAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException error)
        {
            throw new StoreException(StoreFailure.Unavailable, "Too many large bucket settings are being changed.", error);
        }

        try
        {
            return await StartAsync(command, cancel).ConfigureAwait(false);
        }
        finally
        {
            _largeSettingTurn.Release();
        }
    }

    private async Task<CommandResult> AwaitOutcomeAsync(Command command, WriteSession session, ulong writeId, CancellationToken cancel)
    {
        (command.WriteId, command.TimeMs, command.Fence) = (writeId, Now().ToUnixTimeMilliseconds(), null);
        if (Fences() && (ChangeSubjects.IsClientChange(command) || ChangeScope.Current is not null))
        {
            command.Fence = new Fence { Seen = Seen(session) };
            command.FeatureLevel = Math.Max(command.FeatureLevel, Feature.Fencing);
        }

        using Phase? phase = RequestTrace.Begin("commit");
        var caller = new Caller(cancel);
        Task<CommandResult> outcome = PursueAsync(command, session, caller);
        try
        {
            return await outcome.WaitAsync(AnswerTimeout, time, cancel).ConfigureAwait(false);
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException)
        {
            caller.Leave();
            _ = outcome.ContinueWith(
                static task => _ = task.Exception,
                CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            throw new StoreException(StoreFailure.Unknown, "The metadata group did not confirm the write in time. It may still take effect.", error);
        }
    }

    private async Task<CommandResult> PursueAsync(Command command, WriteSession session, Caller caller)
    {
        TimeSpan backoff = BackoffMin;
        CancellationToken stopping = _stopping.Token;
        bool inDoubt = false;
        long? firstFull = null;
        while (true)
        {
            // This must follow the reading of Fence.Seen, and come before that fence leaves the process.
            bool withdraws = caller.HasGone && !Planted.Has(PlantedBug.LateWriteApplied);
            if (withdraws && !inDoubt)
            {
                session.Decide(command.WriteId);
                throw NotApplied();
            }

            try
            {
                CommandResult result = await metadata
                    .ProposeAsync(withdraws ? Withdrawal(command) : command, AttemptTimeout, stopping).ConfigureAwait(false);
                if (result.Code == ResultCode.ResultFenced)
                {
                    command = await RepeatAsync(command, result, session, stopping).ConfigureAwait(false);
                    continue;
                }

                // A refusal without a log index means that this attempt was not proposed. An earlier attempt may have been.
                if (inDoubt && result.Index == 0)
                    throw new StoreException(StoreFailure.Unavailable, $"could not repeat the command: {result.Code}");
                session.Decide(command.WriteId);
                if (result.Code is not (ResultCode.ResultSessionClosed or ResultCode.ResultBelowLow))
                {
                    session.Advance(result.Index);
                    if (withdraws && result.Code != ResultCode.ResultOk)
                        break;
                    await Audit.NoteAsync(command, result, inDoubt).ConfigureAwait(false);
                    return result;
                }

                // An earlier attempt may have been applied before the session closed, and its result is gone with the session. If this counted as a
                // refusal, the caller would delete the shards of a committed write.
                session.MarkClosed();
                throw new StoreException(StoreFailure.Unknown, "The write session was closed during the write. The write may have taken effect.");
            }
            catch (StoreException error) when (error.Failure == StoreFailure.Full && !inDoubt)
            {
                // A restore must not evict the history that it is about to read.
                if (Room is not null && command.ChangeRewind is null
                    && await Room.WaitAsync(isMetadata: true, firstFull ??= time.GetTimestamp(), stopping).ConfigureAwait(false)
                        is { IsComing: true })
                    continue;

                // No attempt can have been applied. So the write id is decided, and nobody will commit under it.
                session.Decide(command.WriteId);
                throw;
            }
            catch (StoreException error) when (error.Failure is StoreFailure.Unavailable or StoreFailure.Unknown or StoreFailure.Full
                && !session.Closed)
            {
                inDoubt |= error.Failure == StoreFailure.Unknown;
                await Task.Delay(backoff, time, stopping).ConfigureAwait(false);
                backoff = ExponentialBackoff.Next(backoff, BackoffMin, BackoffMax);
            }
            catch (StoreException error) when (inDoubt && error.Failure != StoreFailure.Unknown)
            {
                // This attempt was not applied, but an earlier one may have been.
                throw new StoreException(StoreFailure.Unknown, $"{error.Message} The write may have taken effect.", error);
            }
        }

        throw NotApplied();
    }

    private ulong Seen(WriteSession session) => Math.Max(session.Floor, metadata.AppliedIndex);

    // The change that was fenced most often goes first, so that a distant gateway also gets its turn at a key that others keep
    // writing.
    private async Task<Command> RepeatAsync(
        Command command, CommandResult refusal, WriteSession session, CancellationToken stopping)
    {
        session.Advance(refusal.Index);
        if (refusal.Contention > command.Fence.Refusals)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(1 << (int)Math.Min(refusal.Contention, ContentionMax)), time, stopping)
                .ConfigureAwait(false);
        }

        // An attempt that has timed out may still be read by the thread that sends it.
        Command next = command.Clone();
        next.Fence = new Fence { Seen = Seen(session), Ticket = refusal.Index, Refusals = command.Fence.Refusals + 1 };
        return next;
    }

    // Every version refuses this command, because no bucket has an empty name. Under the same write id, it returns the result of
    // an attempt that was applied. Otherwise its own result is kept, and every attempt that arrives later gets that.
    private static Command Withdrawal(Command command)
        => new() { WriteId = command.WriteId, TimeMs = command.TimeMs, FeatureLevel = FeatureLevels.Min, AbortUpload = new() };

    private static StoreException NotApplied()
        => new(StoreFailure.Unavailable, "The write was withdrawn, because its client has gone.");

    /// <summary>Whoever waits for a command.</summary>
    private sealed class Caller(CancellationToken cancel)
    {
        private volatile bool _hasLeft;

        // Without a token, the command is a cleanup that must outlast the client.
        public bool HasGone => _hasLeft || cancel.IsCancellationRequested || (cancel.CanBeCanceled && ClientPresence.HasGone);

        public void Leave() => _hasLeft = true;
    }
}
