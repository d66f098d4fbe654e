using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>The parts of a node that move buckets in from other stores.</summary>
public sealed class MigrationService
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2);

    /// <summary>Builds the parts.</summary>
    /// <param name="store">The store of this node.</param>
    /// <param name="open">Makes the client of a remote that is new or has changed.</param>
    /// <param name="time">The clock.</param>
    public MigrationService(IObjectStore store, Func<RemoteRow, IMigrationSource> open, TimeProvider time)
    {
        var rows = new MigrationMetadata(store, open);
        var walk = new KeyScan(rows);
        var filler = new VersionFetcher(rows, time);
        Store = new MigratingStore(store, new ReadThrough(rows, walk, filler, time));
        Jobs =
        [
            JobOf("walk of moves", new ScanWorker(rows, walk, time).RunAsync),
            JobOf("copy of moves", new FetchWorker(rows, filler, time).RunAsync),
        ];
    }

    /// <summary>The store for requests of clients.</summary>
    public IObjectStore Store { get; }

    /// <summary>The jobs, for a node with a replica.</summary>
    public IReadOnlyList<Job> Jobs { get; }

    private static Job JobOf(string name, Func<JobRound, Task> round)
        => new(name, JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, round)
        {
            Place = JobPlace.Leader,
            Tolerates = error => error is StoreException,
        };
}
