using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// One read of some shards. It begins with those of <c>first</c>: the wanted ones, or K others. If one fails or is late, it also reads more, until
/// it has the wanted ones or K to compute them. For one use.
/// </summary>
internal sealed class ShardRace(
    DataReader reader, IReadOnlyDictionary<int, IndexRange> wanted, IReadOnlyDictionary<int, IndexRange> first, TimeSpan hedgeAfter, TimeProvider time)
{
    private const string DiskAway = "A disk that holds this object is offline. Retry when it is back.";

    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(2);

    private readonly Dictionary<int, ShardRun> _got = [];
    private readonly Dictionary<int, Task<ShardRun?>> _running = [];
    private readonly List<Task<ShardRun?>> _late = [];
    private readonly HashSet<int> _failed = [];
    private volatile bool _busy;
    private volatile bool _silent;

    /// <summary>Returns the runs of all wanted shards. The caller disposes them.</summary>
    public async Task<Dictionary<int, ShardRun>> RunAsync(CancellationToken cancel)
    {
        // Do not use the caller's token, because DropAsync decides how abandoned reads end.
        var reads = new CancellationTokenSource();
        try
        {
            foreach ((int shard, IndexRange fragments) in first)
            {
                if (reader.IsMissing(shard))
                    _failed.Add(shard);
                else if (!reader.IsLastResort(shard))
                    Start(shard, fragments, reads.Token);
            }

            await WaitUntilLateAsync(cancel).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            if (!HasAllWanted())
                await ComputeAsync(reads.Token, cancel).ConfigureAwait(false);

            foreach (int shard in first.Keys)
            {
                if (_failed.Contains(shard))
                    reader.Choice.NoteFailure(shard);
                else
                    reader.Choice.Note(shard, late: _running.ContainsKey(shard));
            }

            Dictionary<int, ShardRun> result = [];
            foreach (int shard in wanted.Keys)
                if (_got.Remove(shard, out ShardRun? run))
                    result.Add(shard, run);
            return result;
        }
        finally
        {
            // Let a late read go on for a while. Aborting it would close its connection, and the next read would need a handshake.
            _ = DropAsync([.. _running.Values, .. _late], reads);
            foreach (ShardRun unused in _got.Values)
                unused.Dispose();
        }
    }

    private async Task DropAsync(Task<ShardRun?>[] late, CancellationTokenSource ended)
    {
        // Dispose this only after the cancellation. Cancelling a disposed source throws on a timer thread and ends the process.
        using CancellationTokenSource ending = ended;
        if (late.Length == 0)
            return;
        using var limit = new CancellationTokenSource(LateMax, time);
        using CancellationTokenRegistration cut = limit.Token.Register(ending.Cancel);
        foreach (Task<ShardRun?> read in late)
        {
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (read.IsCompletedSuccessfully)
                read.Result?.Dispose();
        }
    }

    private void OnTrouble(StoreFailure failure)
    {
        if (failure == StoreFailure.Busy)
            _busy = true;
        else
            _silent = true;
    }

    private bool HasAllWanted() => wanted.Keys.All(_got.ContainsKey);

    private void Start(int shard, IndexRange fragments, CancellationToken cancel)
        => _running.Add(shard, reader.ReadRunAsync(shard, fragments, chosen: true, OnTrouble, cancel));

    // If more reads are late than parity can replace, this node or all disks are slow, and further reads would only add to that.
    private async Task WaitUntilLateAsync(CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        while (_failed.Count == 0 && !cancel.IsCancellationRequested)
        {
            await WaitAsync(hedgeAfter, cancel).ConfigureAwait(false);
            if (_running.Count <= reader.Layout.Geometry.M || time.GetElapsedTime(started) >= HedgeDelay.Max)
                return;
        }
    }

    // Waits until every running read has ended, one has failed, or the time is over.
    private async Task WaitAsync(TimeSpan atMost, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        await CollectAsync().ConfigureAwait(false);
        while (_running.Count > 0 && _failed.Count == 0 && atMost - time.GetElapsedTime(started) is { Ticks: > 0 } left)
        {
            Task ended = Task.WhenAny(_running.Values).WaitAsync(left, time, cancel);
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!ended.IsCompletedSuccessfully)
                return;
            await CollectAsync().ConfigureAwait(false);
        }
    }

    private async Task CollectAsync()
    {
        foreach ((int shard, Task<ShardRun?> task) in _running.Where(pair => pair.Value.IsCompleted).ToArray())
        {
            _running.Remove(shard);
            if (await task.ConfigureAwait(false) is not { } run)
                _failed.Add(shard);
            else if (!_got.TryAdd(shard, run))
                run.Dispose(); // It was read again meanwhile, and for more.
        }
    }

    private async Task ComputeAsync(CancellationToken reads, CancellationToken cancel)
    {
        long start = wanted.Values.Min(range => range.First);
        var union = new IndexRange(start, wanted.Values.Max(range => range.End) - start);
        int total = reader.Layout.Geometry.Total;
        int k = reader.Layout.Geometry.K;

        // A shard that was read for a smaller range does not help to compute the others, so read it again.
        Dictionary<int, ShardRun> whole = _got.Where(pair => pair.Value.Covers(union)).ToDictionary();
        if (whole.Count >= k)
        {
            Reconstruct(whole, union, total);
            return;
        }

        using Phase? phase = reader.Trace?.Time("reconstruct");
        Queue<int> candidates = new(Enumerable.Range(0, total)
            .Where(shard => !_failed.Contains(shard) && !whole.ContainsKey(shard) && !reader.IsMissing(shard)
                && !(_running.ContainsKey(shard) && first[shard] == union))
            .OrderBy(shard => _got.ContainsKey(shard) ? 0 : _running.ContainsKey(shard) ? 2 : reader.IsLastResort(shard) ? 3 : 1)
            .ThenByDescending(reader.IsLocal).ThenBy(shard => reader.Speeds?.SecondsOf(reader.StorageOf(shard))));
        var extra = new Dictionary<int, Task<ShardRun?>>();
        try
        {
            while (whole.Count < k && !HasAllWanted())
            {
                // Do not count late reads, because this read has stopped waiting for them.
                while (extra.Count < k - whole.Count && candidates.TryDequeue(out int next))
                    extra.Add(next, reader.ReadRunAsync(next, union, chosen: false, OnTrouble, reads));
                Task[] running = [.. extra.Values, .. _running.Values];
                if (running.Length == 0)
                {
                    throw new StoreException(
                        _busy ? StoreFailure.Busy : _silent ? StoreFailure.Unavailable : StoreFailure.Damaged,
                        $"Only {whole.Count} shards can be read, and {k} are needed.")
                    {
                        Advice = _silent && !_busy ? DiskAway : null,
                    };
                }

                await Task.WhenAny(running).WaitAsync(cancel).ConfigureAwait(false);
                await CollectAsync().ConfigureAwait(false);
                foreach ((int shard, ShardRun run) in _got)
                    if (run.Covers(union))
                        whole.TryAdd(shard, run);
                foreach ((int shard, Task<ShardRun?> task) in extra.Where(pair => pair.Value.IsCompleted).ToArray())
                {
                    extra.Remove(shard);
                    if (await task.ConfigureAwait(false) is not { } run)
                        continue;
                    if (_got.Remove(shard, out ShardRun? shorter))
                        shorter.Dispose();
                    _got[shard] = whole[shard] = run;
                }
            }

            if (!HasAllWanted())
                Reconstruct(whole, union, total);
        }
        finally
        {
            _late.AddRange(extra.Values);
        }
    }

    private void Reconstruct(Dictionary<int, ShardRun> whole, IndexRange union, int total)
    {
        long shardBytes = reader.Layout.ShardBytes;
        var cells = new ReadOnlyMemory<byte>[total];
        uint present = 0;
        foreach ((int shard, ShardRun run) in whole)
        {
            cells[shard] = run.Slice(union, shardBytes);
            present |= 1u << shard;
        }

        int[] missing = [.. wanted.Keys.Where(shard => !_got.ContainsKey(shard))];
        ShardRun[] computed = [.. missing.Select(shard => ShardRun.Rent(shard, union, shardBytes))];
        reader.Layout.Geometry.Code.Reconstruct(cells, present, missing, [.. computed.Select(run => run.Room)]);
        foreach (ShardRun run in computed)
            _got.Add(run.Shard, run);
    }
}
