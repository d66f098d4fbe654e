namespace Predastore.Actors.Backups.Repositories;

/// <summary>The ownership tokens that a schedule has written to its repository, as its metadata records them.</summary>
/// <param name="Confirmed">The last one that the repository is known to have; null before the first.</param>
/// <param name="Announced">
/// The latest tokens. Each is recorded before it is written, because a crash may follow the write.
/// </param>
public sealed record OwnerTokens(string? Confirmed, IReadOnlyList<string> Announced);

/// <summary>The cluster that wants to use a repository for its scheduled backups.</summary>
/// <param name="ClusterId">32 hex digits.</param>
/// <param name="Index">Reads its current Raft log index.</param>
/// <param name="Tokens">From its metadata.</param>
/// <param name="Save">Stores changed tokens in its metadata.</param>
public sealed record OwnerCandidate(
    string ClusterId, Func<Task<ulong>> Index, OwnerTokens Tokens, Func<OwnerTokens, Task> Save)
{
    /// <summary>The last snapshot that the schedule has made at this location; 0 for none.</summary>
    public long Snapshot { get; init; }

    /// <summary>True if the operator has confirmed that no other copy of the cluster uses the repository.</summary>
    public bool TakesOver { get; init; }

    /// <summary>True if the operator has accepted an empty or older repository.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>False below the feature level of tokens. Then only the snapshots are compared.</summary>
    public bool WritesTokens { get; init; } = true;
}

/// <summary>
/// A clone of a cluster, or one that was rolled back, runs the same schedule and would prune the snapshots of the original. A
/// repository that was swapped or rolled back lacks snapshots that the schedule counts on. To detect both, the schedule writes a
/// numbered random token to its metadata and to the repository, at each start and each backup.
/// Invariant: it adds and prunes snapshots only while the newest token of the repository is its own, and the repository has
/// everything that the schedule last wrote. One instance for each process; not thread-safe.
/// </summary>
public sealed class RepositoryOwner
{
    /// <summary>The message for a location that had a repository, and has none now.</summary>
    public const string Gone = $"the repository is gone; mount its disk, or run {Accept} to start a new one";

    private const int AnnouncedMax = 8;

    // A takeover by the operator skips this many token numbers, which tells the former owner not to contest it.
    private const long TakeoverGap = 1000;

    private const string Accept = "'s3d admin backup accept'";

    // The last token that this process has written.
    private string? _ownToken;

    /// <summary>True if the last check found that another copy of the cluster has used the repository.</summary>
    public bool HasRival { get; private set; }

