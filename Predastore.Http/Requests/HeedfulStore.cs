using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Objects;
using Predastore.Actors.Remotes;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Requests;

/// <summary>
/// The store as one request sees it. Before the request is decided on an answer, the caller is what he was when the answer was given: a key that
/// was revoked before the request began is refused, however long this node has known it. A write is also refused if the key
/// is revoked before it commits.
/// </summary>
internal sealed class HeedfulStore(IObjectStore store, S3Request request) : IObjectStore, IMigrationSourceGuard
{
    private readonly IMigratingStore? _moving = store as IMigratingStore;

    /// <inheritdoc/>
    public uint FeatureLevel => store.FeatureLevel;

    /// <inheritdoc/>
    public async Task<QueryResult> QueryAsync(Query query, CancellationToken cancel)
    {
        if (request.Alias is { } alias)
            return await alias.QueryAsync(query);
        QueryResult result = await (_moving?.QueryAsync(query, this, cancel) ?? store.QueryAsync(query, cancel));
        await request.HeedAsync(result);
        return result;
    }

    /// <inheritdoc/>
    public async Task<IObjectReader> OpenAsync(GetVersion query, CancellationToken cancel)
    {
        // A copy opens only its source.
        if ((request.Alias ?? request.SourceAlias) is { } alias)
            return await alias.OpenAsync(query);
        IObjectReader reader = await OpenOrFetchAsync(query, cancel);
        try
        {
            await request.HeedAsync(reader.Version);
            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task<CommandResult> ExecuteAsync(Command command, CancellationToken cancel)
    {
        SettingAudit.Attach(request, command);
        CommandResult result = await CommitAsync(() => store.ExecuteAsync(command, cancel));
        if (result.Code == ResultCode.ResultOk)
            request.Gate.PublicAcls.Note(result.Bucket ?? request.Row, command, request.RequestId);
        return Tell(result);
    }

    /// <inheritdoc/>
    public Task<IStagedObject> StageAsync(BucketRow bucket, Stream body, long sizeHint, CancellationToken cancel)
        => store.StageAsync(bucket, body, sizeHint, cancel);

    /// <inheritdoc/>
    public async Task<CommandResult> PutAsync(IStagedObject staged, PutVersion put, CancellationToken cancel)
        => Tell(await CommitAsync(() => store.PutAsync(staged, put, cancel)), request.Row, put);

    /// <inheritdoc/>
    public Task<CommandResult> PutPartAsync(IStagedObject staged, PutPart put, CancellationToken cancel)
        => CommitAsync(() => store.PutPartAsync(staged, put, cancel));

    /// <inheritdoc/>
    public async Task<CommandResult> CopyAsync(IObjectReader source, BucketRow target, PutVersion put, CancellationToken cancel)
        => Tell(await CommitAsync(() => store.CopyAsync(source, target, put, cancel)), target, put);

    /// <inheritdoc/>
    public Task<CommandResult> SharePartAsync(SharablePart source, BucketRow target, PutPart put, CancellationToken cancel)
        => CommitAsync(() => store.SharePartAsync(source, target, put, cancel));

    /// <inheritdoc/>
    public async Task AdmitAsync(GetVersion query, QueryResult found)
    {
        await request.HeedAsync(found);
        Access.RequireAny(request, new Subject(found.Bucket, query.Key, found.Version, query.VersionId));
    }

    private Task<CommandResult> CommitAsync(Func<Task<CommandResult>> write) => request.Granted?.CommitAsync(write) ?? write();

    // A version that is sealed with a client's key moves in when a client brings that key.
    private async Task<IObjectReader> OpenOrFetchAsync(GetVersion query, CancellationToken cancel)
    {
        try
        {
            return await (_moving?.OpenAsync(query, this, cancel) ?? store.OpenAsync(query, cancel));
        }
        catch (StoreException error) when (error.InnerException is RemoteStoreException { Fault: RemoteStoreFault.NeedsKey })
        {
            if (_moving is null || Seals.OfMove(request) is not { } key)
                throw;
            await _moving.FetchAsync(query, key, cancel);
            return await store.OpenAsync(query, cancel);
        }
    }

    private CommandResult Tell(CommandResult result, BucketRow? bucket, PutVersion put)
    {
        if (result.Code == ResultCode.ResultOk)
            request.Gate.PublicAcls.Note(bucket, put, request.RequestId);
        return Tell(result);
    }

    private CommandResult Tell(CommandResult result)
    {
        if (result.Version is { } version)
            request.ObjectSize = version.Size;
        return result;
    }
}
