using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Events;

/// <summary>
/// Sends the events of one outbox, oldest first. An event stops waiting only after the target has confirmed it. It is sent only after the target
/// has confirmed every earlier event of its key. A former leader that still sends keeps both rules, so it causes repeats and nothing worse.
/// </summary>
internal sealed partial class OutboxSender(
    string name, ILeaderRows rows, SinkOpener open, RootKeyFinder? roots, TimeProvider time, ILogger log) : IAsyncDisposable
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    // What was sent and not yet settled is sent again after a change of the leader.
    private static readonly TimeSpan SettleAfter = TimeSpan.FromSeconds(1);

    // Old events are deleted in bulk, and not each at its own moment.
    private static readonly TimeSpan SweepSlack = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan ComplainAgainAfter = TimeSpan.FromMinutes(10);

    private readonly TargetLink _link = new(open, time);
    private readonly CancellationTokenSource _stopping = new();

    // Confirmed events behind one that failed.
    private readonly HashSet<ulong> _confirmed = [];
    private Task _round = Task.CompletedTask;
    private ulong _changed;
    private TimeSpan _pause;
    private long _pausedAt;
    private long? _complainedAt;
    private bool _owesGoodNews;

    /// <summary>Begins a round if there is work, none runs, and the pause is over.</summary>
    /// <param name="state">The outbox, as it was a moment ago.</param>
    /// <param name="ended">Called when that round has ended.</param>
    /// <returns>What is left of the pause; null if there is none to wait for.</returns>
    public TimeSpan? Offer(OutboxState state, Action ended)
    {
        if (!_round.IsCompleted || !HasWork(state))
            return null;
        TimeSpan left = _pause - time.GetElapsedTime(_pausedAt);
        if (left > TimeSpan.Zero && state.Outbox.Changed == _changed)
            return left;
        _round = Task.Run(() => GuardAsync(_stopping.Token));
        _round.ConfigureAwait(false).GetAwaiter().OnCompleted(ended);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _link.DisposeAsync().ConfigureAwait(false);
        _stopping.Dispose();
    }

    private bool HasWork(OutboxState state) => state.Target is null || (!state.Outbox.IsPaused && IsDue(state));

    private bool IsDue(OutboxState state) => state.Outbox.WaitingCount > 0 || state.Outbox.Kept < state.Outbox.KeptFrom
        || (state.KeptMs > 0 && state.KeptMs < (time.GetUtcNow() - SweepSlack).ToUnixTimeMilliseconds() - OutboxRow.KeptMsMax);

    private async Task GuardAsync(CancellationToken cancel)
    {
        try
        {
            await RunAsync(cancel).ConfigureAwait(false);
        }
        catch (StoreException)
        {
            // The metadata group has no majority at the moment, and says so itself.
            Pause();
        }
        catch (Exception error) when (!cancel.IsCancellationRequested)
        {
            Fail(error.ToString());
        }
    }

    private async Task RunAsync(CancellationToken cancel)
    {
        if (rows.Ask(new Query { ListEvents = new ListEvents { Target = name } }) is not { Outboxes: [{ Outbox: var outbox } state] } page || !HasWork(state))
            return;
        if (outbox.Changed != _changed)
        {
            (_changed, _pause) = (outbox.Changed, TimeSpan.Zero);
            _confirmed.Clear();
            await _link.DisconnectAsync().ConfigureAwait(false);
        }

        _confirmed.RemoveWhere(number => number < outbox.Waiting);
        string? error = await SendAsync(page, state.Target, cancel).ConfigureAwait(false);
        var settle = new SettleEvents { Target = name, Changed = _changed, SentBelow = outbox.Waiting, Error = error ?? "" };
        while (_confirmed.Contains(settle.SentBelow))
            settle.SentBelow++;
        await rows.ProposeAsync(new Command { SettleEvents = settle }, cancel).ConfigureAwait(false);
        if (settle.SentBelow > outbox.Waiting)
            _pause = TimeSpan.Zero;
        if (error is not null)
            Fail(error);
        else if (page.Events.Count > 0 && Interlocked.Exchange(ref _owesGoodNews, false))
            LogWorks(log, name);
    }

    // Returns why it stopped; null if nothing failed.
    private async Task<string?> SendAsync(QueryResult page, TargetRow target, CancellationToken cancel)
    {
        long started = time.GetTimestamp();
        var waiting = new Queue<EventRow>(page.Events.Where(row => !_confirmed.Contains(row.Number)));
        string? failure = null;
        while (failure is null && waiting.Count > 0 && time.GetElapsedTime(started) < SettleAfter)
        {
            int batch = (int)Math.Max(1, target.Batch);
            EventRow[][] parcels = [.. TakeIndependent(waiting, _link.MessagesMax * batch).Chunk(batch)];
            EventMessage[] messages = [.. parcels.Select(parcel => EventMessage.Of(page.Cluster, name, parcel, roots))];
            string?[] errors = await _link.SendAsync(target, messages, cancel).ConfigureAwait(false);
            foreach ((EventRow[] parcel, string? error) in parcels.Zip(errors))
            {
                // A test event is tried once. A receiver that does not know its form must still get the real ones.
                if (error is null || parcel[0].Name == EventNames.Test)
                    _confirmed.UnionWith(parcel.Select(row => row.Number));
                failure ??= error;
            }
        }

        return failure;
    }

    // The next events that may arrive in any order: no two have the same key. A test event goes alone.
    private static List<EventRow> TakeIndependent(Queue<EventRow> waiting, int limit)
    {
        List<EventRow> taken = [];
        HashSet<(string, string)> keys = [];
        while (taken.Count < limit && waiting.TryPeek(out EventRow? next) && next.Name != EventNames.Test && keys.Add((next.Bucket, next.Key)))
            taken.Add(waiting.Dequeue());
        return taken.Count > 0 ? taken : [waiting.Dequeue()];
    }

    private void Pause() => (_pause, _pausedAt) = (ExponentialBackoff.Next(_pause, PauseMin, PauseMax), time.GetTimestamp());

    private void Fail(string error)
    {
        Pause();
        if (_complainedAt is { } last && time.GetElapsedTime(last) < ComplainAgainAfter)
            return;
        (_complainedAt, _owesGoodNews) = (time.GetTimestamp(), true);
        LogFails(log, name, error);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot send events to the target {Target}: {Reason}. "
        + "They stay queued and will be retried; 's3d admin events list' shows how many")]
    private static partial void LogFails(ILogger log, string target, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "The target {Target} accepts events again")]
    private static partial void LogWorks(ILogger log, string target);
}
