using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Decides when one disk is searched for orphans, and does that page by page on its own node. Failed writes and moves leave a
/// disk with more shards than the rows name. Only that starts a search before the interval has passed, so an idle disk costs
/// nothing. One step at a time.
/// </summary>
/// <param name="parts">What maintenance works with.</param>
/// <param name="storageId">The disk.</param>
/// <param name="shards">Counts the shards on it.</param>
/// <param name="cursor">Keeps the position.</param>
/// <param name="log">Hears of deletions.</param>
internal sealed class OrphanSearch(
    MaintenanceParts parts, uint storageId, Func<long> shards, CursorFile<OrphanState> cursor, ILogger log)
{
    /// <summary>Name of the file with the position.</summary>
    public const string FileName = "orphans";

    // A disk up to this size is searched for a single orphan. A larger one waits until one shard in a thousand is left over.
    private const long SmallDisk = 100_000;
    private const long ShardsPerOrphan = 1000;
    private const int PauseDoublingsMax = 4;

    private readonly OrphanWork _work = new(parts, log);
    private readonly OrphanState _state = cursor.Read();
    private ShardRow? _last;
    private int _deleted;
    private int _fruitless;
    private bool _keptUnknown;
    private long _movedBefore;

    /// <summary>One page after the other while a search runs, else a look now and then.</summary>
    public Job Job => new(
        $"search for orphans on storage {storageId}", JobEffects.DeletesData | JobEffects.PausesItself,
        parts.Settings.OrphanIntervalMoved, RoundAsync)
    {
        Tolerates = error => error is StoreException or ShardException or OperationCanceledException,
    };

    /// <summary>Checks the next page, if a search is due or under way. True if it has more pages.</summary>
    public async Task<bool> StepAsync(CancellationToken cancel)
    {
        if (parts.Cluster.Current is not { Holds.Divergence: null } cluster
            || parts.Proposer.Sessions.Current is not { Closed: false })
            return false;
        if (!_state.Running)
        {
            if (!await IsDueAsync(cluster, cancel).ConfigureAwait(false))
                return false;
            (_state.Running, _state.RestoredMs, _deleted) = (true, cluster.RestoredMs, 0);
            (_keptUnknown, _movedBefore) = (cluster.Holds.KeepsUnknownShards, _work.MovedFound);
        }

        var request = new ListShardsRequest(
            storageId, ObjectHash.First, ObjectHash.Last, _state.Cursor.Memory, OrphanWork.PageRows);
        (ShardPage page, int deleted) = await _work.RunAsync(request, _last, cancel).ConfigureAwait(false);
        (_state.Cursor, _state.Running) = (ByteString.CopyFrom(page.Next.Span), !page.Next.IsEmpty);
        (_last, _deleted) = (_state.Running ? page.Rows[^1] : null, _deleted + deleted);
        if (!_state.Running)
        {
            _state.EndedMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
            _fruitless = _deleted > 0 ? 0 : Math.Min(_fruitless + 1, PauseDoublingsMax);
        }

        Save();
        return _state.Running;
    }

    private async Task RoundAsync(JobRound round)
    {
        if (await StepAsync(round.Cancel).ConfigureAwait(false))
        {
            double perSecond = parts.Settings.OrphanShardsPerSecond / (parts.Pace.IsBusy ? 2.0 : 1);
            round.Pause = TimeSpan.FromSeconds(OrphanWork.PageRows / perSecond);
        }
    }

    private async Task<bool> IsDueAsync(ClusterView cluster, CancellationToken cancel)
    {
        long count = shards();
        TimeSpan since = parts.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(_state.EndedMs);
        if (count == 0)
            return false;
        if (since < TimeSpan.Zero || since >= parts.Settings.OrphanInterval || cluster.RestoredMs != _state.RestoredMs)
            return true;

        // Kept shards stay a surplus until they are released, and are no reason to search again before that.
        if (_keptUnknown)
            return !cluster.Holds.KeepsUnknownShards || _work.MovedFound != _movedBefore;
        if (!IsWorthIt(count - (long)cluster.Use.GetValueOrDefault(storageId)))
        {
            _fruitless = 0;
            return false;
        }

        // Writes under way look like orphans for a moment. So wait longer after a search that found none.
        if (since < ExponentialBackoff.Delay(_fruitless, parts.Settings.OrphanIntervalMoved, TimeSpan.MaxValue))
            return false;
        QueryResult now = await parts.QueryAsync(new Query { GetCluster = new GetCluster { UseOf = storageId } }, cancel)
            .ConfigureAwait(false);
        long named = (long)(now.StorageUse.FirstOrDefault(use => use.StorageId == storageId)?.DataRows ?? 0);
        return IsWorthIt(count - named - (long)now.GarbageBacklog);

        bool IsWorthIt(long surplus) => surplus > 0 && (count <= SmallDisk || surplus * ShardsPerOrphan >= count);
    }

    private void Save()
    {
        try
        {
            cursor.Write(_state);
        }
        catch (IOException error)
        {
            Log.PositionNotSaved(log, storageId, error.Message);
        }
    }
}
