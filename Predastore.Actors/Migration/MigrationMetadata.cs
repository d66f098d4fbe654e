using System.Runtime.CompilerServices;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>Reads and changes the rows of moves, and keeps one client for each remote. Thread-safe.</summary>
internal sealed class MigrationMetadata(IObjectStore store, Func<RemoteRow, IMigrationSource> open)
{
    private readonly Dictionary<string, (RemoteRow Row, IMigrationSource Old)> _opened = [];

    public IObjectStore Store => store;

    /// <summary>The rows as they are, whatever the old store may still bring.</summary>
    public Task<QueryResult> PeekAsync(Query query, CancellationToken cancel)
    {
        query.Walked = new Walked { All = true };
        return store.QueryAsync(query, cancel);
    }

    public async IAsyncEnumerable<MigrationRow> RunningAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        ByteString after = ByteString.Empty;
        while (store.FeatureLevel >= Feature.Moves)
        {
            var query = new Query { ListMoves = new ListMoves { After = after, Running = true } };
            QueryResult page = await store.QueryAsync(query, cancel).ConfigureAwait(false);

            // A migration that was cancelled or finished needs no source, so it ends even while the others are paused.
            bool isPaused = page.Holds is { PausesJobs: true };
            foreach (MigrationRow move in page.Moves.Moves.Where(move => !isPaused || move.Move.Phase > MigrationPhase.CutOver))
                yield return move;
            if (!page.Truncated)
                yield break;
            after = page.NextCursor;
        }
    }

    /// <summary>Null if the bucket needs no old store.</summary>
    public async Task<BucketSource?> FindAsync(string bucket, CancellationToken cancel)
        => SourceOf(
            await store.QueryAsync(new Query { ListMoves = new ListMoves { Bucket = bucket } }, cancel).ConfigureAwait(false));

    /// <summary>As above, from the answer of a query about the move.</summary>
    public BucketSource? SourceOf(QueryResult found)
    {
        if (found.Bucket is not { Move: { } move } bucket)
            return null;

        // The source may have been emptied since the backup, and following it would delete the only copies.
        if (found.Holds is { PausesJobs: true })
        {
            throw new StoreException(StoreFailure.Unavailable, $"The migration of {bucket.Name} is paused.")
            {
                Advice = "This request needs the source of a migration that is paused after a restore. Ask the administrator.",
            };
        }

        RemoteRow remote = found.Moves.Remotes.First(one => one.Name == move.Remote);
        lock (_opened)
        {
            if (!_opened.TryGetValue(remote.Name, out (RemoteRow Row, IMigrationSource Old) known) || !known.Row.Equals(remote))
                _opened[remote.Name] = known = (remote, open(remote));
            MigrationRow row = found.Moves.Moves[0];
            return new BucketSource(bucket, row, row.CurrentOnly ? known.Old.CurrentOnly() : known.Old)
            {
                Gap = found.Moves.Needs.FirstOrDefault(),
                IsVerified = store.FeatureLevel >= Feature.VerifiedMoves,
            };
        }
    }

    /// <summary>Runs work on a move, and keeps in its row why the old store cannot be used. False if it cannot.</summary>
    /// <param name="move">The move.</param>
    /// <param name="failed">How the error begins. Work that succeeds removes only an error of its own.</param>
    /// <param name="work">The work.</param>
    /// <param name="cancel">Ends the change of the row.</param>
    public async Task<bool> WatchAsync(MigrationRow move, string failed, Func<Task> work, CancellationToken cancel)
    {
        string error = "";
        try
        {
            await work().ConfigureAwait(false);
        }
        catch (RemoteStoreException fault)
        {
            error = $"{failed} {fault.Message}";
        }

        // While both kinds of work fail, the first error stays.
        if (error != move.Error && (move.Error.Length == 0 || move.Error.StartsWith(failed, StringComparison.Ordinal)))
            await ChangeAsync(new ChangeMove { Bucket = move.Bucket, Error = error }, cancel).ConfigureAwait(false);
        return error.Length == 0;
    }

    public Task<CommandResult> ChangeAsync(ChangeMove change, CancellationToken cancel)
        => store.ExecuteAsync(new Command { ChangeMove = change }, cancel);

    /// <summary>False if the command has met rows that somebody else has changed meanwhile.</summary>
    /// <exception cref="StoreException">It was refused for another reason.</exception>
    public static bool Applied(CommandResult result) => result.Code switch
    {
        ResultCode.ResultOk => result.Moves is not { Again: true },
        ResultCode.ResultConflict or ResultCode.ResultNoSuchBucket => false,
        _ => throw new StoreException(
            StoreFailure.Unavailable, $"The metadata refused a step of a move: {result.Code} {result.Message}"),
    };
}
