using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Deletes extents that nobody committed, and old copies of a shard. Two copies are left if a node heals a shard and dies before it has deleted the
/// damaged one. First list the extents, then ask the metadata group about them. So an extent whose write was undecided when it was listed is kept,
/// and no clock is needed.
/// </summary>
/// <remarks>
/// The newest copy in a place that a row names stays. Writers never delete what they have written there, so this copy cannot disappear later.
/// </remarks>
internal sealed class OrphanWork(MaintenanceParts parts, ILogger log)
{
    /// <summary>Extents in one page.</summary>
    public const int PageRows = 900;

    /// <summary>How many moved shards it has found after a restore. Each may make room for another in a later search.</summary>
    public long MovedFound { get; private set; }

    /// <summary>Checks one page of a disk's listing.</summary>
    /// <param name="request">Names the disk and the page.</param>
    /// <param name="before">The last extent of the page before, because the attempts of a shard follow each other.</param>
    /// <param name="cancel">Ends it.</param>
    /// <returns>The page, and how many extents were deleted.</returns>
    /// <exception cref="ShardException">A disk does not answer.</exception>
    public async Task<(ShardPage Page, int Deleted)> RunAsync(ListShardsRequest request, ShardRow? before, CancellationToken cancel)
    {
        ShardPage page = await parts.Shards.ListAsync(request, cancel).ConfigureAwait(false);
        if (page.Rows.Count == 0)
            return (page, 0);
        IReadOnlyList<ShardRow> rows = before is { } last && last.Key == page.Rows[0].Key ? [last, .. page.Rows] : page.Rows;
        return (page, await CheckAsync(request.StorageId, rows, cancel).ConfigureAwait(false));
    }

    private async Task<int> CheckAsync(uint storageId, IReadOnlyList<ShardRow> rows, CancellationToken cancel)
    {
        var check = new CheckExtents { StorageId = storageId };
        check.Extents.AddRange(rows.Select(row => new ExtentName
        {
            ObjectHash = ByteString.CopyFrom(row.Key.ObjectHash.ToArray()),
            Shard = row.Key.ShardIndex,
            WriteId = row.WriteId,
        }));
        QueryResult answer = await parts.QueryAsync(new Query { CheckExtents = check }, cancel).ConfigureAwait(false);
        if (answer.Extents.Count != rows.Count || answer.Holds?.Divergence is not null)
            return 0;
        HashSet<ShardRow> kept = [];
        if (parts.Cluster.Require().WasRestored)
        {
            kept = await new MovedShards(parts, log).FindAsync(
                storageId, rows.Where((_, i) => answer.Extents[i] is ExtentState.ExtentOrphan or ExtentState.ExtentGarbage), cancel).ConfigureAwait(false);
            MovedFound += kept.Count;
        }

        if (await MustKeepAsync(storageId, rows, answer, cancel).ConfigureAwait(false))
            return 0;
        ShardToDelete[] orphans = [.. rows.Where((row, i) => answer.Extents[i] == ExtentState.ExtentOrphan && !kept.Contains(row)).Select(Delete)];
        ShardToDelete[] superseded = await SupersededAsync(
            storageId, [.. rows.Where((_, i) => answer.Extents[i] == ExtentState.ExtentNamed)], cancel).ConfigureAwait(false);
        if (orphans.Length + superseded.Length == 0)
            return 0;
        await parts.Shards.DeleteAsync(new DeleteShardsRequest(storageId, [.. orphans, .. superseded]), cancel).ConfigureAwait(false);
        parts.Progress.DeletedOrphans(orphans.Length + superseded.Length);
        Log.Orphans(log, orphans.Length + superseded.Length, storageId);
        return orphans.Length + superseded.Length;
    }

    // That no row names a shard proves nothing if the metadata has forgotten a part of its history.
    private async Task<bool> MustKeepAsync(
        uint storageId, IReadOnlyList<ShardRow> rows, QueryResult answer, CancellationToken cancel)
    {
        if (answer.Holds is { KeepsUnknownShards: true })
            return !Planted.Has(PlantedBug.UnknownShardsCollected);

        // A write session that was never opened shows that, unless an administrator has released such shards.
        IEnumerable<ShardRow> orphans = rows.Where((_, i) => answer.Extents[i] == ExtentState.ExtentOrphan);
        if (answer is not { Holds.ShardsReleased: false, Counters: { } counters }
            || orphans.All(row => row.WriteId >> 32 <= counters.LastSession))
            return false;
        string reason = $"disk {storageId} has shards that are newer than the metadata";
        foreach (Command command in SafetyHolds.AfterRollback(reason, parts.Cluster.Require().FeatureLevel, counters.Origin))
            await parts.ProposeAsync(command, cancel).ConfigureAwait(false);
        return true;
    }

    // Of several attempts in a named place, those that were listed and are not the newest.
    private async Task<ShardToDelete[]> SupersededAsync(uint storageId, IReadOnlyList<ShardRow> named, CancellationToken cancel)
    {
        ShardRow[][] several = [.. named.GroupBy(row => row.Key).Where(attempts => attempts.Count() > 1).Select(attempts => attempts.ToArray())];
        if (several.Length == 0 || Planted.Has(PlantedBug.SupersededKept))
            return [];
        IReadOnlyList<ShardRow?> newest = await parts.Shards.StatAsync(
            new StatShardsRequest(storageId, [.. several.Select(attempts => attempts[0].Key)]), cancel).ConfigureAwait(false);
        return [.. several.SelectMany((attempts, i) =>
            attempts.Where(row => newest[i] is { } keep && row.AttemptId != keep.AttemptId).Select(Delete))];
    }

    private static ShardToDelete Delete(ShardRow row) => new(row.Key, row.AttemptId);
}
