namespace Predastore.Actors.Hosting;

/// <summary>Keeps the cursors of jobs where every node finds them. The empty text is no cursor.</summary>
public interface IJobCursors
{
    /// <summary>The cursor that was stored last.</summary>
    Task<string> ReadAsync(string name, CancellationToken cancel);

    /// <summary>Replaces a cursor.</summary>
    Task WriteAsync(string name, string cursor, CancellationToken cancel);
}

/// <summary>Runs one round of a job that walks: from the stored cursor to the end of the walk.</summary>
internal sealed class JobWalk(string name, IJobCursors cursors, TimeProvider time)
{
    // A cursor costs an entry of the log. So a short walk stores none, and a long one repeats this much after a restart.
    private static readonly TimeSpan StoreAfter = TimeSpan.FromSeconds(10);

    private long _storedAt = time.GetTimestamp();
    private string _stored = "";

    public async Task RunAsync(Func<JobRound, Task> walk, JobRound round)
    {
        round.Cursor = _stored = await cursors.ReadAsync(name, round.Cancel).ConfigureAwait(false);
        round.Walk = this;
        try
        {
            await walk(round).ConfigureAwait(false);
        }
        catch when (!round.Cancel.IsCancellationRequested && _stored == round.Cursor)
        {
            // A place that always fails must not keep the job from all that lies before it.
            await StoreAsync("", round.Cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await StoreAsync("", round.Cancel).ConfigureAwait(false);
    }

    public Task ReachAsync(string cursor, CancellationToken cancel)
        => time.GetElapsedTime(_storedAt) >= StoreAfter ? StoreAsync(cursor, cancel) : Task.CompletedTask;

    private async Task StoreAsync(string cursor, CancellationToken cancel)
    {
        if (cursor != _stored)
            await cursors.WriteAsync(name, cursor, cancel).ConfigureAwait(false);
        (_stored, _storedAt) = (cursor, time.GetTimestamp());
    }
}
