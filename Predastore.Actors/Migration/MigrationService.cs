using System.Collections.Concurrent;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>Builds the migration components of a node. Start reading here.</para>
/// <para>
/// A migration imports the metadata of a bucket first (<see cref="ScanWorker"/>) and its data later (<see cref="FetchWorker"/>),
/// while <see cref="MigratingStore"/> serves clients from both stores. Before the cutover the source is authoritative and the
/// bucket is read-only. After it, each key is compared with the source once more ("reconciled"), and from then on this cluster is
/// authoritative. With an administrator's consent, <see cref="ReclaimWorker"/> then deletes each migrated key at the source. All
/// progress is replicated metadata, so any node can continue.
/// </para>
/// </summary>
public sealed class MigrationService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    private readonly MigrationMetadata _metadata;
    private readonly IMigrationCluster? _cluster;
    private readonly CopyRoom _room;
    private readonly SourceGuard _guard;

    /// <summary>Builds the components.</summary>
    /// <param name="store">The store of this node.</param>
    /// <param name="open">Creates the client for a new or changed remote.</param>
    /// <param name="time">The clock.</param>
    /// <param name="nodes">The nodes that share the copying of data; null if this node copies all of it.</param>
    /// <param name="cluster">Its disks. Without them, the copy needs no room, and nothing is deleted at the source.</param>
    public MigrationService(
        IObjectStore store, Func<RemoteRow, IMigrationSource> open, TimeProvider time, ITransferNodes? nodes = null,
        IMigrationCluster? cluster = null)
    {
        (_metadata, _cluster, _room) = (new MigrationMetadata(store, open), cluster, new CopyRoom(cluster, time));
        (var scan, var copied) = (new KeyScan(_metadata), new CopiedRanges());
        _guard = scan.Guard;
        var fetcher = new VersionFetcher(_metadata, _guard, time);
        var transfers = new FetchTransfers(_metadata, fetcher, cluster is null ? null : new(_metadata, cluster), nodes, time);
        transfers.Serve();
        Store = new MigratingStore(store, new ReadThrough(_metadata, scan, fetcher, cluster, time));
        List<Job> jobs =
        [
            JobOf("walk of moves", new ScanWorker(_metadata, scan, time).RunAsync),
            JobOf("copy of moves", new FetchWorker(new(_metadata, fetcher, transfers, _room, copied, time)).RunAsync),
        ];
        if (cluster is not null)
        {
            var reclaim = new ReclaimWorker(_metadata, new(_metadata, scan, transfers), _room, copied, cluster, time);
            jobs.Add(JobOf("deletion at the source of a migration", reclaim.RunAsync));
        }

        Jobs = jobs;
    }

    /// <summary>The store for client requests.</summary>
    public IObjectStore Store { get; }

    /// <summary>The background jobs, for a node with a metadata replica.</summary>
    public IReadOnlyList<Job> Jobs { get; }

    /// <summary>The plan by which this node has last copied; null if it has none. Only the leader's is current.</summary>
    public SpacePlan? LastPlan => _room.Plan;

    /// <inheritdoc cref="IMigrationCluster.PlanAsync"/>
    public async Task<SpacePlan?> PlanAsync(IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
        => _cluster is null ? null : await _cluster.PlanAsync(migrations, cancel).ConfigureAwait(false);

    /// <summary>The source of a bucket; null if the bucket does not depend on one.</summary>
    public async Task<IMigrationSource?> SourceOfAsync(string bucket, CancellationToken cancel)
        => (await _metadata.FindAsync(bucket, cancel).ConfigureAwait(false))?.Client;

    /// <summary>Checks now whether sources are those that their migrations began with, and pauses or resumes these.</summary>
    /// <returns>The error of the source for each bucket that could not be checked.</returns>
    public async Task<IReadOnlyDictionary<string, string>> CheckSourcesAsync(
        IEnumerable<MigrationRow> migrations, CancellationToken cancel)
    {
        ConcurrentDictionary<string, string> errors = [];
        var times = new CreationTimes();
        foreach (MigrationRow[] batch in migrations.Chunk(KeyScan.KeysAtOnce))
            await Task.WhenAll(batch.Select(migration => CheckAsync(migration.Bucket))).ConfigureAwait(false);
        return errors;

        async Task CheckAsync(string bucket)
        {
            try
            {
                if (await _metadata.FindEvenIfChangedAsync(bucket, cancel).ConfigureAwait(false) is { } source)
                    await _guard.CheckAsync(source, times, cancel).ConfigureAwait(false);
            }
            catch (RemoteStoreException error)
            {
                errors[bucket] = error.Message;
            }
        }
    }

    private static Job JobOf(string name, Func<JobRound, Task> round)
        => new(name, JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, round)
        {
            Place = JobPlace.Leader,
            Tolerates = error => error is StoreException,
        };
}
