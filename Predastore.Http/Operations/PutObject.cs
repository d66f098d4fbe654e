using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Auth;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT object. Everything that could refuse the request is checked before the body is read.</summary>
internal static class PutObject
{
    /// <summary>Largest object in one PUT.</summary>
    public const long BytesMax = 5L << 30;

    /// <summary>From this size on, one more question to the metadata costs nothing beside the body that it may save.</summary>
    public const long EarlyQuotaBytesMin = 32 << 20;

    public static async Task RunAsync(S3Request request)
    {
        ObjectHeaders.WriteOverrides(request);
        if (await request.Gate.QuickWrites.TryPutAsync(request, WriteAsync))
            return;
        BucketRow bucket = await request.Gate.QuickWrites.AskAsync(request);
        Access.Require(request, bucket);
        await WriteAsync(request, bucket);
    }

    /// <summary>Writes the object for a caller who may do so, and answers.</summary>
    /// <param name="request">The request.</param>
    /// <param name="bucket">Its bucket.</param>
    /// <param name="basis">What must still hold at the commit, if the row was read before the request began.</param>
    /// <param name="beforeBody">Called after all checks that need no body.</param>
    public static async Task WriteAsync(S3Request request, BucketRow bucket, DecidedOn? basis = null, Action? beforeBody = null)
    {
        BodyExpectations expected = Expect(request, BytesMax);
        PutVersion put = await PrepareAsync(request, bucket, expected);
        put.DecidedOn = basis;
        if (expected.Length >= EarlyQuotaBytesMin && request.Store.FeatureLevel >= Feature.Quotas)
            await RequireRoomAsync(request, bucket, expected.Length);
        using OpenSeal? seal = await Seals.NewAsync(request, bucket);
        beforeBody?.Invoke();
        await using VerifiedBody body = BodyHeaders.Open(request.Http.Request, request.Auth, expected);
        await using IStagedObject staged = await OpenSeal.StageAsync(request, bucket, body, expected.Length, seal);
        await CommitAsync(request, bucket, put, staged, body, seal);
        await request.Empty(StatusCodes.Status200OK);
    }

    /// <summary>What the headers say of the object's bytes.</summary>
    public static BodyExpectations Expect(S3Request request, long bytesMax)
        => BodyHeaders.Read(request.Http.Request, request.Auth, ChecksumAlgorithm.ChecksumNone, bytesMax, ChecksumChoice.OfSdk(request));

    /// <summary>Checks everything that could refuse the object without its bytes.</summary>
    public static async Task<PutVersion> PrepareAsync(S3Request request, BucketRow bucket, BodyExpectations expected)
    {
        ChecksumChoice.Require(request, expected.Algorithm);
        PutVersion put = NewPut(request, bucket);
        await request.Gate.RequireWritableSiteAsync(request.Cancel);
        await RefuseEarlyAsync(request, put.Preconditions);
        return put;
    }

    /// <summary>Makes the bytes the object, and describes it in the headers of the answer.</summary>
    public static async Task CommitAsync(S3Request request, BucketRow bucket, PutVersion put, IStagedObject staged, VerifiedBody body, OpenSeal? seal)
    {
        // The body may have been read under a cached bucket row that had no bandwidth limit yet.
        if (RequestRecord.Of(request.Http) is { } record)
            await record.PaceReceivedAsync(request.Cancel);
        put.Version.Etag = OpenSeal.ETagOf(body, seal);
        put.Version.Checksum = body.Digest.Checksum;
        put.Version.InnerSeal = seal?.OfVersion();
        CommandResult result = await request.Store.PutAsync(staged, put, request.Cancel);
        StoreResults.Require(result.Code, result.Message);

        request.Response.Headers.ETag = ETags.Quote(put.Version.Etag);
        ObjectHeaders.WriteChecksum(request, body.Digest.Checksum, 0);
        ObjectHeaders.WriteNewVersionId(request, result.Version);
        BucketLifecycle.WriteExpiry(request, bucket, result.Version);
        ServerSideEncryption.Write(request, put.Version.InnerSeal);
        PoolPressure.Write(request);
    }

    /// <summary>A version as far as headers describe it.</summary>
    public static VersionRow NewVersion(S3Request request, BucketRow bucket)
    {
        (Retention? retention, bool? hold) = ObjectHeaders.Lock(request);
        Attributes attributes = ObjectHeaders.Attributes(request);
        var version = new VersionRow
        {
            Key = request.Key,
            Owner = NewObjects.OwnerOf(request, bucket, attributes),
            Attributes = attributes,
            Retention = retention,
            LegalHold = hold == true,
            LegalHoldKnown = hold is not null,
        };
        version.Tags.AddRange(Tagging.OfHeader(request.Header(Tagging.Header)));
        return version;
    }

    /// <summary>The command that stores the new version of an upload or a copy.</summary>
    public static PutVersion NewPut(S3Request request, BucketRow bucket) => new()
    {
        Bucket = bucket.Name,
        BucketId = bucket.Id,
        Origin = EventOrigins.IfWanted(request),
        Version = NewVersion(request, bucket),
        Preconditions = ObjectHeaders.WriteConditions(request),
    };

    private static async Task RequireRoomAsync(S3Request request, BucketRow bucket, long size)
    {
        var check = new CheckQuota { BucketId = bucket.Id, Key = request.Key, Size = (ulong)size };
        QueryResult room = await request.Store.QueryAsync(new Query { CheckQuota = check }, request.Cancel);
        StoreResults.Require(room.Code, room.Message);
    }

    /// <summary>Checks conditions before a body is read. The metadata checks them again when it applies a write.</summary>
    public static async Task RefuseEarlyAsync(S3Request request, Preconditions? conditions)
    {
        if (conditions is null)
            return;
        QueryResult current = await request.Store.QueryAsync(
            new Query { GetVersion = new GetVersion { Bucket = request.Bucket, Key = request.Key } }, request.Cancel);
        bool exists = current.Code == ResultCode.ResultOk;
        if (exists && (conditions.IfNoneMatchAny || conditions.IfNoneMatch.Contains(current.Version.Etag)))
            throw S3Error.PreconditionFailed.With("Condition", "If-None-Match");
        if (conditions.IfMatch.Count == 0)
            return;
        if (!exists)
            throw new S3Exception(S3Error.NoSuchKey);
        if (!conditions.IfMatch.Contains("*") && !conditions.IfMatch.Contains(current.Version.Etag))
            throw S3Error.PreconditionFailed.With("Condition", "If-Match");
    }
}
