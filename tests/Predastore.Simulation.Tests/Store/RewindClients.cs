using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Store;

/// <summary>
/// Reads rewind history from real shards while it is healed, moved, evicted and collected. It also clones buckets and deletes the
/// clones, so that some data belongs only to a deleted bucket.
/// </summary>
/// <param name="world">The cluster.</param>
/// <param name="buckets">The buckets that other clients write. They have no versioning.</param>
/// <param name="checkBytes">Reads a whole object, and compares it with the body that has its ETag.</param>
internal sealed class RewindClients(SimWorld world, string[] buckets, Func<IObjectReader, string, Task> checkBytes)
{
    private const int ClonesMax = 3, EndMsMax = 600_000;

    private readonly SimRandom _random = new(world.Settings.Seed * 3);
    private readonly List<Change> _changes = [];
    private readonly List<RestoreRow> _clones = [];
    private readonly HashSet<ulong> _evicted = [];
    private readonly HashSet<ulong> _evictedChanges = [];
    private ulong _enabledAt = ulong.MaxValue;
    private int _clonesTried;

    private IEnumerable<string> Keys => Enumerable.Range(0, world.Settings.Keys).Select(key => $"k{key}");

    /// <summary>Call it once for each successful command, in log order.</summary>
    public void Observe(Command command, CommandResult result)
    {
        if ((command.PutVersion?.Bucket ?? command.CompleteUpload?.Bucket) is { } bucket)
            _changes.Add(new Change(result.Index, bucket, result.Version.Key, result.Version.Etag));
        else if (command.DeleteVersions is { } delete && buckets.Contains(delete.Bucket))
            _changes.AddRange(delete.Items.Select(item => new Change(result.Index, delete.Bucket, item.Key, null)));
        else if (command.ChangeRewind?.Set is not null)
            _enabledAt = Math.Min(_enabledAt, result.Index);
        else if (command.ChangeRewind?.Expire is { } expire)
            _evicted.Add(expire.BucketId);
        else if (command.ChangeRewind?.Evict is { } evict)
            _evictedChanges.UnionWith(evict.Rows.Select(row => KeySchema.NumberIn(row.Span)));
        else if (command.ChangeRewind?.Restore is { To.Length: > 0 })
            _clones.Add(result.Rewind.Restores[0]);
    }

    public async Task RunAsync(Func<bool> isWorking)
    {
        while (isWorking())
        {
            if (_random.Pick(world.Hosts).Process is { } gate)
                await Task.WhenAny(world.GuardAsync(WorkAsync(gate.Store)), world.Clock.DelayAsync(5_000));
            await world.Clock.DelayAsync(1 + _random.Next(1_000));
        }
    }

    /// <summary>Reads the whole history and purges it. The clones must still be whole, also those that were deleted.</summary>
    public void CheckEnd()
    {
        Task checks = CheckEndAsync(world.Hosts[0].Process!.Store);
        world.RunUntil(world.Clock.Now + EndMsMax, () => checks.IsCompleted);
        Check(checks.IsCompletedSuccessfully, $"the history cannot be read after healing: {checks.Exception?.InnerException}");
    }

    private Task WorkAsync(IObjectStore store)
    {
        if (store.FeatureLevel < Feature.Rewind)
            return Task.CompletedTask;
        if (_enabledAt == ulong.MaxValue)
            return ExecuteAsync(store, new() { Set = new() { Setting = new() { KeepSeconds = RewindSetting.DefaultSeconds } } });
        if (_changes.FindAll(change => change.Index > _enabledAt) is not { Count: > 0 } recorded)
            return Task.CompletedTask;
        Change change = _random.Pick(recorded);
        return _random.Next(20) switch
        {
            0 or 1 => EvictAsync(store, change.Bucket),
            2 or 3 when _clones.Count < ClonesMax
                => ExecuteAsync(store, new() { Restore = new() { Point = change.Before, To = $"clone{++_clonesTried}" } }),
            4 when _clones.Count > 0 => DeleteAsync(store, _random.Pick(_clones).Target),
            _ => ReadAsync(store, change),
        };
    }