    /// <summary>Opens the repository if the cluster may add snapshots to it and prune it.</summary>
    /// <param name="files">The location.</param>
    /// <param name="candidate">The cluster.</param>
    /// <param name="source">Derives the keys of its snapshots.</param>
    /// <param name="renews">True to write a token even if this process holds the newest.</param>
    /// <param name="cancel">Cancels the check.</param>
    /// <exception cref="RepositoryException">The cluster does not own the repository.</exception>
    public async Task<Repository> OpenAsync(
        IRepositoryFiles files, OwnerCandidate candidate, IBackupSource source, bool renews, CancellationToken cancel)
    {
        HasRival = false;
        long expectedSnapshot = candidate.AcceptsLoss ? 0 : candidate.Snapshot;
        long expectedToken = candidate.AcceptsLoss ? 0 : NumberOf(candidate.Tokens.Confirmed);
        if (expectedSnapshot + expectedToken > 0 && !await Repository.IsAtAsync(files, cancel).ConfigureAwait(false))
            throw new RepositoryException(Gone);
        Repository repository = await Repository.CreateAsync(files, cancel).ConfigureAwait(false);
        List<string> names = await repository.NamesAsync(cancel).ConfigureAwait(false);
        SnapshotManifest? newest = names is [.., var name]
            ? await repository.TryManifestAsync(name, cancel).ConfigureAwait(false) : null;
        repository.RequireCluster(newest, candidate.ClusterId);
        List<string> tokens = await repository.RunsInAsync(RepositoryNames.Owners, cancel).ConfigureAwait(false);
        long highest = Repository.NewestOf(tokens);
        if (Repository.NewestOf(names) < expectedSnapshot || highest < expectedToken)
        {
            throw new RepositoryException("the repository is an older copy or a different repository, and lacks what this "
                + $"cluster last wrote; mount the correct disk, or run {Accept} to use this repository");
        }

        var pins = new SnapshotPins(repository);
        List<string> newestTokens = tokens.FindAll(token => NumberOf(token) == highest);
        bool hasRivalToken = newestTokens.Except(candidate.Tokens.Announced).Any(token => token != candidate.Tokens.Confirmed);
        if (await IsAheadAsync(newest, pins, candidate, source, cancel).ConfigureAwait(false) || hasRivalToken)
        {
            if (!candidate.TakesOver)
                throw await RefuseAsync(repository, candidate, hasRivalToken ? highest : 0, cancel).ConfigureAwait(false);
            await pins.PinAfterAsync(candidate.Snapshot, cancel).ConfigureAwait(false);
        }

        if (!candidate.WritesTokens)
        {
            // A new value consumes the operator's consent. It has no number, so the repository need not have it.
            if (candidate.TakesOver)
                await candidate.Save(new OwnerTokens($"accepted-{Guid.NewGuid():n}", newestTokens)).ConfigureAwait(false);
            return repository;
        }

        // A crash may have prevented the confirmation of a written token. Sort it last, so that failed writes do not evict it.
        string[] announced = [.. candidate.Tokens.Announced.OrderBy(tokens.Contains)];
        candidate = candidate with { Tokens = candidate.Tokens with { Announced = announced } };
        long number = highest + (candidate.TakesOver ? TakeoverGap : 1);
        if (renews || candidate.TakesOver || !HoldsConfirmedToken(candidate))
            await RenewAsync(repository, candidate, number, cancel).ConfigureAwait(false);
        return repository;
    }

    // Manual backups and older versions write no tokens, but a snapshot with a higher log index than the cluster has also proves
    // a rival. A pinned snapshot was already accepted.
    private static async Task<bool> IsAheadAsync(
        SnapshotManifest? newest, SnapshotPins pins, OwnerCandidate candidate, IBackupSource source, CancellationToken cancel)
        => newest?.Number > candidate.Snapshot
            && !(await pins.PinnedAsync(cancel).ConfigureAwait(false)).Contains(newest.Name)
            && await pins.PositionOfAsync(newest, source, cancel).ConfigureAwait(false) is { } saved
            && saved.Index > await candidate.Index().ConfigureAwait(false);

    private static long NumberOf(string? token) => RepositoryNames.NumberOf(token ?? "") ?? 0;

    private bool HoldsConfirmedToken(OwnerCandidate candidate)
        => _ownToken is not null && _ownToken == candidate.Tokens.Confirmed;

    private async Task RenewAsync(Repository repository, OwnerCandidate candidate, long number, CancellationToken cancel)
    {
        string token = RepositoryNames.NewRun(number);
        string[] announced = [.. candidate.Tokens.Announced.TakeLast(AnnouncedMax - 1), token];
        OwnerTokens next = candidate.Tokens with { Announced = announced };
        await candidate.Save(next).ConfigureAwait(false);
        await repository.MarkAsync(RepositoryNames.Owners + token, cancel).ConfigureAwait(false);
        await candidate.Save(next with { Confirmed = token }).ConfigureAwait(false);
        _ownToken = token;
    }

    // The clone of a running cluster knows the newest token, and cannot be told from the original. So the one that loses its
    // token while it runs writes a second token with the rival's number, which stops both until the operator chooses.
    private async Task<RepositoryException> RefuseAsync(
        Repository repository, OwnerCandidate candidate, long rivalNumber, CancellationToken cancel)
    {
        if (HoldsConfirmedToken(candidate) && rivalNumber - NumberOf(_ownToken) is > 0 and < TakeoverGap)
        {
            await repository.MarkAsync(RepositoryNames.Owners + RepositoryNames.NewRun(rivalNumber), cancel)
                .ConfigureAwait(false);
        }

        (_ownToken, HasRival) = (null, true);
        return new RepositoryException("another copy of this cluster has used the repository, so one of them is a clone or was "
            + $"rolled back; end the backup schedule of any clone, and run {Accept} on the production cluster");
    }
}
