using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Shards.Protocol;
using Predastore.Shards.Striping;

namespace Predastore.Actors.Objects;

/// <summary>
/// One read of some shards. It begins with those of <c>first</c>: the wanted ones, or K others. If one fails or is late, it also reads more, until
/// it has the wanted ones or K to compute them. For one use.
/// </summary>
internal sealed class ShardRace(DataReader reader, IndexRange?[] wanted, int[] first, TimeSpan hedgeAfter, TimeProvider time)
{
    private const string DiskAway = "A disk that holds this object is offline. Retry when it is back.";

    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(2);

    private readonly List<(int Shard, Task<ShardRun?> Read)> _running = new(first.Length);
    private readonly List<(int Shard, Task<ShardRun?> Read)> _extra = [];

    // One bit for each shard of `first`.
    private uint _failed;
    private volatile bool _busy;
    private volatile bool _silent;

    /// <summary>Returns runs that suffice for all wanted shards. The caller disposes them.</summary>
    public async ValueTask<ShardRuns> RunAsync(CancellationToken cancel)
    {
        // Do not use the caller's token, because DropAsync decides how abandoned reads end.
        var reads = new CancellationTokenSource();
        var got = new ShardRuns(reader.Layout, wanted);
        try
        {
            foreach (int shard in first)
            {
                IndexRange fragments = wanted[shard] ?? got.Union;
                if (reader.IsMissing(shard))
                    _failed |= 1u << shard;
                else if (!reader.IsLastResort(shard))
                    _running.Add((shard, reader.ReadRunAsync(shard, fragments, chosen: true, OnTrouble, reads.Token)));
            }

            _failed |= Collect(_running, got);
            if (_running.Count > 0)
                await WaitUntilLateAsync(got, cancel).ConfigureAwait(false);
            cancel.ThrowIfCancellationRequested();
            if (!got.IsSufficient)
                await ReadMoreAsync(got, reads.Token, cancel).ConfigureAwait(false);

            foreach (int shard in first)
            {
                if (HasFailed(shard))
                    reader.Choice.NoteFailure(shard);
                else
                    reader.Choice.Note(shard, late: _running.Count > 0 && IsRunning(shard));
            }

            return got;
        }
        catch
        {
            got.Dispose();
            throw;
        }
        finally
        {
            // Let a late read go on for a while. Aborting it would close its connection, and the next read would need a handshake.
            _ = DropAsync(Pending(), reads);
        }
    }

    // Moves the runs of finished reads to `got`. Returns a bit for each shard that has failed.
    private static uint Collect(List<(int Shard, Task<ShardRun?> Read)> reads, ShardRuns got)
    {
        uint failed = 0;
        for (int at = reads.Count - 1; at >= 0; at--)
        {
            (int shard, Task<ShardRun?> read) = reads[at];
            if (!read.IsCompleted)
                continue;
            reads.RemoveAt(at);
            if (read.GetAwaiter().GetResult() is { } run)
                got.Add(shard, run);
            else
                failed |= 1u << shard;
        }

        return failed;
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

    private bool HasFailed(int shard) => (_failed & (1u << shard)) != 0;

    private bool IsRunning(int shard) => _running.Exists(one => one.Shard == shard);

    private Task<ShardRun?>[] Pending()
    {
        var pending = new Task<ShardRun?>[_running.Count + _extra.Count];
        for (int at = 0; at < pending.Length; at++)
            pending[at] = (at < _running.Count ? _running[at] : _extra[at - _running.Count]).Read;
        return pending;
    }

    // If more reads are late than parity can replace, this node or all disks are slow, and further reads would only add to that.
    private async Task WaitUntilLateAsync(ShardRuns got, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        while (_failed == 0 && !cancel.IsCancellationRequested)
        {
            await WaitAsync(got, hedgeAfter, cancel).ConfigureAwait(false);
            if (_running.Count <= reader.Layout.Geometry.M || time.GetElapsedTime(started) >= HedgeDelay.Max)
                return;
        }
    }

    // Waits until every running read has ended, one has failed, or the time is over.
    private async Task WaitAsync(ShardRuns got, TimeSpan atMost, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        _failed |= Collect(_running, got);
        while (_running.Count > 0 && _failed == 0 && atMost - time.GetElapsedTime(started) is { Ticks: > 0 } left)
        {
            Task ended = Task.WhenAny(Pending()).WaitAsync(left, time, cancel);
            await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!ended.IsCompletedSuccessfully)
                return;
            _failed |= Collect(_running, got);
        }
    }

    private async Task ReadMoreAsync(ShardRuns got, CancellationToken reads, CancellationToken cancel)
    {
        int k = reader.Layout.Geometry.K;
        using Phase? phase = reader.Trace?.Time("reconstruct");

        // A shard that was read for a smaller range does not help to compute the others, so read it again.
        Queue<int> candidates = new(Enumerable.Range(0, wanted.Length)
            .Where(shard => !HasFailed(shard) && !got.IsSource(shard) && !reader.IsMissing(shard)
                && !(IsRunning(shard) && (wanted[shard] ?? got.Union) == got.Union))
            .OrderBy(shard => got.Has(shard) ? 0 : IsRunning(shard) ? 2 : reader.IsLastResort(shard) ? 3 : 1)
            .ThenByDescending(reader.IsLocal).ThenBy(shard => reader.Speeds?.SecondsOf(reader.StorageOf(shard))));
        while (!got.IsSufficient)
        {
            // Do not count late reads, because this read has stopped waiting for them.
            while (_extra.Count < k - got.Sources && candidates.TryDequeue(out int next))
                _extra.Add((next, reader.ReadRunAsync(next, got.Union, chosen: false, OnTrouble, reads)));
            if (_running.Count + _extra.Count == 0)
            {
                throw new StoreException(
                    _busy ? StoreFailure.Busy : _silent ? StoreFailure.Unavailable : StoreFailure.Damaged,
                    $"Only {got.Sources} shards can be read, and {k} are needed.")
                {
                    Advice = _silent && !_busy ? DiskAway : null,
                };
            }

            await Task.WhenAny(Pending()).WaitAsync(cancel).ConfigureAwait(false);
            _failed |= Collect(_running, got);
            Collect(_extra, got);
        }
    }
}