    private async Task CheckEndAsync(IObjectStore store)
    {
        if (_enabledAt == ulong.MaxValue)
            return;
        foreach (Change change in _changes.FindAll(change => change.Index > _enabledAt))
            await ReadAsync(store, change);
        foreach (string bucket in buckets)
            await MustAsync(store, new() { Purge = new PurgeRewind { BucketId = (await RowAsync(store, bucket)).BucketId } });
        foreach (RestoreRow clone in _clones.ToArray())
        {
            var undelete = new StartRestore { Point = new() { BucketId = clone.TargetId }, Mode = RestoreMode.Undelete };
            RestoreRow back = (await MustAsync(store, new() { Restore = undelete })).Restores[0];
            // Shared data is evicted together with its rows in deleted clones.
            string[] named = [.. clone.Counts.SkippedKeys, .. back.Counts.SkippedKeys];
            Check(named.Length == 0 || _evictedChanges.Count > 0, $"{clone.Target} lacks keys, although nothing was evicted");
            foreach (string key in Keys.Except(named))
            {
                await using IObjectReader reader =
                    await store.OpenAsync(new GetVersion { Bucket = clone.Target, Key = key }, default);
                await CheckAsync(reader, clone.Request.Point, key);
            }
        }
    }

    private static Task<CommandResult> ExecuteAsync(IObjectStore store, ChangeRewind change)
        => store.ExecuteAsync(new Command { ChangeRewind = change }, default);

    private static async Task<RewindPage> MustAsync(IObjectStore store, ChangeRewind change)
    {
        CommandResult result = await ExecuteAsync(store, change);
        Check(result.Code == ResultCode.ResultOk, $"{change} got {result}");
        return result.Rewind;
    }

    private static async Task<RewindRow> RowAsync(IObjectStore store, string bucket)
        => (await store.QueryAsync(new Query { Rewind = new() { Buckets = new() { Name = bucket } } }, default))
            .Rewind.Buckets[0].Row;

    private async Task EvictAsync(IObjectStore store, string bucket)
    {
        RewindRow row = await RowAsync(store, bucket);
        if (store.FeatureLevel >= Feature.RewindByNeed)
        {
            var find = new FindEvictable { BucketId = row.BucketId, Until = ulong.MaxValue, Bytes = row.Weight / 3 };
            find.Pass = (EvictionPass)_random.Next(4);
            QueryResult found = await store.QueryAsync(new Query { Rewind = new() { Evictable = find } }, default);
            await ExecuteAsync(store, new() { Evict = found.Rewind.Evictable });
            return;
        }

        await ExecuteAsync(
            store, new() { Expire = new() { BucketId = row.BucketId, EvictBytes = row.Weight / 3, IfHorizon = row.Horizon } });
    }

    private async Task DeleteAsync(IObjectStore store, string bucket)
    {
        var delete = new DeleteVersions { Bucket = bucket, Items = { Keys.Select(key => new DeleteItem { Key = key }) } };
        await store.ExecuteAsync(new Command { DeleteVersions = delete }, default);
        await store.ExecuteAsync(new Command { DeleteBucket = new DeleteBucket { Name = bucket } }, default);
    }

    private async Task ReadAsync(IObjectStore store, Change change)
    {
        await using IObjectReader reader =
            await store.OpenAsync(new GetVersion { At = change.Before, Key = change.Key }, default);
        if (reader.Version.Code == ResultCode.ResultOutsideWindow && await RowAsync(store, change.Bucket) is var row
            && (_evictedChanges.Contains(change.Index) || (change.Index <= row.EarliestIndex
                && (_evicted.Contains(row.BucketId) || _evictedChanges.Contains(row.EarliestIndex)))))
            return;
        await CheckAsync(reader, change.Before, change.Key);
    }

    private async Task CheckAsync(IObjectReader reader, RewindPoint point, string key)
    {
        string? etag =
            _changes.FindLast(one => one.Index < point.BeforeChange && (one.Bucket, one.Key) == (point.Bucket, key))?.Etag;
        QueryResult found = reader.Version;
        Check(
            etag is null ? found.Code == ResultCode.ResultNoSuchKey : found.Version?.Etag == etag,
            $"{key} was '{etag}' at {point}, and reads as {found.Code} '{found.Version?.Etag}' {found.Message}");
        if (etag is not null)
            await checkBytes(reader, etag);
    }

    private sealed record Change(ulong Index, string Bucket, string Key, string? Etag)
    {
        public RewindPoint Before => new() { Bucket = Bucket, BeforeChange = Index };
    }
}
