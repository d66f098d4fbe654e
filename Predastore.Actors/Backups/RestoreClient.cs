using System.Threading.Channels;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Backups;

/// <summary>
/// Lets a restore commit only while a request of its client waits. The work outlives its requests, and must not replace what was
/// written after its client had gone. One commit at a time.
/// </summary>
internal sealed class RestoreClient(TimeProvider time)
{
    private readonly Channel<Turn> _turns = Channel.CreateBounded<Turn>(1);

    /// <summary>Completes when the work has something to commit.</summary>
    public Task DemandAsync(CancellationToken cancel) => _turns.Reader.WaitToReadAsync(cancel).AsTask();

    /// <summary>For the work: waits for a request, and commits on its behalf.</summary>
    /// <exception cref="TimeoutException">No request came.</exception>
    public async Task<CommandResult> CommitAsync(Func<CancellationToken, Task<CommandResult>> commit)
    {
        var turn = new Turn();
        _turns.Writer.TryWrite(turn);
        try
        {
            (Func<bool> hasGone, CancellationToken cancel) =
                await turn.Request.Task.WaitAsync(RestoreStream.SilenceMax, time).ConfigureAwait(false);
            using ClientPresence presence = ClientPresence.Begin(hasGone);
            return await commit(cancel).ConfigureAwait(false);
        }
        finally
        {
            turn.End.SetResult();
        }
    }

    /// <summary>For a request: lets a waiting commit run, and returns true after it. False if none waits.</summary>
    public async Task<bool> TryAttendAsync(CancellationToken cancel)
    {
        if (!_turns.Reader.TryRead(out Turn? turn))
            return false;
        turn.Request.SetResult((ClientPresence.Capture(), cancel));
        await turn.End.Task.ConfigureAwait(false);
        return true;
    }

    private sealed class Turn
    {
        public TaskCompletionSource<(Func<bool>, CancellationToken)> Request { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
