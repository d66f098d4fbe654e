using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;

namespace Predastore.Http.Operations;

/// <summary>
/// PUT object?renameObject. It needs the permissions of a copy and a deletion. Those may depend on the source's ACL and tags, so
/// the command names the version that was authorized, and the request starts over if the source has changed.
/// </summary>
internal static class RenameObject
{
    private const int TriesMax = 3;

    private static readonly S3Error TokenMismatch = new(
        "IdempotencyParameterMismatch", 400, "The client token was used for a rename with other parameters. Use a new token.");

    public static async Task RunAsync(S3Request request)
    {
        if (request.Store.FeatureLevel < Feature.Rename)
            throw Upgrading.Refusal("cannot rename objects");
        RenameSource source = RenameSource.Parse(HeaderText.FromWire(request.Header(RenameSource.Header) ?? ""), request.Bucket);
        request.CopySourceKey = source.Key.StartsWith('/')
            ? await LeadingSlashes.KeyInAsync(request, request.Bucket, source.Key)
            : source.Key;
        RenameKey rename = RenameHeaders.Read(request, request.CopySourceKey);
        for (int tries = 0; tries < TriesMax; tries++)
        {
            CommandResult result = await TryAsync(request, rename, source);
            if (result.Code == ResultCode.ResultConflict)
                continue;
            if (result.Code == ResultCode.ResultTaken)
                throw new S3Exception(TokenMismatch);
            StoreResults.Require(result.Code, result.Message);
            if (result.Deletes.Count > 0)
                request.Deletions = [new Deletion(rename.Source, null, null)];
            ObjectHeaders.WriteNewVersionId(request, result.Version);
            await request.Empty(StatusCodes.Status200OK);
            return;
        }

        throw S3Error.SlowDown.Because("The source kept changing while it was renamed. Try again.");
    }

    private static async Task<CommandResult> TryAsync(S3Request request, RenameKey rename, RenameSource source)
    {
        QueryResult found = await FindAsync(request, rename.Source);
        try
        {
            Authorize(request, found, rename.Source);
            await RequireUnambiguousAsync(request, source);
        }
        catch (S3Exception) when (rename.Token is not null && found.Bucket is not null)
        {
            // This may repeat a rename that has succeeded, and whose source is therefore gone.
            QueryResult earlier = await request.Store.QueryAsync(new Query { FindRename = rename.Token }, request.Cancel);
            if (earlier.Code == ResultCode.ResultNotFound)
                throw;
            return new CommandResult { Code = earlier.Code, Version = earlier.Version };
        }

        if (request.Http.Request.ContentLength > 0)
            throw S3Error.InvalidRequest.Because("RenameObject takes no request body.");
        var authorized = new RenameKey(rename)
        {
            BucketId = found.Bucket.Id,
            Owner = NewObjects.WriterOf(request, found.Bucket),
            Origin = EventOrigins.Of(request),
            IfPosition = found.Version.Position,
            IfTags = { found.Version.Tags },
        };
        return await request.Store.ExecuteAsync(new Command { RenameKey = authorized }, request.Cancel);
    }

    private static void Authorize(S3Request request, QueryResult found, string key)
    {
        if (found.Code != ResultCode.ResultOk && found.Bucket is { } bucket)
            Access.RequireToMiss(request, bucket, key, "", isSource: true);
        if (found.Code == ResultCode.ResultNoSuchKey)
            throw S3Error.NoSuchKey.With("Key", key, "The source does not exist. It must be in the bucket of the destination.");
        StoreResults.Require(found.Code, found.Message);
        var condition = new Written { IfMatch = request.Header(RenameHeaders.SourcePrefix + "if-match") };
        foreach (S3Right right in RouteRights.Of(request.Route))
        {
            if (right.On == RightOn.Source && (right.When == RightWhen.Always || found.Version.Tags.Count > 0))
                Access.Require(request, new Subject(found.Bucket, key, found.Version, Written: condition), right.Action);
        }

        Access.Require(request, found.Bucket, written: UploadFacts.Of(found.Version));
    }

    // A guess could rename the wrong object. An object that the caller may not read cannot be meant, and is not revealed.
    private static async Task RequireUnambiguousAsync(S3Request request, RenameSource source)
    {
        if (source.OtherReading is { } key && await FindAsync(request, key) is { Code: ResultCode.ResultOk } other
            && Access.May(request, new Subject(other.Bucket, key, other.Version), "s3:GetObject"))
        {
            throw RenameSource.Invalid(
                "The source could be two objects, because a folder has the name of the bucket. Write it as /BUCKET/KEY.");
        }
    }

    private static Task<QueryResult> FindAsync(S3Request request, string key)
        => request.Store.QueryAsync(new Query { GetVersion = new() { Bucket = request.Bucket, Key = key } }, request.Cancel);
}
