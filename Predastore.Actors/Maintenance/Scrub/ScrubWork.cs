using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Hosting.Partitions;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Maintenance.Scrub;

/// <summary>
/// Verifies one disk, on its own node. A pass reads the disk's shards in the order of its files, and opens every fragment. If shards may be
/// missing, it then walks the data rows that name the disk. Bad and missing shards are queued for healing, except those that a new disk
/// has not received yet. One step at a time. The position survives a restart.
/// </summary>
internal sealed class ScrubWork(MaintenanceParts parts, uint storageId, SegmentStore store, CursorFile<ScrubState> cursor, ILogger log)
{
    /// <summary>Name of the file with the position.</summary>
    public const string FileName = "scrub";

    // A walk reads the rows of the whole cluster. That is cheap if the disk has a shard of so many of them.
    private const ulong RowsPerShardMax = 2;
    private const int PagesOfStep = 2;
    private const string Missing = "missing";
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(20);

    // Two passes begin at most this part of the period apart, and one pass takes at most as long. Together that is less than the period.
    private const double ShareOfPeriod = 0.45;

    private readonly TokenBucket _bucket = new(parts.Time);
    private readonly Lock _lock = new();
    private readonly ScrubState _state = cursor.Read();
    private long _saved = parts.Time.GetTimestamp(), _passes;

    // The pass covers all shards up to this commit, wherever compaction moves them. After a restart it covers some more.
    private ulong _sequenceEnd = store.CommitSequence;

    /// <summary>Where it stands.</summary>
    public ScrubState State
    {
        get
        {
            lock (_lock)
                return _state.Clone();
        }
    }

    /// <summary>Rate of the pass under way, in bytes a second. The scrub takes half of it while clients wait.</summary>
    public long BytesPerSecond
    {
        get
        {
            MaintenanceSettings settings = parts.Settings;
            double seconds = settings.ScrubPeriod.TotalSeconds * ShareOfPeriod;
            ScrubState state = State;

            // Shards that compaction moves may be read twice, so a pass that is late has to catch up.
            if (state.Urgent || (state.Running && parts.Time.GetUtcNow().ToUnixTimeSeconds() - (state.BeganMs / 1000) > seconds))
                return settings.ScrubBytesPerSecondMax;
            return Math.Clamp(
                (long)(store.LiveBytes / seconds), settings.ScrubBytesPerSecondMin, settings.ScrubBytesPerSecondMax);
        }
    }

    /// <summary>One step after the other while there is something to check, else a look now and then.</summary>
    public Job Job => new($"scrub of storage {storageId}", JobEffects.None, TimeSpan.FromSeconds(5), async round =>
    {
        if (await StepAsync(round.Cancel).ConfigureAwait(false))
            round.Pause = TimeSpan.Zero;
        ScrubState state = State;
        double share = state.Running ? ShareOf(state) : state.EndedMs == 0 ? 0 : 1;
        round.Progress = new(state.Running ? $"{(int)(share * 100)} % done" : "", share);
    })
    { Tolerates = error => error is StoreException or OperationCanceledException };

    /// <summary>How much of a running pass is done, from 0 to below 1.</summary>
    public static double ShareOf(ScrubState state) => Math.Min(0.99, (double)state.Shards / Math.Max(1, state.ShardsBegun));

    /// <summary>Begins a pass now, at the highest rate: what is under way begins anew.</summary>
    public void BeginNow()
    {
        lock (_lock)
            Begin(urgent: true);
        Save();
    }

