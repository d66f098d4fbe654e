using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>What is to be done for one data row.</summary>
/// <param name="DataId">Names the row.</param>
/// <param name="Spare">How many more shards it can lose, or <see cref="Whole"/>. Lower numbers go first.</param>
/// <param name="Run">Does the work, and returns true if nothing is left of it.</param>
internal sealed record RowTask(ByteString DataId, int Spare, Func<RowTurn, Task<bool>> Run)
{
    /// <summary>Added to the spare shards of a row that lacks none, so that all healing goes before it.</summary>
    public const int Whole = 100;
}

/// <summary>
/// Works on many rows at once, as the pace allows, and names the new places of all their shards in one command.
/// </summary>
internal sealed class RowBatch : IDisposable
{
    private const int RoundsMax = 6;

    // So many rows fit into one command, even if each moves 32 shards.
    private const int RowsMax = 512;

    private readonly List<(PlaceShards Place, ulong Since, TaskCompletionSource<ResultCode> Answer)> _places = [];

    private RowBatch(MaintenanceParts parts)
        => Write = parts.Cluster.Require().FeatureLevel >= Feature.RowBatches ? new HealWrite(parts.Proposer) : null;

    /// <summary>The write id of all rows; null in a cluster that takes one command for each.</summary>
    public HealWrite? Write { get; }

    /// <summary>Begins tasks in their order, until the round that began at <paramref name="started"/> has had its time.</summary>
    /// <returns>The results of those that were begun; none if more urgent rows took all turns.</returns>
    public static async Task<bool[]> RunAsync(
        MaintenanceParts parts, IEnumerable<RowTask> tasks, long started, CancellationToken cancel)
    {
        using var batch = new RowBatch(parts);
        List<(RowTurn Turn, Task<bool> Done)> begun = [];
        try
        {
            foreach (RowTask task in tasks)
            {
                IDisposable? permit = await TryEnterAsync(parts, task.Spare, cancel).ConfigureAwait(false);
                if (permit is null || begun.Count == RowsMax || IsFull(begun.Count) || begun.Exists(row => row.Done.IsFaulted))
                {
                    permit?.Dispose();
                    break;
                }

                var turn = new RowTurn(parts, batch, permit, cancel);
                begun.Add((turn, turn.RunAsync(task)));
            }
        }
        finally
        {
            await Task.WhenAll(begun.Select(row => row.Turn.Arrived)).ConfigureAwait(false);
            await batch.CommitAsync(cancel).ConfigureAwait(false);
            await ((Task)Task.WhenAll(begun.Select(row => row.Done))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await Task.WhenAll(begun.Select(row => row.Done)).ConfigureAwait(false);

        // Hard disks do few rows in a round, so a batch may take longer until it has a page of them.
        bool IsFull(int rows) => rows > 0 && parts.IsOver(started)
            && (batch.Write is null || rows >= parts.Settings.PageRows
                || parts.Time.GetElapsedTime(started) > RoundsMax * parts.Settings.RoundMax);
    }

    /// <summary>Adds the change of a row that was read at a log index. The task ends when the whole batch is decided.</summary>
    public Task<ResultCode> Add(PlaceShards place, ulong since)
    {
        var answer = new TaskCompletionSource<ResultCode>(AnswerOptions.Current);
        lock (_places)
            _places.Add((place, since, answer));
        return answer.Task;
    }

    /// <inheritdoc/>
    public void Dispose() => Write?.Dispose();

    // The other work of the partition may be more urgent than this row, so it does not wait for long.
    private static async Task<IDisposable?> TryEnterAsync(MaintenanceParts parts, int spare, CancellationToken cancel)
    {
        using var limit = new Deadline(parts.Settings.RoundMax, parts.Time, cancel);
        try
        {
            return await parts.Pace.EnterAsync(spare, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task CommitAsync(CancellationToken cancel)
    {
        if (_places.Count == 0)
            return;
        var many = new PlaceMany { Since = _places.Min(row => row.Since), Rows = { _places.Select(row => row.Place) } };
        try
        {
            CommandResult result = await Write!.ProposeAsync(new Command { PlaceMany = many }, cancel).ConfigureAwait(false);
            for (int i = 0; i < _places.Count; i++)
                _places[i].Answer.SetResult(result.Code == ResultCode.ResultOk ? result.Placed[i] : result.Code);
        }
        catch (Exception error)
        {
            // Each row deals with the failure as if it had proposed alone.
            foreach (var row in _places)
                row.Answer.TrySetException(error);
        }
    }
}
