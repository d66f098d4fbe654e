using System.Runtime.CompilerServices;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>Reads and changes the metadata of migrations, and caches one source client for each remote. Thread-safe.</summary>
internal sealed class MigrationMetadata(IObjectStore store, Func<RemoteRow, IMigrationSource> open)
{
    private readonly Dictionary<string, (RemoteRow Row, IMigrationSource Client)> _clients = [];

    public IObjectStore Store => store;

    /// <summary>Queries the local rows as they are, without waiting for what the source may still add.</summary>
    public Task<QueryResult> QueryLocalAsync(Query query, CancellationToken cancel)
    {
        query.Walked = new Walked { All = true };
        return store.QueryAsync(query, cancel);
    }

    public async IAsyncEnumerable<MigrationRow> RunningAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        if (store.FeatureLevel < Feature.Moves)
            yield break;
        var query = new Query { ListMoves = new ListMoves { Running = true } };
        await foreach (QueryResult page in store.PagesAsync(query, cancel).ConfigureAwait(false))
        {
            // A migration that was cancelled or finished needs no source, so it ends even while the others are paused.
            bool isPaused = page.Holds is { PausesJobs: true };
            foreach (MigrationRow row in page.Moves.Moves.Where(row => !isPaused || row.Move.Phase > MigrationPhase.CutOver))
                yield return row;
        }
    }

    /// <summary>The migration of a bucket; null if the bucket does not depend on a source.</summary>
    /// <exception cref="StoreException">The migration is paused.</exception>
    public async Task<BucketSource?> FindAsync(string bucket, CancellationToken cancel)
        => SourceOf(await QueryAsync(bucket, cancel).ConfigureAwait(false));

    /// <summary>Like <see cref="FindAsync"/>, but also if the migration is paused because its source has changed.</summary>
    public async Task<BucketSource?> FindEvenIfChangedAsync(string bucket, CancellationToken cancel)
        => Open(await QueryAsync(bucket, cancel).ConfigureAwait(false));

    /// <summary>Like <see cref="FindAsync"/>, from the result of a query about the migration.</summary>
    public BucketSource? SourceOf(QueryResult found) => Open(found) is var source && source is { Migration.IsPaused: true }
        ? throw new StoreException(StoreFailure.Unavailable, $"The migration of {source.Bucket.Name} is paused.")
        {
            Advice = "This request needs the source of a migration, and that source has changed. Contact the administrator.",
        }
        : source;

    /// <summary>The first keys that have a prefix and follow a marker, with all their imported versions.</summary>
    public async Task<WholeKeys<VersionRow>> ReadRowsAsync(
        BucketSource source, string prefix, string after, int limit, CancellationToken cancel)
    {
        List<VersionRow> found = [];
        HashSet<(string Key, string? ImportedId)> seen = [];
        var query = new ListVersions
        {
            Bucket = source.Bucket.Name,
            Prefix = prefix,
            After = after,
            AllVersions = true,
            Limit = (uint)limit,
        };
        while (true)
        {
            QueryResult page = await QueryLocalAsync(new Query { ListVersions = query.Clone() }, cancel)
                .ConfigureAwait(false);

            // Clients may have written any number of local versions, so only one row per key is kept of those. A version that is
            // replaced between two pages appears twice.
            found.AddRange(page.Entries.Select(entry => entry.Version)
                .Where(row => seen.Add((row.Key, Stamp.IsImported(row.Position) ? VersionId.Format(row) : null))));
            if (!page.Truncated)
                return new WholeKeys<VersionRow>(found, null);
            if (SourceListing.WithoutLastKey(found, row => row.Key) is { } keys)
                return keys;
            (query.After, query.AfterVersion, query.Limit) = (page.NextAfter, page.NextAfterVersion, KeyScan.PageRows);
        }
    }

    /// <summary>Records in the row of a migration how its scan or its copy has ended.</summary>
    /// <param name="migration">The row before the work.</param>
    /// <param name="errorPrefix">Marks the errors of this kind of work. Success clears only an error with this prefix.</param>
    /// <param name="error">Begins with the prefix; empty for success.</param>
    /// <param name="cancel">Cancels the update of the row.</param>
    public async Task RecordErrorAsync(MigrationRow migration, string errorPrefix, string error, CancellationToken cancel)
    {
        // While both the scan and the copy fail, the first error stays. Below feature level 7, an error would replace a pause.
        if (error != migration.Error
            && (migration.Error.Length == 0 || migration.Error.StartsWith(errorPrefix, StringComparison.Ordinal))
            && await QueryAsync(migration.Bucket, cancel).ConfigureAwait(false) is not { Moves.Moves: [{ IsPaused: true }] })
            await ChangeAsync(new ChangeMove { Bucket = migration.Bucket, Error = error }, cancel).ConfigureAwait(false);
    }

    public Task<CommandResult> ChangeAsync(ChangeMove change, CancellationToken cancel)
        => store.ExecuteAsync(new Command { ChangeMove = change }, cancel);

    /// <summary>False if the command lost against a concurrent change of its rows.</summary>
    /// <exception cref="StoreException">The command was refused for another reason.</exception>
    public static bool Applied(CommandResult result) => result.Code switch
    {
        ResultCode.ResultOk => result.Moves is not { Again: true },
        ResultCode.ResultConflict or ResultCode.ResultNoSuchBucket => false,
        _ => throw new StoreException(
            StoreFailure.Unavailable, $"The state machine refused a migration step: {result.Code} {result.Message}"),
    };

    private Task<QueryResult> QueryAsync(string bucket, CancellationToken cancel)
        => store.QueryAsync(new Query { ListMoves = new ListMoves { Bucket = bucket } }, cancel);

    private BucketSource? Open(QueryResult found)
    {
        if (found.Bucket is not { Move: { } migration } bucket)
            return null;

        // The source may have been emptied since the backup, and following it would delete the only copies.
        if (found.Holds is { PausesJobs: true })
        {
            throw new StoreException(StoreFailure.Unavailable, $"The migration of {bucket.Name} is paused.")
            {
                Advice =
                    "This request needs the source of a migration that is paused after a restore. Contact the administrator.",
            };
        }

        RemoteRow remote = found.Moves.Remotes.First(one => one.Name == migration.Remote);
        lock (_clients)
        {
            if (!_clients.TryGetValue(remote.Name, out (RemoteRow Row, IMigrationSource Client) cached)
                || !cached.Row.Equals(remote))
                _clients[remote.Name] = cached = (remote, open(remote));
            MigrationRow row = found.Moves.Moves[0];
            return new BucketSource(bucket, row, row.CurrentOnly ? cached.Client.CurrentOnly() : cached.Client)
            {
                NextUnreconciled = found.Moves.Needs.FirstOrDefault(),
                FeatureLevel = store.FeatureLevel,
            };
        }
    }
}
