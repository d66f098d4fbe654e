using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Foreign;

/// <summary>
/// The far end of links in any S3 store. S3 cannot set an id or a time, nor insert below the newest version. So the versions of a
/// key go one by one (<see cref="HistoryDelivery"/>), or only the current one (<see cref="CurrentDelivery"/>). Thread-safe.
/// </summary>
/// <param name="store">This cluster.</param>
/// <param name="other">The foreign store. It is disposed with this.</param>
/// <param name="keys">Opens objects with SSE-KMS.</param>
/// <param name="time">Tells which locks have expired.</param>
public sealed class ForeignTarget(ILinkStore store, IForeignStore other, ILinkKeys keys, TimeProvider time)
    : ILinkTarget, IDisposable
{
    private const int KeysAtOnce = 8;

    private readonly ForeignChecks _checks = new(other, time);
    private readonly TargetProbe _probe = new(time);

    /// <inheritdoc/>
    public Task TestAsync(LinkView view, CancellationToken cancel) => _checks.TestAsync(view, cancel);

    /// <inheritdoc/>
    public async Task<PeerMark?> GreetAsync(LinkView view, CancellationToken cancel)
    {
        await _probe.RunAsync(await OpenAsync(view, cancel).ConfigureAwait(false)).ConfigureAwait(false);
        return null;
    }

    /// <inheritdoc/>
    public async Task<Delivered> DeliverAsync(LinkView view, IReadOnlyList<DueVersion> rows, CancellationToken cancel)
    {
        ForeignLink link = await OpenAsync(view, cancel).ConfigureAwait(false);
        var waiting = new ConcurrentQueue<IGrouping<string, DueVersion>>(
            rows.GroupBy(row => row.Due.Key, StringComparer.Ordinal));
        var settled = new ConcurrentQueue<SettledRow>();
        try
        {
            await Task.WhenAll(Enumerable.Range(0, KeysAtOnce).Select(_ => WorkAsync())).ConfigureAwait(false);
        }
        catch (LinkException)
        {
            await link.StoreAsync(settled).ConfigureAwait(false);
            throw;
        }

        return new Delivered([.. settled]);

        async Task WorkAsync()
        {
            try
            {
                while (waiting.TryDequeue(out IGrouping<string, DueVersion>? asked))
                {
                    var key = new ForeignKey(link, asked.Key);
                    KeyDelivery delivery = link.State.HasVersions ? new HistoryDelivery(key) : new CurrentDelivery(key);
                    foreach (SettledRow row in await delivery.RunAsync(asked).ConfigureAwait(false))
                        settled.Enqueue(row);
                }
            }
            catch
            {
                waiting.Clear();
                throw;
            }
        }
    }

    /// <inheritdoc/>
    public async Task<Compared> CompareAsync(LinkView view, LinkedRange range, CancellationToken cancel)
        => await new ForeignComparison(await OpenAsync(view, cancel).ConfigureAwait(false), range).RunAsync()
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public void Dispose() => other.Dispose();

    private async Task<ForeignLink> OpenAsync(LinkView view, CancellationToken cancel)
        => new(store, other, keys, time, _checks, view, await _checks.RequireAsync(view, cancel).ConfigureAwait(false), cancel);
}
