using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// What one turn of a link has under way. Small versions go in batches, and large ones beside them, so that they hold up no small
/// ones. The rows of one key are never in two deliveries at once. One caller at a time.
/// </summary>
internal sealed class Deliveries(ReplicationMetadata rows, ReplicationSchedule memo, TimeProvider time, CancellationToken cancel) : IAsyncDisposable
{
    private static readonly TimeSpan StreamWaitMax = TimeSpan.FromSeconds(2), LookAgain = TimeSpan.FromMilliseconds(10);

    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
    private readonly List<(Task Task, ulong ReadIndex, string[] Keys)> _running = [];
    private Task _comparing = Task.CompletedTask;
    private bool _hasSkipped;

    public bool IsIdle => _running.Count == 0 && _comparing.IsCompleted;

    public HashSet<string> Keys() => [.. _running.Where(one => !one.Task.IsCompleted).SelectMany(one => one.Keys)];

    /// <summary>True if large versions found no room since the last call.</summary>
    public bool TakeSkipped() => Interlocked.Exchange(ref _hasSkipped, false);

    /// <summary>The view with the lowest log index that something under way was read at.</summary>
    public ReplicationView WithFloor(ReplicationView view)
    {
        view.Head.LowWaterMark = _running.Where(one => !one.Task.IsCompleted).Select(one => one.ReadIndex).Append(view.Head.ReadIndex)
            .Min();
        return view;
    }

    /// <summary>Starts the delivery of a page. It returns when there was room for all small rows.</summary>
    public async Task StartAsync(ReplicationRead read, List<BacklogVersion> page)
    {
        WithFloor(read.View);
        ILookup<bool, List<BacklogVersion>> keys = page.GroupBy(row => row.Backlog.Key, StringComparer.Ordinal)
            .Select(key => key.ToList())
            .ToLookup(key => key.Exists(row => row.Version is { } version && PeerTarget.IsLarge(version)));
        (List<BacklogVersion> batch, ulong bytes) = ([], 0);
        foreach (List<BacklogVersion> key in keys[false])
        {
            batch.AddRange(key);
            key.ForEach(row => bytes += row.Backlog.Size);
            if (bytes < ReplicationLimits.BodiesBytesMax / 2)
                continue;
            await StartAsync(read, batch, (await TakeAsync(read.End.Batches, TimeSpan.MaxValue).ConfigureAwait(false))!)
                .ConfigureAwait(false);
            (batch, bytes) = ([], 0);
        }

        if (batch.Count > 0)
            await StartAsync(read, batch, (await TakeAsync(read.End.Batches, TimeSpan.MaxValue).ConfigureAwait(false))!)
                .ConfigureAwait(false);
        foreach (List<BacklogVersion> key in keys[true])
        {
            // While all streams last long, the pass goes on without large versions.
            IDisposable? permit = await TakeAsync(read.End.Streams, _hasSkipped ? TimeSpan.Zero : StreamWaitMax)
                .ConfigureAwait(false);
            _hasSkipped |= permit is null;
            if (permit is not null)
                await StartAsync(read, key, permit).ConfigureAwait(false);
        }
    }

    /// <summary>Starts a step of the comparison, unless one is under way.</summary>
    public void Compare(Func<CancellationToken, Task> step)
    {
        if (_comparing.IsCompletedSuccessfully)
            _comparing = step(_ending.Token);
    }

    /// <summary>Forgets what has ended, and throws the first fault of it.</summary>
    public async Task ReapAsync()
    {
        while (_running.FindIndex(one => one.Task.IsCompleted) is var at and >= 0)
        {
            Task ended = _running[at].Task;
            _running.RemoveAt(at);
            await ended.ConfigureAwait(false);
        }

        if (_comparing.IsCompleted)
            await _comparing.ConfigureAwait(false);
    }

    /// <summary>Waits for all that is under way.</summary>
    public Task EndAsync() => Task.WhenAll([_comparing, .. _running.Select(one => one.Task)]);

    public async ValueTask DisposeAsync()
    {
        _ending.Cancel();
        await EndAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
    }

    // Each request of a delivery has a time limit, so permits come back.
    private async Task<IDisposable?> TakeAsync(Permits permits, TimeSpan waitMax)
    {
        for (long since = time.GetTimestamp(); ; await time.PauseAsync(LookAgain, _ending.Token).ConfigureAwait(false))
        {
            if (permits.TryTake(1) is var permit && (permit is not null || time.GetElapsedTime(since) >= waitMax))
                return permit;
        }
    }

    private Task StartAsync(ReplicationRead read, List<BacklogVersion> some, IDisposable permit)
    {
        _running.Add((DeliverAsync(read, some, permit), read.View.Head.ReadIndex, [.. some.Select(row => row.Backlog.Key)]));
        return ReapAsync();
    }

    private async Task DeliverAsync(ReplicationRead read, List<BacklogVersion> some, IDisposable permit)
    {
        Delivered delivered;
        using (permit)
            delivered = await read.End.Target.DeliverAsync(read.View, some, _ending.Token).ConfigureAwait(false);

        await delivered.ConfirmAsync(_ending.Token).ConfigureAwait(false);
        foreach (List<AcknowledgedEntry> chunk in ReplicationMetadata.Chunks(delivered.Rows, row => row))
            await rows.ChangeAsync(new ChangeLink { Peer = delivered.Peer, Acknowledged = { chunk } }, _ending.Token)
                .ConfigureAwait(false);
        memo.Sent();
    }
}
