using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Transfers;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>Builds the migration components of a node. Start reading here.</para>
/// <para>
/// A migration imports the metadata of a bucket first (<see cref="ScanWorker"/>) and its data later (<see cref="FetchWorker"/>),
/// while <see cref="MigratingStore"/> serves clients from both stores. Before the cutover the source is authoritative and the
/// bucket is read-only. After it, each key is compared with the source once more ("reconciled"), and from then on this cluster is
/// authoritative. All progress is replicated metadata, so any node can continue.
/// </para>
/// </summary>
public sealed class MigrationService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Builds the components.</summary>
    /// <param name="store">The store of this node.</param>
    /// <param name="open">Creates the client for a new or changed remote.</param>
    /// <param name="time">The clock.</param>
    /// <param name="nodes">The nodes that share the copying of data; null if this node copies all of it.</param>
    public MigrationService(
        IObjectStore store, Func<RemoteRow, IMigrationSource> open, TimeProvider time, ITransferNodes? nodes = null)
    {
        var metadata = new MigrationMetadata(store, open);
        var scan = new KeyScan(metadata);
        var fetcher = new VersionFetcher(metadata, time);
        var transfers = new FetchTransfers(metadata, fetcher, nodes, time);
        nodes?.Serve(TransferKind.Fetch, transfers.RunAsync);
        Store = new MigratingStore(store, new ReadThrough(metadata, scan, fetcher, time));
        Jobs =
        [
            JobOf("walk of moves", new ScanWorker(metadata, scan, time).RunAsync),
            JobOf("copy of moves", new FetchWorker(metadata, fetcher, transfers, time).RunAsync),
        ];
    }

    /// <summary>The store for client requests.</summary>
    public IObjectStore Store { get; }

    /// <summary>The background jobs, for a node with a metadata replica.</summary>
    public IReadOnlyList<Job> Jobs { get; }

    private static Job JobOf(string name, Func<JobRound, Task> round)
        => new(name, JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, round)
        {
            Place = JobPlace.Leader,
            Tolerates = error => error is StoreException,
        };
}
