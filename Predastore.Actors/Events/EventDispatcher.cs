using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Events;

/// <summary>
/// Keeps one sender for each outbox while this node leads the metadata group, so that no target waits for another. The replica wakes it when an
/// outbox changes.
/// </summary>
public sealed class EventDispatcher(
    ILeaderRows rows, SinkOpener open, TimeProvider time, ILogger log, RootKeyFinder? roots = null)
{
    // A new leader notices after this time that events wait. The look reads only this node's replica.
    private static readonly TimeSpan LookAfter = TimeSpan.FromSeconds(2);

    // Under load, events gather for this long, so that one log entry settles many.
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(25);

    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private readonly Dictionary<string, OutboxSender> _senders = [];

    /// <summary>Sends while this node leads.</summary>
    public Job Job => Job.Loop("sender of events", JobEffects.ContactsOthers | JobEffects.PausesItself, RunAsync) with
    {
        Place = JobPlace.Leader,
    };

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        rows.OutboxChanged += Wake;
        using ITimer alarm = time.CreateTimer(_ => Wake(), null, TimeSpan.Zero, LookAfter);
        try
        {
            await foreach (bool _ in _news.Reader.ReadAllAsync(cancel).ConfigureAwait(false))
            {
                OutboxState[] outboxes = [.. rows.Ask(new Query { ListOutboxes = new ListOutboxes() })?.Outboxes ?? []];
                await KeepOnlyAsync(outboxes).ConfigureAwait(false);
                alarm.Change(outboxes.Select(state => SenderOf(state.Outbox.Target).Offer(state, Wake) ?? LookAfter).Append(LookAfter).Min(), LookAfter);
                if (outboxes.Length > 0)
                    await Task.Delay(Gather, time, cancel).ConfigureAwait(false);
            }
        }
        finally
        {
            rows.OutboxChanged -= Wake;
            await KeepOnlyAsync([]).ConfigureAwait(false);
        }
    }

    private void Wake() => _news.Writer.TryWrite(true);

    private OutboxSender SenderOf(string target)
        => _senders.TryGetValue(target, out OutboxSender? sender)
            ? sender
            : _senders[target] = new OutboxSender(target, rows, open, roots, time, log);

    private async Task KeepOnlyAsync(OutboxState[] outboxes)
    {
        string[] gone = [.. _senders.Keys.Except(outboxes.Select(state => state.Outbox.Target))];
        await Task.WhenAll(gone.Select(target => _senders[target].DisposeAsync().AsTask())).ConfigureAwait(false);
        foreach (string target in gone)
            _senders.Remove(target);
    }
}
