using Predastore.Actors.Metadata;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// The part of one row in a <see cref="RowBatch"/>. It holds a permit of the pace until its shards are written.
/// </summary>
internal sealed class RowTurn(MaintenanceParts parts, RowBatch batch, IDisposable permit, CancellationToken cancel)
{
    private readonly TaskCompletionSource _arrived = new(AnswerOptions.Current);
    private HealWrite? _own;

    /// <summary>Ends when the row has told the batch its new places, or has none.</summary>
    public Task Arrived => _arrived.Task;

    /// <summary>Ends the work.</summary>
    public CancellationToken Cancel => cancel;

    /// <summary>The write id of extents in new places.</summary>
    public ulong WriteId => Write.Id;

    /// <summary>The row as it stood when the turn began; null if it is gone.</summary>
    public DataRow? Row { get; private set; }

    /// <summary>The log index at which <see cref="Row"/> was read.</summary>
    public ulong ReadIndex { get; private set; }

    /// <summary>True if the row was recorded as lost then.</summary>
    public bool IsLost { get; private set; }

    private HealWrite Write => batch.Write ?? (_own ??= new HealWrite(parts.Proposer));

    /// <summary>
    /// Reads the row again, because the page that named it may be minutes old, and runs the task unless it is gone.
    /// </summary>
    public async Task<bool> RunAsync(RowTask task)
    {
        try
        {
            var query = new Query { GetData = new GetData { DataId = task.DataId, WithHeal = true } };
            QueryResult now = await parts.QueryAsync(query, cancel).ConfigureAwait(false);
            (Row, ReadIndex, IsLost) = (now.Data, now.ReadIndex, now.Heals is [{ IsLost: true }]);
            return Row is null || await task.Run(this).ConfigureAwait(false);
        }
        finally
        {
            _own?.Dispose();
            Arrive();
        }
    }

    /// <summary>Names the new places, once. It waits for the other rows of the batch.</summary>
    public async Task<ResultCode> PlaceAsync(PlaceShards place)
    {
        if (batch.Write is null)
            return (await Write.ProposeAsync(new Command { PlaceShards = place }, cancel).ConfigureAwait(false)).Code;
        Task<ResultCode> answer = batch.Add(place, ReadIndex);
        Arrive();
        return await answer.ConfigureAwait(false);
    }

    private void Arrive()
    {
        permit.Dispose();
        _arrived.TrySetResult();
    }
}