    /// <summary>
    /// Checks the next rows, if a pass is due or under way. True if there is more to do at once.
    /// </summary>
    public async Task<bool> StepAsync(CancellationToken cancel)
    {
        if (parts.Cluster.Current is not { } cluster || parts.Proposer.Sessions.Current is not { Closed: false }
            || cluster.Storages.GetValueOrDefault(storageId) is not { State: not StorageState.StorageRemoved } storage)
        {
            return false;
        }

        ScrubState at;
        long pass;
        lock (_lock)
        {
            if (!_state.Running && !IsDue())
                return false;
            if (!_state.Running)
                Begin(urgent: false);
            (at, pass) = (_state.Clone(), _passes);
        }

        parts.Pace.Touch();
        Action advance = at.Reads
            ? await ReadAsync(at, cancel).ConfigureAwait(false)
            : await WalkAsync(at, storage, cancel).ConfigureAwait(false);
        lock (_lock)
        {
            // A pass that was begun anew meanwhile must read these shards again, even if both passes stood at their start.
            if (pass == _passes)
                advance();
        }

        if (!State.Running || parts.Time.GetElapsedTime(_saved) > SaveInterval)
            Save();
        return true;
    }

    // Checks the next shards of the files, and returns what moves the position past them.
    private async Task<Action> ReadAsync(ScrubState at, CancellationToken cancel)
    {
        int limit = PagesOfStep * (int)parts.Settings.PageRows;
        var listed = store.ScanFiles(at.Segment, at.Offset, limit);
        var page = listed.Where(one => one.Segment < at.SegmentEnd || store.ExistedAt(_sequenceEnd, one.Shard, one.AttemptId))
            .ToArray();
        if (page.Length == 0 && listed.Count == limit)
            return () => (_state.Segment, _state.Offset) = (listed[^1].Segment, listed[^1].Offset + 1);
        if (page.Length == 0)
            return await MayLackShardsAsync(at, cancel).ConfigureAwait(false) ? () => _state.Reads = false : End;

        NamedRows named = await NamedRows.ReadAsync(parts, page.Select(shard => shard.Shard.ObjectHash), cancel).ConfigureAwait(false);
        (long rate, long started, int done) = (BytesPerSecond, parts.Time.GetTimestamp(), 0);
        do
        {
            (ShardKey key, Guid attemptId, _, _) = page[done];
            if (named.Of(key.ObjectHash) is { } row && Names(row, key.ShardIndex) && named.BucketOf(row) is { } bucket)
                await CheckAsync(row, bucket, key, attemptId, rate, cancel).ConfigureAwait(false);
        }
        while (++done < page.Length && parts.Time.GetElapsedTime(started) < SaveInterval);
        return () => (_state.Segment, _state.Offset) = (page[done - 1].Segment, page[done - 1].Offset + 1);
    }

    private bool Names(DataRow row, uint shard)
        => shard < row.Placement.Count && row.Placement[(int)shard] == storageId && !row.Missing.Contains(shard);

    // Orphans can hide a lack from the count of all shards. So a pass that somebody asked for compares the shards that it has verified.
    private async Task<bool> MayLackShardsAsync(ScrubState at, CancellationToken cancel)
    {
        QueryResult now = await parts.QueryAsync(new Query { GetCluster = new GetCluster { UseOf = storageId } }, cancel).ConfigureAwait(false);
        ulong named = now.StorageUse.FirstOrDefault(use => use.StorageId == storageId)?.DataRows ?? 0;
        return named > 0
            && (now.Counters.DataRows <= named * RowsPerShardMax || (at.Urgent ? at.Shards != named : (ulong)store.Shards < named));
    }

    // Looks for the shards of the next rows, and returns what moves the position past them.
    private async Task<Action> WalkAsync(ScrubState at, StorageRow storage, CancellationToken cancel)
    {
        var walk = new WalkData { Partition = at.Partition, StorageId = storageId, After = at.After, Limit = parts.Settings.PageRows };
        QueryResult page = await parts.QueryAsync(new Query { WalkData = walk }, cancel).ConfigureAwait(false);
        bool filling = storage.State == StorageState.StorageHealing && ((storage.Healed >> (int)at.Partition) & 1) == 0;
        foreach (DataRow row in filling ? [] : page.DataRows)
        {
            uint shard = (uint)row.Placement.IndexOf(storageId);
            if (Names(row, shard) && store.Stat(new ShardKey(new ObjectHash(row.ObjectHash.Span), shard)) is null)
                await QueueAsync(row, shard, Missing, cancel).ConfigureAwait(false);
        }

        return () =>
        {
            _state.After = page.Truncated ? page.NextCursor : ByteString.Empty;
            if (!page.Truncated && ++_state.Partition == PartitionProtocol.Partitions)
                End();
        };
    }

