using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;

namespace Predastore.Http.Requests.Aliases;

/// <summary>
/// A bucket at a point in time, as one request reads it. Invariants: all queries of the request read the same bucket, even if
/// its name is taken over meanwhile; and only an authorized caller learns the window, or makes the gateway propose a time mark.
/// </summary>
internal sealed class BucketAlias(S3Request request, RewindPoint point)
{
    private QueryResult? _resolved;

    /// <summary>The real bucket as it is today; null until it has been read.</summary>
    public BucketRow? Bucket { get; private set; }

    /// <summary>See <see cref="LaterStates"/>. Null unless one object was read, and a decision needs them.</summary>
    public IReadOnlyList<VersionRow>? Later { get; private set; }

    private RewindPoint Point => Bucket is null ? point : new RewindPoint { BucketId = Bucket.Id, Second = point.Second };

    /// <summary>The real bucket, whoever may use it and whatever its window is.</summary>
    /// <exception cref="S3Exception">NoSuchBucket.</exception>
    public async Task<BucketRow> FindBucketAsync()
    {
        _resolved ??= await AskAsync(new Query { Rewind = new QueryRewind { Resolve = Point } });
        return Bucket ?? throw StoreResults.ErrorOf(_resolved.Code, _resolved.Message);
    }

    /// <summary>Makes sure that the time can be read. Call it only after the caller was authorized.</summary>
    /// <exception cref="S3Exception">OutsideRewindWindow.</exception>
    public async Task RequireWindowAsync()
    {
        if (_resolved is null or { Code: ResultCode.ResultUnmarked })
            _resolved = await request.Gate.Store.ResolveAsync(Point, request.Cancel);
        StoreResults.Require(_resolved.Code, _resolved.Message);
    }

    /// <summary>Answers a query for an object, its parts or a listing at the time of the alias.</summary>
    public async Task<QueryResult> QueryAsync(Query query)
    {
        query.GetVersion?.At = Point;
        query.ListVersionParts?.At = Point;
        query.ListVersions?.At = Point;
        QueryResult found = await AskAsync(query);
        if ((query.GetVersion?.Key ?? query.ListVersionParts?.Key) is not { } key)
            return found;
        return await AcceptAsync(found, key) ? found : await QueryAsync(query);
    }

    /// <summary>Opens the version that was current at the time of the alias.</summary>
    public async Task<IObjectReader> OpenAsync(GetVersion query)
    {
        query.At = Point;
        IObjectReader reader = await request.Gate.Store.OpenAsync(query, request.Cancel);
        bool isAccepted = false;
        try
        {
            await NoteAsync(reader.Version);
            isAccepted = await AcceptAsync(reader.Version, query.Key);
        }
        finally
        {
            if (!isAccepted)
                await reader.DisposeAsync();
        }

        return isAccepted ? reader : await OpenAsync(query);
    }

    private async Task<QueryResult> AskAsync(Query query)
    {
        QueryResult answer = await request.Gate.Store.QueryAsync(query, request.Cancel);
        await NoteAsync(answer);
        return answer;
    }

    private ValueTask NoteAsync(QueryResult answer)
    {
        Bucket = answer.Bucket ?? Bucket;
        return request.HeedAsync(answer);
    }

    // False if the time has just got its mark, and the query must be repeated. That happens at most once.
    private async ValueTask<bool> AcceptAsync(QueryResult found, string key)
    {
        if (found.Code is ResultCode.ResultUnmarked or ResultCode.ResultOutsideWindow)
        {
            await AuthorizeAsync(Bucket ?? await FindBucketAsync(), key);
            if (found.Code == ResultCode.ResultOutsideWindow || _resolved is { Code: ResultCode.ResultOk })
                throw StoreResults.ErrorOf(found.Code, found.Message);
            await RequireWindowAsync();
            return false;
        }

        if (found.Code == ResultCode.ResultOk && AliasRights.NeedsLaterStates(request, found.Bucket, found.Version))
            Later = await LaterStates.FindAsync(request.Gate.Store, found, request.Cancel);
        return true;
    }

    // The old object is not known yet. So the caller must be allowed to read the key today, or to learn that it is missing.
    private async Task AuthorizeAsync(BucketRow bucket, string key)
    {
        VersionRow? current = Access.AsksFor(request, bucket, CostlyFacts.StoredTags)
            ? await LaterStates.FindLiveAsync(request.Gate.Store, bucket, key, "", request.Cancel)
            : null;
        Later = [];
        if (!Access.May(request, new Subject(bucket, key, current) { Alias = this }, RouteRights.Of(request.Route)[0].Action))
            Access.RequireToMiss(request, bucket, key, "", isSource: request.SourceAlias == this);
    }
}
