using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Replication;

/// <summary>
/// The deliveries, heartbeat and comparison step that one <see cref="ReplicationWorker"/> has running in the background.
/// <para>
/// Small versions are sent in batches. Large ones have their own permits, so that they never hold up small ones. The backlog
/// entries of one key are never sent by two deliveries at once: the caller leaves out <see cref="Entries"/>. Not thread-safe.
/// </para>
/// </summary>
internal sealed class InFlightWork(
    ReplicationMetadata metadata, ReplicationSchedule schedule, TimeProvider time, CancellationToken cancel) : IAsyncDisposable
{
    private static readonly TimeSpan LargeWaitMax = TimeSpan.FromSeconds(2), PermitPollInterval = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private readonly List<Operation> _operations = [];
    private Task _comparisonStep = Task.CompletedTask, _heartbeat = Task.CompletedTask;
    private bool _hasSkippedLarge;

    public bool IsIdle => _operations.Count == 0 && _comparisonStep.IsCompleted;

    public bool HasHeartbeat => !_heartbeat.IsCompleted;

    private IEnumerable<Operation> Running => _operations.Where(operation => !operation.Task.IsCompleted);

    /// <summary>The last changes of the entries that are in flight at this moment, and the keys that are being sent.</summary>
    public (HashSet<ulong> Changes, HashSet<string> Keys) Entries()
    {
        List<Operation> running = [.. Running];
        return ([.. running.SelectMany(one => one.Entries).Select(entry => entry.Last)],
            [.. running.Where(one => one.HoldsKeys).SelectMany(one => one.Entries).Select(entry => entry.Key)]);
    }

    /// <summary>True if large versions were skipped for lack of permits since the last call.</summary>
    public bool ResetSkippedLarge() => Interlocked.Exchange(ref _hasSkippedLarge, false);

    /// <summary>
    /// Sets the low-water mark of a view: the lowest log index at which anything in flight was read. The target refuses offers
    /// below the mark, and so can drop the tombstones that guard against them.
    /// </summary>
    public void SetLowWaterMark(ReplicationView view)
        => view.Head.LowWaterMark = Running.Select(operation => operation.ReadIndex).Append(view.Head.ReadIndex).Min();

    /// <summary>Starts a heartbeat. Like a delivery it holds the low-water mark down, or the target would ignore it.</summary>
    public void StartHeartbeat(ReplicationView view, Func<CancellationToken, Task> send)
    {
        _heartbeat = send(_stopping.Token);
        _operations.Add(new Operation(_heartbeat, view.Head.ReadIndex, Entries: []));
    }

    /// <summary>Starts delivering a page of the backlog. Returns once all its small versions are in flight.</summary>
    public async Task StartDeliveriesAsync(ReplicationRead read, List<BacklogVersion> page)
    {
        List<List<BacklogVersion>> byKey =
            [.. page.GroupBy(row => row.Backlog.Key, StringComparer.Ordinal).Select(rows => rows.ToList())];
        foreach (List<BacklogVersion> batch in BatchesOf(byKey.Where(rows => !HasLargeVersion(rows))))
        {
            IDisposable? permit = await AcquireAsync(read.Remote.Batches, 1, TimeSpan.MaxValue).ConfigureAwait(false);
            await StartDeliveryAsync(read, batch, [permit!]).ConfigureAwait(false);
        }

        // Short keys share an offer and an acknowledgement, which cost as much as their data. Only the first waits for its
        // permits: a batch that needs many at once could wait for ever beside another stream.
        ILookup<bool, List<BacklogVersion>> large = byKey.Where(HasLargeVersion).ToLookup(IsShort);
        Permits mebibytes = read.Remote.ShortTransfers;
        for (var waiting = new Queue<List<BacklogVersion>>(large[true]); waiting.TryDequeue(out List<BacklogVersion>? batch);)
        {
            if (await AcquireForLargeAsync(mebibytes, MebibytesOf(batch)).ConfigureAwait(false) is not { } first)
                continue;
            List<IDisposable> permits = [first];
            while (permits.Count < PeerDelivery.ShortAtOnce && waiting.TryPeek(out List<BacklogVersion>? next)
                && mebibytes.TryTake(MebibytesOf(next)) is { } permit)
            {
                permits.Add(permit);
                batch.AddRange(waiting.Dequeue());
            }

            await StartDeliveryAsync(read, batch, permits).ConfigureAwait(false);
        }

        foreach (List<BacklogVersion> rows in large[false])
        {
            if (await AcquireForLargeAsync(read.Remote.LargeTransfers, 1).ConfigureAwait(false) is { } permit)
                await StartDeliveryAsync(read, rows, [permit]).ConfigureAwait(false);
        }
    }

    /// <summary>Starts a step of the comparison, unless one is running.</summary>
    public void StartComparisonStep(Func<CancellationToken, Task> step)
    {
        if (_comparisonStep.IsCompletedSuccessfully)
            _comparisonStep = step(_stopping.Token);
    }

    /// <summary>Removes the completed operations, and rethrows the first failure among them.</summary>
    public async Task RemoveCompletedAsync()
    {
        while (_operations.FindIndex(operation => operation.Task.IsCompleted) is var index and >= 0)
        {
            Task completed = _operations[index].Task;
            _operations.RemoveAt(index);
            await completed.ConfigureAwait(false);
        }

        if (_comparisonStep.IsCompleted)
            await _comparisonStep.ConfigureAwait(false);
    }

    /// <summary>Waits for everything in flight.</summary>
    public Task DrainAsync() => Task.WhenAll([_comparisonStep, .. _operations.Select(operation => operation.Task)]);

    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await DrainAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopping.Dispose();
    }

    private static bool HasLargeVersion(List<BacklogVersion> rows)
        => rows.Exists(row => row.Version is { } version && PeerTarget.IsLarge(version));

    private static bool IsShort(List<BacklogVersion> rows) => BytesOf(rows) <= ReplicationLimits.ShortBytesMax;

    private static long BytesOf(List<BacklogVersion> rows) => rows.Sum(row => (long)row.Backlog.Size);

    private static long MebibytesOf(List<BacklogVersion> rows) => (Math.Max(BytesOf(rows) - 1, 0) >> 20) + 1;

    // A batch ends only between two keys.
    private static IEnumerable<List<BacklogVersion>> BatchesOf(IEnumerable<List<BacklogVersion>> byKey)
    {
        (List<BacklogVersion> batch, ulong bytes) = ([], 0);
        foreach (List<BacklogVersion> rows in byKey)
        {
            batch.AddRange(rows);
            foreach (BacklogVersion row in rows)
                bytes += row.Backlog.Size;
            if (bytes < ReplicationLimits.BodiesBytesMax / 2)
                continue;
            yield return batch;
            (batch, bytes) = ([], 0);
        }

        if (batch.Count > 0)
            yield return batch;
    }

    // While long transfers hold all permits, the pass continues without its large versions.
    private async Task<IDisposable?> AcquireForLargeAsync(Permits permits, long count)
    {
        IDisposable? permit =
            await AcquireAsync(permits, count, _hasSkippedLarge ? TimeSpan.Zero : LargeWaitMax).ConfigureAwait(false);
        _hasSkippedLarge |= permit is null;
        return permit;
    }

    // Returns null on timeout. Every request of a delivery has a timeout too, so permits are always released.
    private async Task<IDisposable?> AcquireAsync(Permits permits, long count, TimeSpan waitMax)
    {
        long startedAt = time.GetTimestamp();
        while (true)
        {
            IDisposable? permit = permits.TryTake(count);
            if (permit is not null || time.GetElapsedTime(startedAt) >= waitMax)
                return permit;
            await time.PauseAsync(PermitPollInterval, _stopping.Token).ConfigureAwait(false);
        }
    }

    private Task StartDeliveryAsync(ReplicationRead read, List<BacklogVersion> rows, List<IDisposable> permits)
    {
        Task<DeliveryResult> sending = SendAsync(read, rows, permits);
        (string, ulong)[] entries = [.. rows.Select(row => (row.Backlog.Key, row.Backlog.Last))];
        _operations.Add(new Operation(AcknowledgeAsync(sending), read.View.Head.ReadIndex, entries, sending));
        return RemoveCompletedAsync();
    }

    private async Task<DeliveryResult> SendAsync(ReplicationRead read, List<BacklogVersion> rows, List<IDisposable> permits)
    {
        ReplicationView view = read.View with { IsYielding = () => schedule.MustYield };
        try
        {
            return await read.Remote.Target.DeliverAsync(view, rows, _stopping.Token).ConfigureAwait(false);
        }
        finally
        {
            permits.ForEach(permit => permit.Dispose());
        }
    }

    private async Task AcknowledgeAsync(Task<DeliveryResult> sending)
    {
        DeliveryResult result = await sending.ConfigureAwait(false);
        await result.ConfirmAsync(_stopping.Token).ConfigureAwait(false);
        foreach (List<AcknowledgedEntry> chunk in CommandSize.Split(result.Rows))
        {
            var acknowledge = new ChangeLink { Peer = result.Peer, Acknowledged = { chunk } };
            await metadata.ChangeAsync(acknowledge, _stopping.Token).ConfigureAwait(false);
        }

        schedule.OnProgress();
    }

    private sealed record Operation(
        Task Task, ulong ReadIndex, (string Key, ulong Last)[] Entries, Task<DeliveryResult>? Sending = null)
    {
        // A Predastore can take the next change of a key at once. For a third-party target, the next delivery needs what the
        // acknowledgement records.
        public bool HoldsKeys => !(Sending is { IsCompletedSuccessfully: true } && Sending.Result.Peer is not null);
    }
}