    private bool IsDue()
    {
        TimeSpan since = parts.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(_state.WholeBeganMs);
        return _state.EndedMs == 0 || since < TimeSpan.Zero || since > parts.Settings.ScrubPeriod * ShareOfPeriod;
    }

    private void Begin(bool urgent)
    {
        _passes++;
        _state.Running = true;
        _state.Urgent = urgent;
        _state.BeganMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _state.Partition = 0;
        _state.After = ByteString.Empty;
        _state.Shards = _state.Bytes = _state.Faults = 0;
        (_state.Reads, _state.Segment, _state.Offset) = (true, 0, 0);
        (_state.SegmentEnd, _state.ShardsBegun) = (store.NextSegment, (ulong)store.Shards);
        _sequenceEnd = store.CommitSequence;
    }

    private void End()
    {
        _state.Partition = 0;
        _state.Running = false;
        _state.Urgent = false;
        _state.EndedMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        _state.WholeBeganMs = _state.BeganMs;
        (_state.LastShards, _state.LastFaults) = (_state.Shards, _state.Faults);
        Log.Scrubbed(log, storageId, _state.Shards, _state.Bytes, _state.Faults);
    }

    private async Task CheckAsync(DataRow row, BucketRow bucket, ShardKey shard, Guid attemptId, long rate, CancellationToken cancel)
    {
        long bytes = 0;
        string? fault;
        try
        {
            using ShardReader? reader = store.TryOpenRead(shard);
            // Reads take only the newest copy. A shard without a reader was deleted since, or its segment is gone.
            if (reader is null ? store.Stat(shard) is null : reader.Row.Shard.AttemptId != attemptId)
                return;
            using DataKey key = parts.Keys.Unwrap(bucket, row.Keys);
            fault = reader is null ? Missing : await ShardCheck.RunAsync(reader, row, shard.ShardIndex, key, PaceAsync, cancel).ConfigureAwait(false);
        }
        catch (IOException error)
        {
            fault = error.Message;
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Damaged)
        {
            // The key of this row is not available, so the shard cannot be checked. Go on with the next rows.
            Log.ScrubFailed(log, storageId, error.Message);
            return;
        }

        parts.Progress.Scrubbed(bytes);
        lock (_lock)
            (_state.Shards, _state.Bytes) = (_state.Shards + 1, _state.Bytes + (ulong)bytes);
        if (fault is not null)
            await QueueAsync(row, shard.ShardIndex, fault, cancel).ConfigureAwait(false);

        Task PaceAsync(long next)
        {
            bytes += next;
            return _bucket.TakeAsync(next, parts.Pace.IsBusy ? rate / 2.0 : rate, cancel);
        }
    }

    private async Task QueueAsync(DataRow row, uint shard, string fault, CancellationToken cancel)
    {
        lock (_lock)
            _state.Faults++;
        parts.Progress.FoundFault();
        Log.ScrubFault(log, shard, Convert.ToHexStringLower(row.ObjectHash.Span), storageId, fault);
        await parts.QueueAsync(row, [shard], fault == Missing ? Missing : "damaged", cancel).ConfigureAwait(false);
    }

    private void Save()
    {
        _saved = parts.Time.GetTimestamp();
        try
        {
            cursor.Write(State);
        }
        catch (IOException error)
        {
            Log.PositionNotSaved(log, storageId, error.Message);
        }
    }
}
