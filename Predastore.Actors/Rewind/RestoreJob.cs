using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>
/// Advances the running restores, one step each in turn. Their cursors are in the metadata, so the next leader continues them.
/// It also runs during a safety hold, because an administrator asked for each restore, and what it replaces goes to the history.
/// </summary>
public static class RestoreJob
{
    /// <summary>The error of a restore that has run out of space.</summary>
    public const string DiskFull = "the metadata disk has too little free space. What was restored so far stays: "
        + "free some space, then run the same restore again";

    /// <summary>Proposes a command until its outcome is definite.</summary>
    public delegate Task<CommandResult> Execute(Command command, CancellationToken cancel);

    /// <summary>Returns why the user who started a restore may no longer run it, or null.</summary>
    public delegate Task<string?> FindDenial(RestoreRow restore, CancellationToken cancel);

    /// <summary>The job for a node with a metadata replica.</summary>
    /// <param name="rows">The local replica.</param>
    /// <param name="execute">Runs a step, and writes the restored versions to the audit log.</param>
    /// <param name="findDenial">Asked before each step.</param>
    public static Job Of(ILeaderRows rows, Execute execute, FindDenial findDenial)
        => new("rewind restores", JobEffects.None, TimeSpan.FromSeconds(1), round => RunAsync(rows, execute, findDenial, round))
        {
            Place = JobPlace.Leader,
            Tolerates = error => error is StoreException,
        };

    private static async Task RunAsync(ILeaderRows rows, Execute execute, FindDenial findDenial, JobRound round)
    {
        round.Progress = null;
        Counters? counters = rows.Counters();
        round.AwaitsChange = counters is { Rewind: null or { RunningRestores: 0 } };
        if (counters?.Rewind is not { RunningRestores: > 0 }
            || rows.Ask(new Query { Rewind = new QueryRewind { Restores = true } })?.Rewind is not { } page)
            return;

        RestoreRow[] running = [.. page.Restores.Where(restore => restore.State == RestoreState.Running)];
        round.Progress = new($"{running.Length} running, {running.Sum(restore => restore.Counts?.Keys)} keys examined");
        bool hasAdvanced = false;
        foreach (RestoreRow restore in running)
        {
            CommandResult result = await findDenial(restore, round.Cancel).ConfigureAwait(false) is { } denial
                ? await StopAsync(execute, restore.Id, denial, round.Cancel).ConfigureAwait(false)
                : await AdvanceAsync(execute, restore.Id, round.Cancel).ConfigureAwait(false);
            if (result.Code == ResultCode.ResultOk)
                hasAdvanced = true;
            else
                round.Fault = $"restore {restore.Id}: {result.Code} {result.Message}";
        }

        round.Pause = hasAdvanced ? TimeSpan.Zero : null;
    }

    private static async Task<CommandResult> AdvanceAsync(Execute execute, ulong id, CancellationToken cancel)
    {
        try
        {
            return await execute(new Command { ChangeRewind = new() { Advance = id } }, cancel).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Full)
        {
            // A restore that waited for space would keep its history from expiring, so the space might never come.
            return await StopAsync(execute, id, DiskFull, cancel).ConfigureAwait(false);
        }
    }

    private static Task<CommandResult> StopAsync(Execute execute, ulong id, string error, CancellationToken cancel)
        => execute(new Command { ChangeRewind = new() { Stop = new StopRestore { Id = id, Error = error } } }, cancel);
}
