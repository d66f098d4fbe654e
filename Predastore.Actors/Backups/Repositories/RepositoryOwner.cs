namespace Predastore.Actors.Backups.Repositories;

/// <summary>What a schedule remembers of the tokens that it has written to its repository.</summary>
/// <param name="Confirmed">The last one that the repository is known to have; null before the first.</param>
/// <param name="Announced">The latest ones. Each is stored here first, because a crash may follow its write.</param>
public sealed record OwnerTokens(string? Confirmed, IReadOnlyList<string> Announced);

/// <summary>A store, as its schedule compares it with the repository.</summary>
/// <param name="ClusterId">32 hex digits.</param>
/// <param name="Index">Reads its log index as of now.</param>
/// <param name="Tokens">From its metadata.</param>
/// <param name="Save">Stores changed tokens in its metadata.</param>
public sealed record ScheduledStore(string ClusterId, Func<Task<ulong>> Index, OwnerTokens Tokens, Func<OwnerTokens, Task> Save)
{
    /// <summary>The last snapshot that the schedule has made at this location; 0 for none.</summary>
    public long Snapshot { get; init; }

    /// <summary>True if the operator has said that no other copy of the store uses the repository.</summary>
    public bool TakesOver { get; init; }

    /// <summary>True if the operator has accepted an empty or older repository.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>False below the feature level of tokens. Then only the snapshots are compared.</summary>
    public bool WritesTokens { get; init; } = true;
}

/// <summary>
/// Makes sure that a schedule and its repository have the same history. At each start and each backup the schedule writes a
/// numbered random token to both. A store that does not know the newest token is a clone or was rolled back, and a repository
/// that lacks it was rolled back or exchanged. One for each process; one thread.
/// </summary>
public sealed class RepositoryOwner
{
    private const int AnnouncedMax = 8;

    // An operator's decision skips so many numbers, which tells the former owner not to contest it.
    private const long TakeoverLeap = 1000;

    private const string Accept = "'s3d admin backup accept'";

    private string? _held;

    /// <summary>True if the last comparison found that another copy of the store has used the repository.</summary>
    public bool HasRival { get; private set; }

    /// <summary>Opens the repository if the store may add to it and prune it.</summary>
    /// <param name="files">The location.</param>
    /// <param name="store">The store.</param>
    /// <param name="source">Has the key of its snapshots.</param>
    /// <param name="renews">True to write a token even if this process holds the newest.</param>
    /// <param name="cancel">Ends it.</param>
    /// <exception cref="RepositoryException">It may not.</exception>
    public async Task<Repository> OpenAsync(
        IRepositoryFiles files, ScheduledStore store, IBackupSource source, bool renews, CancellationToken cancel)
    {
        HasRival = false;
        (long snapshot, long token) = store.AcceptsLoss ? (0, 0) : (store.Snapshot, NumberOf(store.Tokens.Confirmed));
        if (snapshot + token > 0 && !await Repository.IsAtAsync(files, cancel).ConfigureAwait(false))
            throw new RepositoryException($"the repository is gone; mount its disk, or run {Accept} to begin a new one");
        Repository repository = await Repository.CreateAsync(files, cancel).ConfigureAwait(false);
        List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
        SnapshotManifest? newest = names is [.., var name] ? await repository.TryNoteAsync(name, cancel).ConfigureAwait(false) : null;
        repository.RequireCluster(newest, store.ClusterId);
        List<string> tokens = await repository.RunsInAsync(RepositoryNames.Owners, cancel).ConfigureAwait(false);
        long top = Repository.NewestOf(tokens);
        if (Repository.NewestOf(names) < snapshot || top < token)
        {
            throw new RepositoryException("the repository is an older copy or another one, and lacks what this store last "
                + $"wrote; mount the right disk, or run {Accept} to use this one");
        }

        // Manual backups and older programs write no tokens, but their snapshots can be ahead. A pinned one was accepted.
        var history = new LostHistory(repository);
        bool isForeign = tokens.Exists(
            one => NumberOf(one) == top && one != store.Tokens.Confirmed && !store.Tokens.Announced.Contains(one));
        bool isAhead = newest?.Number > store.Snapshot
            && !(await history.PinnedAsync(cancel).ConfigureAwait(false)).Contains(newest.Name)
            && await history.StateOfAsync(newest, source, cancel).ConfigureAwait(false) is { } saved
            && saved.Index > await store.Index().ConfigureAwait(false);
        if (isForeign || isAhead)
        {
            if (!store.TakesOver)
                throw await RefuseAsync(repository, store, isForeign ? top : 0, cancel).ConfigureAwait(false);
            await history.PinAfterAsync(store.Snapshot, cancel).ConfigureAwait(false);
        }

        if (!store.WritesTokens)
        {
            // A new value uses up the operator's consent. It has no number, so the repository need not have it.
            var accepted = new OwnerTokens($"accepted-{Guid.NewGuid():n}", tokens.FindAll(one => NumberOf(one) == top));
            if (store.TakesOver)
                await store.Save(accepted).ConfigureAwait(false);
            return repository;
        }

        // A crash may have prevented the confirmation, and failed writes must not push that token out of the list.
        store = store with { Tokens = store.Tokens with { Announced = [.. store.Tokens.Announced.OrderBy(tokens.Contains)] } };
        if (renews || store.TakesOver || _held is null || _held != store.Tokens.Confirmed)
            await RenewAsync(repository, store, top + (store.TakesOver ? TakeoverLeap : 1), cancel).ConfigureAwait(false);
        return repository;
    }

    private static long NumberOf(string? token) => RepositoryNames.NumberOf(token ?? "") ?? 0;

    private async Task RenewAsync(Repository repository, ScheduledStore store, long number, CancellationToken cancel)
    {
        string token = RepositoryNames.NewRun(number);
        OwnerTokens next = store.Tokens with { Announced = [.. store.Tokens.Announced.TakeLast(AnnouncedMax - 1), token] };
        await store.Save(next).ConfigureAwait(false);
        await repository.MarkAsync(RepositoryNames.Owners + token, cancel).ConfigureAwait(false);
        await store.Save(next with { Confirmed = token }).ConfigureAwait(false);
        _held = token;
    }

    // The clone of a running store knows the newest token, and nothing tells it from the original. The one that loses its
    // token while it runs writes another with the same number, which stops both until the operator chooses.
    private async Task<RepositoryException> RefuseAsync(
        Repository repository, ScheduledStore store, long top, CancellationToken cancel)
    {
        if (_held is not null && _held == store.Tokens.Confirmed && top - NumberOf(_held) is > 0 and < TakeoverLeap)
            await repository.MarkAsync(RepositoryNames.Owners + RepositoryNames.NewRun(top), cancel).ConfigureAwait(false);
        (_held, HasRival) = (null, true);
        return new RepositoryException("another copy of this store has used the repository, so one of them is a clone or was "
            + $"rolled back; remove [backup] from a clone, and run {Accept} on the real store");
    }
}
