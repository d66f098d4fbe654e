using System.Collections.Concurrent;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// A third-party S3 store as the target. S3 cannot set a version id or a time, nor insert below the newest version. So the
/// versions of a key are sent one by one (<see cref="VersionedDelivery"/>), or only the current one is
/// (<see cref="UnversionedDelivery"/>). Thread-safe.
/// </summary>
/// <param name="store">This cluster.</param>
/// <param name="client">The client for the target. It is disposed with this object.</param>
/// <param name="keys">Decrypts objects with SSE-KMS.</param>
/// <param name="time">Decides which retentions have expired.</param>
public sealed class S3Target(IReplicationStore store, IS3TargetStore client, IReplicationKeyring keys, TimeProvider time)
    : IReplicationTarget, IDisposable
{
    private const int ConcurrentKeys = 8;

    private readonly S3TargetChecks _checks = new(client, time);
    private readonly TargetProbe _probe = new(time);
    private readonly LateWrites _lateWrites = new(store, time);
    private readonly ConcurrentDictionary<(string Bucket, string FoldedKey), bool> _inFlight = [];

    /// <summary>Tells whether a source bucket has default encryption. Only the S3 gateway parses that setting.</summary>
    public Func<BucketRow, bool> HasDefaultEncryption { get; init; } = static _ => false;

    /// <inheritdoc/>
    public Task TestAsync(ReplicationView view, CancellationToken cancel) => _checks.TestAsync(view, cancel);

    /// <inheritdoc/>
    public async Task<PeerMark?> HeartbeatAsync(ReplicationView view, CancellationToken cancel)
    {
        S3TargetContext context = await OpenAsync(view, cancel).ConfigureAwait(false);
        await _probe.RunAsync(context).ConfigureAwait(false);
        foreach (LateWrites.Watch[] some in _lateWrites.Due(view.Stream).Chunk(ConcurrentKeys))
        {
            await Task.WhenAll(some.Select(one
                => WithKeyAsync(new(context, one.Row.Key), delivery => delivery.RecheckAsync(one)))).ConfigureAwait(false);
        }

        return null;
    }

    /// <inheritdoc/>
    public async Task<DeliveryResult> DeliverAsync(
        ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
    {
        S3TargetContext context = await OpenAsync(view, cancel).ConfigureAwait(false);
        var waiting = new ConcurrentQueue<IGrouping<string, BacklogVersion>>(
            rows.GroupBy(row => row.Backlog.Key, StringComparer.Ordinal));
        var acknowledged = new ConcurrentQueue<AcknowledgedEntry>();
        try
        {
            await Task.WhenAll(Enumerable.Range(0, ConcurrentKeys).Select(_ => WorkAsync())).ConfigureAwait(false);
        }
        catch (ReplicationException)
        {
            await context.StoreAsync(acknowledged).ConfigureAwait(false);
            throw;
        }

        return new DeliveryResult([.. acknowledged]);

        async Task WorkAsync()
        {
            try
            {
                while (waiting.TryDequeue(out IGrouping<string, BacklogVersion>? requested))
                {
                    await WithKeyAsync(new S3TargetKey(context, requested.Key), async delivery =>
                    {
                        foreach (AcknowledgedEntry row in await delivery.RunAsync(requested).ConfigureAwait(false))
                            acknowledged.Enqueue(row);
                    }).ConfigureAwait(false);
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
    public async Task<ComparisonResult> CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
        => await new S3TargetComparison(await OpenAsync(view, cancel).ConfigureAwait(false), range).RunAsync()
            .ConfigureAwait(false);

    /// <inheritdoc/>
    public void Dispose() => client.Dispose();

    // Two keys that the target maps to one must not both find it unoccupied. The second one stays in the backlog.
    private async Task WithKeyAsync(S3TargetKey key, Func<KeyDelivery, Task> run)
    {
        (string, string) normalized = (key.Context.View.Stream.Target, KeyAliases.Normalize(key.Key));
        if (!_inFlight.TryAdd(normalized, true))
            return;
        try
        {
            KeyDelivery delivery = key.Context.TargetBucket.HasVersions
                ? new VersionedDelivery(key)
                : new UnversionedDelivery(key);
            await run(delivery).ConfigureAwait(false);
        }
        finally
        {
            _inFlight.TryRemove(normalized, out _);
        }
    }

    private async Task<S3TargetContext> OpenAsync(ReplicationView view, CancellationToken cancel)
    {
        await _lateWrites.OpenAsync(view.Stream, cancel).ConfigureAwait(false);
        S3TargetBucket target = await _checks.RequireAsync(view, cancel).ConfigureAwait(false);
        return new(store, client, keys, time, _checks, view, target, cancel)
        {
            LateWrites = _lateWrites,
            HasDefaultEncryption = view.Bucket is { } bucket && HasDefaultEncryption(bucket),
        };
    }
}
