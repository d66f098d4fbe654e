using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Encryption;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>PUT object with x-amz-copy-source: another reference to the same bytes.</summary>
internal static class CopyObject
{
    public static async Task RunAsync(S3Request request)
    {
        // The tags of the copy may be those of its source. If a policy asks for them, the source must be read first.
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);
        if (request.Header("x-amz-tagging-directive") == "REPLACE")
            Access.Require(request, bucket);
        else if (!Access.AsksFor(request, bucket, CostlyFacts.Written))
            Access.Require(request, bucket, written: new Written(Tags: []));
        bool replace = Replaces(request, "x-amz-metadata-directive");
        bool replaceTags = Replaces(request, "x-amz-tagging-directive");
        ChecksumAlgorithm? algorithm = CopyChecksum.Asked(request);
        PutVersion put = PutObject.NewPut(request, bucket);
        VersionRow version = put.Version;
        await using IObjectReader source = await CopySources.OpenAsync(request);
        VersionRow from = source.Version.Version;
        if (!replaceTags)
        {
            Access.Require(request, bucket, written: new Written(from.Tags));

            // The caller could read the tags on the copy. So copy them only if he may read them on the source.
            if (from.Tags.Count > 0)
                CopySources.RequireTags(request, source.Version);
            version.Tags.Clear();
            version.Tags.AddRange(from.Tags);
        }

        using OpenSeal? opened = await Seals.OpenAsync(request, from.InnerSeal, CustomerKey.Source);
        source.Key = opened?.Key;
        if ((long)from.Size > PutObject.BytesMax)
            throw S3Error.InvalidRequest.Because("The specified copy source is larger than the maximum allowable size for a copy source: 5368709120");
        if (from.BucketId == bucket.Id && from.Key == request.Key && !replace && algorithm is null && request.Header("x-amz-storage-class") is null
            && request.Header("x-amz-website-redirect-location") is null && !ChangesEncryption(request, bucket, from)
            && source.Version.IsLatest && request.SourceAlias is null)
        {
            throw S3Error.InvalidRequest.Because(
                "This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, storage class, website redirect location or encryption attributes.");
        }

        if (!replace)
            version.Attributes = Inherit(version.Attributes, from.Attributes);
        (version.Etag, version.OldKmsKey) = (from.Etag, from.OldKmsKey);
        CopySources.WriteVersionId(request, source);
        using OpenSeal? seal = await Seals.NewAsync(request, bucket, SealedCopy.ToKeep(from, opened, bucket));
        version.InnerSeal = seal?.OfVersion();
        ServerSideEncryption.Write(request, seal?.Row);
        bool staysSealed = seal is null ? opened is null : seal.KeepsBytes;
        CommandResult result = await LongAnswer.WaitAsync(request, staysSealed
            ? CopyAsync(request, source, bucket, put, algorithm)
            : SealedCopy.MoveAsync(request, source, bucket, put, algorithm, seal));
        if (result.Code == ResultCode.ResultConflict)
            throw CopySources.Changed();
        StoreResults.Require(result.Code, result.Message);
        PoolPressure.Write(request);

        // Too late if the headers were already sent.
        if (!request.Response.HasStarted)
        {
            ObjectHeaders.WriteNewVersionId(request, result.Version);
            BucketLifecycle.WriteExpiry(request, bucket, result.Version);
        }

        await request.WriteAsync(xml =>
        {
            xml.Declaration().Root("CopyObjectResult").Time("LastModified", result.Version.ModifiedMs)
                .Element("ETag", ETags.Quote(result.Version.Etag));
            xml.ObjectChecksum(result.Version).Close();
        });
    }

    private static async Task<CommandResult> CopyAsync(
        S3Request request, IObjectReader source, BucketRow bucket, PutVersion put, ChecksumAlgorithm? algorithm)
    {
        put.Version.Checksum = await CopyChecksum.MakeAsync(request, source.Version, source.Key, algorithm);
        return await request.Store.CopyAsync(source, bucket, put, request.Cancel);
    }

    // Without encryption headers, a copy loses SSE-C and gets the default encryption of its bucket.
    private static bool ChangesEncryption(S3Request request, BucketRow bucket, VersionRow source)
        => ServerSideEncryption.IsAsked(request) || source.InnerSeal is { Kind: InnerSealKind.InnerSealCustomer }
            || (request.Gate.Rules.Of(bucket).Encryption is { } byDefault && byDefault.KeyId != source.InnerSeal?.KeyId);

    private static bool Replaces(S3Request request, string directive) => request.Header(directive) switch
    {
        null or "COPY" => false,
        "REPLACE" => true,
        _ => throw S3Error.InvalidArgument.With("ArgumentName", directive, "Unknown directive."),
    };

    private static Attributes Inherit(Attributes asked, Attributes? source)
    {
        Attributes inherited = source?.Clone() ?? new Attributes();
        (inherited.Acl, inherited.Grants) = (asked.Acl, asked.Grants);
        inherited.WebsiteRedirect = asked.WebsiteRedirect;
        inherited.StorageClass = asked.StorageClass;
        inherited.SseS3 = asked.SseS3;
        return inherited;
    }
}
