using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// The far end of links in any S3 store. S3 cannot set an id or a time, nor insert below the newest version. So the versions of a
/// key go one by one (<see cref="HistoryDelivery"/>), or only the current one (<see cref="CurrentDelivery"/>). Thread-safe.
/// </summary>
/// <param name="store">This cluster.</param>
/// <param name="other">The foreign store. It is disposed with this.</param>
/// <param name="keys">Opens objects with SSE-KMS.</param>
/// <param name="time">Tells which locks have expired.</param>
public sealed class S3Target(IReplicationStore store, IS3TargetStore other, IReplicationKeyring keys, TimeProvider time)
    : IReplicationTarget, IDisposable
{
    private const int KeysAtOnce = 8;

    private readonly S3TargetChecks _checks = new(other, time);
    private readonly TargetProbe _probe = new(time);
    private readonly ConcurrentDictionary<(string Bucket, string FoldedKey), bool> _underWay = [];

    /// <summary>Tells whether a source bucket has default encryption. Only the gate reads that setting.</summary>
    public Func<BucketRow, bool> HasDefaultEncryption { get; init; } = static _ => false;

    /// <inheritdoc/>
    public Task TestAsync(ReplicationView view, CancellationToken cancel) => _checks.TestAsync(view, cancel);

    /// <inheritdoc/>
    public async Task<PeerMark?> GreetAsync(ReplicationView view, CancellationToken cancel)
    {
        await _probe.RunAsync(await OpenAsync(view, cancel).ConfigureAwait(false)).ConfigureAwait(false);
        return null;
    }

    /// <inheritdoc/>
    public async Task<Delivered> DeliverAsync(ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
    {
        S3TargetPair link = await OpenAsync(view, cancel).ConfigureAwait(false);
        var waiting = new ConcurrentQueue<IGrouping<string, BacklogVersion>>(
            rows.GroupBy(row => row.Backlog.Key, StringComparer.Ordinal));
        var settled = new ConcurrentQueue<AcknowledgedEntry>();
        try
        {
            await Task.WhenAll(Enumerable.Range(0, KeysAtOnce).Select(_ => WorkAsync())).ConfigureAwait(false);
        }
        catch (ReplicationException)
        {
            await link.StoreAsync(settled).ConfigureAwait(false);
            throw;
        }

        return new Delivered([.. settled]);

        async Task WorkAsync()
        {
            try
            {
                while (waiting.TryDequeue(out IGrouping<string, BacklogVersion>? asked))
                {
                    foreach (AcknowledgedEntry row in await DeliverAsync(new S3TargetKey(link, asked.Key), asked).ConfigureAwait(false))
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
    public async Task<Compared> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
        => await new S3TargetComparison(await OpenAsync(view, cancel).ConfigureAwait(false), range).RunAsync()
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public void Dispose() => other.Dispose();

    // Two keys that the target maps to one must not both find the place empty. The second one stays due.
    private async Task<IReadOnlyList<AcknowledgedEntry>> DeliverAsync(S3TargetKey key, IEnumerable<BacklogVersion> asked)
    {
        (string, string) place = (key.Link.View.Link.Target, KeyAliases.Fold(key.Key));
        if (!_underWay.TryAdd(place, true))
            return [];
        try
        {
            KeyDelivery delivery = key.Link.State.HasVersions ? new HistoryDelivery(key) : new CurrentDelivery(key);
            return await delivery.RunAsync(asked).ConfigureAwait(false);
        }
        finally
        {
            _underWay.TryRemove(place, out _);
        }
    }

    private async Task<S3TargetPair> OpenAsync(ReplicationView view, CancellationToken cancel)
        => new(store, other, keys, time, _checks, view, await _checks.RequireAsync(view, cancel).ConfigureAwait(false), cancel)
        {
            HasDefaultEncryption = view.Bucket is { } bucket && HasDefaultEncryption(bucket),
        };
}
