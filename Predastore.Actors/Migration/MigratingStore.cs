using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Migration;

/// <summary>
/// <para>
/// The object store as clients see it while buckets are being migrated. Requests to other buckets pass straight through.
/// </para>
/// <para>
/// The metadata of a migrating bucket is incomplete, so a missing row does not prove that an object does not exist. The state
/// machine responds to such a request with <see cref="ResultCode.ResultMoving"/> and a list of what it needs. This class imports
/// that from the source and retries. So a client gets a complete result or an error, but never a false 404. Thread-safe.
/// </para>
/// </summary>
internal sealed class MigratingStore(IObjectStore store, ReadThrough readThrough) : IObjectStore, IMigratingStore
{
    private const int GroupPageRows = 200;
    private const int RangesMax = 200;

    // After this time a listing returns a truncated page with what it has. The next page continues from there.
    private static readonly TimeSpan ListingPageTimeMax = TimeSpan.FromSeconds(5);

    public uint FeatureLevel => store.FeatureLevel;

    public Task<QueryResult> QueryAsync(Query query, CancellationToken cancel) => QueryAsync(query, null, cancel);

    public async Task<QueryResult> QueryAsync(Query query, IMigrationSourceGuard? guard, CancellationToken cancel)
    {
        QueryResult result = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (IsComplete(query, result))
            return result;
        if (guard is not null && query.GetVersion is { } version)
            await guard.AdmitAsync(version, result).ConfigureAwait(false);
        return await readThrough.RunLimitedAsync(deadline => CompleteQueryAsync(query, result, deadline), cancel)
            .ConfigureAwait(false);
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
        return await readThrough.RunLimitedAsync(
            deadline => OpenMigratingAsync(query, reader.Version, needsBytes: false, deadline), cancel)
            .ConfigureAwait(false);
    }

    public async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        CommandResult result = await store.ExecuteAsync(command, cancel).ConfigureAwait(false);
        if (NeedsSource(result))
            result = await readThrough.RunLimitedAsync(RetryAsync, cancel).ConfigureAwait(false);
        return RequireAccepted(result);

