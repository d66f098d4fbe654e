using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Migration;

/// <summary>
/// The store as clients see it while buckets move in. Where the metadata says that it does not know yet, this asks the old store
/// and tries again. Requests to other buckets pass through. Thread-safe.
/// </summary>
internal sealed class MigratingStore(IObjectStore store, ReadThrough old) : IObjectStore, IMigratingStore
{
    private const int GroupPageRows = 200;
    private const int RangesMax = 200;

    // Then a listing ends its page with what it has. The next page goes on there.
    private static readonly TimeSpan PageMax = TimeSpan.FromSeconds(5);

    public uint FeatureLevel => store.FeatureLevel;

    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => QueryAsync(query, null, cancel);

    public async Task<QueryResult> QueryAsync(Query query, IMigrationSourceGuard? guard, CancellationToken cancel)
    {
        QueryResult result = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (IsAnswer(query, result))
            return result;
        if (guard is not null && query.GetVersion is { } version)
            await guard.AdmitAsync(version, result).ConfigureAwait(false);
        return await old.WithinAsync(limit => AskAsync(query, result, limit), cancel).ConfigureAwait(false);
    }

    public Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel) => OpenAsync(query, null, cancel);

    public async Task<IObjectReader> OpenAsync(GetVersion query, IMigrationSourceGuard? guard, CancellationToken cancel)
    {
        IObjectReader reader = await store.OpenAsync(query, cancel).ConfigureAwait(false);
        if (reader.Version.Code != ResultCode.ResultMoving && reader.Version.Version?.Remote is null)
            return reader;
        await reader.DisposeAsync().ConfigureAwait(false);
        if (guard is not null)
            await guard.AdmitAsync(query, reader.Version).ConfigureAwait(false);
        return await old.WithinAsync(limit => OpenMovingAsync(query, reader.Version, needsBytes: false, limit), cancel)
            .ConfigureAwait(false);
    }

    public async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        CommandResult result = await store.ExecuteAsync(command, cancel).ConfigureAwait(false);
        return Require(
            result.Moves is { Needs.Count: > 0 } ? await old.WithinAsync(RepeatAsync, cancel).ConfigureAwait(false) : result);

        async Task<CommandResult> RepeatAsync(CancellationToken limit)
        {
            string bucket = command.DeleteVersions?.Bucket ?? command.UpdateVersion?.Bucket ?? command.CompleteUpload?.Bucket
                ?? command.PutVersion.Bucket;
            while (result.Moves is { Needs.Count: > 0 } moves)
            {
                await old.MeetAsync(bucket, moves.Needs, null, 0, limit).ConfigureAwait(false);
                result = await store.ExecuteAsync(command, cancel).ConfigureAwait(false);
            }

            return result;
        }
    }

    public async Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        IStagedObject staged = await store.StageAsync(bucket, body, sizeHint, cancel).ConfigureAwait(false);
        return bucket.Move is null ? staged : new MovingStaged(staged);
    }

    public async Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
    {
        if (staged is MovingStaged)
            await PrepareAsync(put, cancel).ConfigureAwait(false);
        return Require(await store.PutAsync(Inner(staged), put, cancel).ConfigureAwait(false));
    }

    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
        => store.PutPartAsync(Inner(staged), put, cancel);

    public async Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
    {
        if (target.Move is not null)
            await PrepareAsync(put, cancel).ConfigureAwait(false);
        await using IObjectReader? filled = source is RemoteReader remote
            ? await remote.OpenFilledAsync(cancel).ConfigureAwait(false)
            : null;
        return Require(await store.CopyAsync(filled ?? source, target, put, cancel).ConfigureAwait(false));
    }

    public Task FetchAsync(GetVersion query, ClientKey key, CancellationToken cancel)
        => old.WithinAsync(limit => old.FillAsync(query, key, limit), cancel);

    private static IStagedObject Inner(IStagedObject staged) => (staged as MovingStaged)?.Inner ?? staged;

    private static CommandResult Require(CommandResult result) => result.Code != ResultCode.ResultMoving
        ? result
        : throw new StoreException(StoreFailure.Unavailable, "A client writes to a bucket whose move is not cut.")
        {
            Advice = result.Moves.Needs.Count > 0
                ? ReadThrough.NotComeYet
                : "This bucket is being moved in, and takes writes only after 's3d admin move cut'. "
                    + "Until then, write to the old store.",
        };

    private static bool NeedsParts(Query query, QueryResult result)
        => result.Version is { Remote: not null, Parts: > 0 }
            && (query.ListVersionParts is { Limit: > 0 } || query.GetVersion is { PartNumber: > 0 });

    private static bool IsAnswer(Query query, QueryResult result)
        => result.Code != ResultCode.ResultMoving && !NeedsParts(query, result);

    private async Task<QueryResult> AskAsync(Query query, QueryResult result, CancellationToken cancel)
    {
        query = new Query(query) { Walked = new Walked() };
        int pageRows = query.ListVersions is not { } list ? 0 : list.Delimiter.Length > 0 ? GroupPageRows : KeyScan.PageRows;
        for (long began = old.Time.GetTimestamp(); ; result = await store.QueryAsync(query, cancel).ConfigureAwait(false))
        {
            cancel.ThrowIfCancellationRequested();
            if (result.Code == ResultCode.ResultMoving)
            {
                if (result.Entries.Count > 0
                    && (old.Time.GetElapsedTime(began) > PageMax || query.Walked.Ranges.Count > RangesMax))
                    return new QueryResult(result) { Code = ResultCode.ResultOk, Truncated = true, Moves = null };
                await old.MeetAsync(result.Bucket.Name, result.Moves.Needs, query.Walked, pageRows, cancel).ConfigureAwait(false);
            }
            else if (NeedsParts(query, result))
            {
                await old.FillAsync(result, cancel).ConfigureAwait(false);
            }
            else if (result is { Code: ResultCode.ResultNoSuchKey, Bucket.Move.Phase: MigrationPhase.Copying }
                && !await old.IsMissingAsync(result.Bucket.Name, query.GetVersion?.Key ?? query.ListVersionParts.Key, cancel)
                    .ConfigureAwait(false))
            {
                // The old store has changed meanwhile, or a slow walk has brought a delete marker back.
                query.Walked = new Walked();
            }
            else
            {
                return result;
            }
        }
    }

    private async Task<IObjectReader> OpenMovingAsync(
        GetVersion query, QueryResult found, bool needsBytes, CancellationToken cancel)
    {
        var asked = new Query { GetVersion = new GetVersion(query) { WithData = true } };
        while (true)
        {
            found = await AskAsync(asked, found, cancel).ConfigureAwait(false);
            if (found.Version is { Remote: not null } && needsBytes)
            {
                await old.FillAsync(found, cancel).ConfigureAwait(false);
            }
            else if (found.Code != ResultCode.ResultOk || found.Version.Remote is not null)
            {
                return new RemoteReader(old, found, limit => OpenFilledAsync(found, limit));
            }
            else
            {
                // The rows of the bytes must be read under the reader's hold.
                var named = new GetVersion(query) { VersionId = VersionId.Format(found.Version), Known = true };
                IObjectReader reader = await store.OpenAsync(named, cancel).ConfigureAwait(false);
                if (reader.Version.Version is { Remote: null } row && row.Position.Equals(found.Version.Position))
                    return reader;
                await reader.DisposeAsync().ConfigureAwait(false);
            }

            found = await store.QueryAsync(asked, cancel).ConfigureAwait(false);
        }
    }

    private async Task<IObjectReader> OpenFilledAsync(QueryResult found, CancellationToken cancel)
    {
        var named =
            new GetVersion { Bucket = found.Bucket.Name, Key = found.Version.Key, VersionId = VersionId.Format(found.Version) };
        IObjectReader reader = await old.WithinAsync(limit => OpenMovingAsync(named, found, needsBytes: true, limit), cancel)
            .ConfigureAwait(false);
        if (reader.Version.Code == ResultCode.ResultOk && reader.Version.Version.Position.Equals(found.Version.Position))
            return reader;
        await reader.DisposeAsync().ConfigureAwait(false);
        throw new StoreException(StoreFailure.Unavailable, "The version was replaced while its bytes were fetched.");
    }

    // A refused write loses its shards and cannot be repeated, so its key is settled before.
    private async Task PrepareAsync(PutVersion put, CancellationToken cancel)
    {
        if (put.Preconditions is null)
            return;
        var query = new Query { GetVersion = new GetVersion { Bucket = put.Bucket, Key = put.Version.Key } };
        await old.WithinAsync(
            async limit =>
            {
                while (await store.QueryAsync(query, limit).ConfigureAwait(false)
                    is { Moves.Needs: [{ Headers: null } need], Bucket.Move.Phase: MigrationPhase.CutOver })
                    await old.MeetAsync(put.Bucket, [need], null, 0, limit).ConfigureAwait(false);
            },
            cancel).ConfigureAwait(false);
    }

    private sealed record MovingStaged(IStagedObject Inner) : IStagedObject
    {
        public long Size => Inner.Size;

        public ValueTask DisposeAsync() => Inner.DisposeAsync();
    }
}
