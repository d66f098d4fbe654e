using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>The version that key and <c>versionId</c> of a request name, for what is not its bytes.</summary>
internal static class NamedVersion
{
    /// <summary>Finds it, if the caller has every right that the operation needs on it.</summary>
    /// <exception cref="S3Exception">NoSuchBucket, NoSuchKey, NoSuchVersion, MethodNotAllowed for a delete marker, AccessDenied.</exception>
    public static async Task<QueryResult> FindAsync(S3Request request)
    {
        QueryResult found = await QueryAsync(request);
        Access.Require(request, found.Bucket, found.Version);
        return found;
    }

    /// <summary>Finds it and reads the request's document: after the decision, except where a policy asks for what the document says.</summary>
    /// <param name="request">The request.</param>
    /// <param name="read">Reads the document.</param>
    /// <param name="written">What the document would set.</param>
    public static async Task<(QueryResult Found, T Document)> FindAsync<T>(S3Request request, Func<Task<T>> read, Func<T, Written> written)
    {
        QueryResult found = await QueryAsync(request);
        if (!Access.AsksFor(request, found.Bucket, CostlyFacts.Written))
        {
            Access.Require(request, found.Bucket, found.Version);
            return (found, await read());
        }

        T document = await read();
        Access.Require(request, found.Bucket, found.Version, written(document));
        return (found, document);
    }

    /// <summary>
    /// A change of it, to be filled in. Whose right hangs on this version, on its owner or its tags, changes this version or none: another one
    /// may have been written since.
    /// </summary>
    public static UpdateVersion Update(S3Request request, QueryResult found)
    {
        var update = new UpdateVersion
        {
            Bucket = request.Bucket, BucketId = found.Bucket.Id, Key = request.Key, VersionId = request.VersionId, Origin = EventOrigins.IfWanted(request),
        };
        if (request.CallerId != found.Bucket.Owner || Access.PoliciesOf(request, found.Bucket).Any())
            update.Position = found.Version.Position;
        return update;
    }

    /// <summary>Carries the change out, and returns the changed version.</summary>
    public static async Task<VersionRow> ExecuteAsync(S3Request request, QueryResult found, UpdateVersion update)
    {
        CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateVersion = update }, request.Cancel);
        StoreResults.Require(result.Code, result.Message);
        ObjectHeaders.WriteVersionId(request, found.Bucket, result.Version);
        return result.Version;
    }

    private static async Task<QueryResult> QueryAsync(S3Request request)
    {
        QueryResult found = await request.Store.QueryAsync(
            new Query
            {
                GetVersion = new GetVersion { Bucket = request.Bucket, Key = request.Key, VersionId = request.VersionId },
            },
            request.Cancel);
        GetObject.RequireFound(request, found);
        return found;
    }
}