        async Task<CommandResult> RetryAsync(CancellationToken deadline)
        {
            string bucket = command.DeleteVersions?.Bucket ?? command.UpdateVersion?.Bucket ?? command.CompleteUpload?.Bucket
                ?? command.RenameKey?.Bucket ?? command.PutVersion.Bucket;
            while (NeedsSource(result))
            {
                Task asked = result.Version is { Remote: not null } remote
                    ? readThrough.FetchDataAsync(new QueryResult { Bucket = new() { Name = bucket }, Version = remote }, deadline)
                    : readThrough.ResolveNeedsAsync(bucket, result.Moves.Needs, null, 0, deadline);
                await asked.ConfigureAwait(false);
                result = await store.ExecuteAsync(command, cancel).ConfigureAwait(false);
            }

            return result;
        }
    }

    public async Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
    {
        IStagedObject staged = await store.StageAsync(bucket, body, sizeHint, cancel).ConfigureAwait(false);
        return bucket.Move is null ? staged : new StagedInMigration(staged);
    }

    public async Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
    {
        if (staged is StagedInMigration)
            await ReconcileConditionalWriteAsync(put, cancel).ConfigureAwait(false);
        return RequireAccepted(await store.PutAsync(Inner(staged), put, cancel).ConfigureAwait(false));
    }

    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
        => store.PutPartAsync(Inner(staged), put, cancel);

    public async Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
    {
        if (target.Move is not null)
            await ReconcileConditionalWriteAsync(put, cancel).ConfigureAwait(false);
        await using IObjectReader? fetched = source is RemoteReader remote
            ? await remote.OpenLocalAsync(cancel).ConfigureAwait(false)
            : null;
        return RequireAccepted(await store.CopyAsync(fetched ?? source, target, put, cancel).ConfigureAwait(false));
    }

    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
        => store.SharePartAsync(source, target, put, cancel);

    public Task FetchAsync(GetVersion query, ClientKey key, CancellationToken cancel)
        => readThrough.RunLimitedAsync(deadline => readThrough.FetchDataAsync(query, key, deadline), cancel);

    private static IStagedObject Inner(IStagedObject staged) => (staged as StagedInMigration)?.Inner ?? staged;

    private static CommandResult RequireAccepted(CommandResult result) => result.Code != ResultCode.ResultMoving
        ? result
        : throw new StoreException(StoreFailure.Unavailable, "A client wrote to a migrating bucket before the cutover.")
        {
            Advice = result.Moves.Needs.Count > 0
                ? ReadThrough.NotCopiedYet
                : "This bucket is being migrated, and accepts writes only after 's3d admin migrate cutover'. Until then, write "
                    + "to the source.",
        };

    // A refused rename names the version whose data it needs.
    private static bool NeedsSource(CommandResult result)
        => result is { Moves.Needs.Count: > 0 } or { Code: ResultCode.ResultMoving, Version.Remote: not null };

    private static bool NeedsParts(Query query, QueryResult result)
        => result.Version is { Remote: not null, Parts: > 0 }
            && (query.ListVersionParts is { Limit: > 0 } || query.GetVersion is { PartNumber: > 0 });

    private static bool IsComplete(Query query, QueryResult result)
        => result.Code != ResultCode.ResultMoving && !NeedsParts(query, result);

    private async Task<QueryResult> CompleteQueryAsync(Query query, QueryResult result, CancellationToken cancel)
    {
        query = new Query(query) { Walked = new Walked() };
        int pageRows = query.ListVersions switch
        {
            null => 0,
            { Delimiter.Length: > 0 } => GroupPageRows,
            _ => KeyScan.PageRows,
        };
        long started = readThrough.Time.GetTimestamp();
        for (; ; result = await store.QueryAsync(query, cancel).ConfigureAwait(false))
        {
            cancel.ThrowIfCancellationRequested();
            if (result.Code == ResultCode.ResultMoving)
            {
                if (result.Entries.Count > 0
                    && (readThrough.Time.GetElapsedTime(started) > ListingPageTimeMax || query.Walked.Ranges.Count > RangesMax))
                    return new QueryResult(result) { Code = ResultCode.ResultOk, Truncated = true, Moves = null };
                if (await ResolveAsync(query, result, pageRows, cancel).ConfigureAwait(false) is { } unstored)
                    return unstored;
            }
            else if (NeedsParts(query, result))
            {
                await ResolveAsync(query, result, pageRows, cancel).ConfigureAwait(false);
            }
            else if (result is { Code: ResultCode.ResultNoSuchKey, Bucket.Move.Phase: MigrationPhase.Copying }
                && !await readThrough.IsMissingAsync(
                    result.Bucket.Name, query.GetVersion?.Key ?? query.ListVersionParts.Key, cancel).ConfigureAwait(false))
            {
                // The source has changed in the meantime, or a slow scan has brought back a delete marker. Compare again.
                query.Walked = new Walked();
            }
            else
            {
                return result;
            }
        }
    }

    // Imports what a query needs, which is then repeated. On full disks, it returns the result without an import if it can.
    private async Task<QueryResult?> ResolveAsync(Query query, QueryResult result, int pageRows, CancellationToken cancel)
    {
        try
        {
            Task import = result.Code == ResultCode.ResultMoving
                ? readThrough.ResolveNeedsAsync(result.Bucket.Name, result.Moves.Needs, query.Walked, pageRows, cancel)
                : readThrough.FetchDataAsync(result, cancel);
            await import.ConfigureAwait(false);
            return null;
        }
        catch (StoreException error) when (error.Failure == StoreFailure.Full)
        {
            return query.GetVersion is { PartNumber: 0 } version && result.Moves?.Needs is [{ Headers: { } listed }]
                ? await readThrough.WithSourceHeadersAsync(version, listed, cancel).ConfigureAwait(false)
                : throw new StoreException(StoreFailure.Unavailable, error.Message, error) { Advice = ReadThrough.NotCopiedYet };
        }
    }

    private async Task<IObjectReader> OpenMigratingAsync(
        GetVersion query, QueryResult found, bool needsBytes, CancellationToken cancel)
    {
        var withData = new Query { GetVersion = new GetVersion(query) { WithData = true } };
        while (true)
        {
            found = await CompleteQueryAsync(withData, found, cancel).ConfigureAwait(false);
            if (found.Version is { Remote: not null } && needsBytes)
            {
                await readThrough.FetchDataAsync(found, cancel).ConfigureAwait(false);
            }
            else if (found.Code != ResultCode.ResultOk || found.Version.Remote is not null)
            {
                return new RemoteReader(readThrough, found, deadline => OpenLocalAsync(found, deadline));
            }
            else
            {
                // The data is local. Its location must be read under the reader's hold, so open the same version again.
                var byVersionId = new GetVersion(query) { VersionId = VersionId.Format(found.Version), Known = true };
                IObjectReader reader = await store.OpenAsync(byVersionId, cancel).ConfigureAwait(false);
                if (reader.Version.Version is { Remote: null } row && row.Position.Equals(found.Version.Position))
                {
                    // On full disks, only the earlier result has the headers from after the cutover.
                    if (row.Headers != HeadersRead.HeadersFinal)
                        row.TakeHeadersOf(found.Version);
                    return reader;
                }

                await reader.DisposeAsync().ConfigureAwait(false);
            }

            found = await store.QueryAsync(withData, cancel).ConfigureAwait(false);
        }
    }

    private async Task<IObjectReader> OpenLocalAsync(QueryResult found, CancellationToken cancel)
    {
        var byVersionId =
            new GetVersion { Bucket = found.Bucket.Name, Key = found.Version.Key, VersionId = VersionId.Format(found.Version) };
        IObjectReader reader = await readThrough
            .RunLimitedAsync(deadline => OpenMigratingAsync(byVersionId, found, needsBytes: true, deadline), cancel)
            .ConfigureAwait(false);
        if (reader.Version.Code == ResultCode.ResultOk && reader.Version.Version.Position.Equals(found.Version.Position))
            return reader;
        await reader.DisposeAsync().ConfigureAwait(false);
        throw new StoreException(StoreFailure.Unavailable, "The version was replaced while its data was being fetched.");
    }

    // A refused write loses its shards and cannot be retried, so the key of a conditional write is reconciled beforehand.
    private async Task ReconcileConditionalWriteAsync(PutVersion put, CancellationToken cancel)
    {
        if (put.Preconditions is null)
            return;
        var query = new Query { GetVersion = new GetVersion { Bucket = put.Bucket, Key = put.Version.Key } };
        await readThrough.RunLimitedAsync(
            async deadline =>
            {
                while (await store.QueryAsync(query, deadline).ConfigureAwait(false)
                    is { Moves.Needs: [{ Headers: null } need], Bucket.Move.Phase: MigrationPhase.CutOver })
                    await readThrough.ResolveNeedsAsync(put.Bucket, [need], null, 0, deadline).ConfigureAwait(false);
            },
            cancel).ConfigureAwait(false);
    }

    private sealed record StagedInMigration(IStagedObject Inner) : IStagedObject
    {
        public long Size => Inner.Size;

        public ValueTask DisposeAsync() => Inner.DisposeAsync();
    }
}
