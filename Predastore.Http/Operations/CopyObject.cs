using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Encryption;
using Predastore.Http.Events;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Rights;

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
        VersionRow version = PutObject.NewVersion(request, bucket);
        var put = new PutVersion
        {
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Origin = EventOrigins.IfWanted(request),
            Version = version,
            Preconditions = ObjectHeaders.WriteConditions(request),
        };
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
            && request.Header("x-amz-website-redirect-location") is null && !ServerSideEncryption.IsAsked(request) && source.Version.IsLatest)
        {
            throw S3Error.InvalidRequest.Because(
                "This copy request is illegal because it is trying to copy an object to itself without changing the object's metadata, storage class, website redirect location or encryption attributes.");
        }

        if (!replace)
            version.Attributes = Inherit(version.Attributes, from.Attributes);
        version.Etag = from.Etag;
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
        Results.Require(result.Code, result.Message);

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
            if (result.Version.Checksum is { Algorithm: not ChecksumAlgorithm.ChecksumNone } checksum)
            {
                xml.Element(ChecksumNames.Element(checksum.Algorithm), ChecksumNames.Text(checksum, result.Version.Parts))
                    .Element("ChecksumType", ChecksumNames.Name(checksum.Type));
            }

            xml.Close();
        });
    }

    private static async Task<CommandResult> CopyAsync(
        S3Request request, IObjectReader source, BucketRow bucket, PutVersion put, ChecksumAlgorithm? algorithm)
    {
        put.Version.Checksum = await CopyChecksum.MakeAsync(request, source.Version, source.Key, algorithm);
        return await request.Store.CopyAsync(source, bucket, put, request.Cancel);
    }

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
        return inherited;
    }
}

/// <summary>The <c>x-amz-copy-source</c> header: <c>[/]bucket/key[?versionId=id]</c>, percent-encoded once.</summary>
internal static class CopySources
{
    /// <summary>Opens the source, if the caller may read it and its conditions hold.</summary>
    public static async Task<IObjectReader> OpenAsync(S3Request request)
    {
        (string bucket, string key, string versionId) = Parse(HeaderText.FromWire(request.Header(Routes.CopySource) ?? throw Wrong()));
        IObjectReader source = await request.Store.OpenAsync(
            new GetVersion { Bucket = bucket, Key = key, VersionId = versionId }, request.Cancel);
        try
        {
            Require(request, source.Version, key, versionId);
            return source;
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    /// <summary>Says which version of the source it is.</summary>
    public static void WriteVersionId(S3Request request, IObjectReader source)
    {
        if (source.Version.Bucket.Versioning != Versioning.Off)
            request.Response.Headers["x-amz-copy-source-version-id"] = VersionId.Format(source.Version.Version);
    }

    /// <summary>Reads the header's text. An escaped question mark belongs to the key.</summary>
    /// <exception cref="S3Exception">InvalidArgument, KeyTooLongError.</exception>
    public static (string Bucket, string Key, string VersionId) Parse(string header)
    {
        string path = header;
        string versionId = "";
        int at = header.IndexOf("?versionId=", StringComparison.Ordinal);
        if (at >= 0)
        {
            (path, versionId) = (header[..at], header[(at + "?versionId=".Length)..]);
            if (versionId.Length == 0)
                throw S3Request.EmptyVersionId();
        }

        if (!PercentCoding.TryDecode(path, plusIsSpace: false, out string decoded))
            throw Wrong();
        decoded = decoded.TrimStart('/');
        int slash = decoded.IndexOf('/');
        if (slash <= 0 || slash == decoded.Length - 1)
            throw Wrong();
        string key = decoded[(slash + 1)..];
        ResourceName.CheckKey(key);
        return (decoded[..slash], key, versionId);
    }

    /// <summary>Denies unless the caller may read the tags of the source.</summary>
    public static void RequireTags(S3Request request, QueryResult source)
    {
        bool isNamed = Parse(HeaderText.FromWire(request.Header(Routes.CopySource) ?? throw Wrong())).VersionId.Length > 0;
        string versionId = isNamed ? VersionId.Format(source.Version) : "";
        Access.Require(
            request, new Subject(source.Bucket, source.Version.Key, source.Version, versionId), isNamed ? "s3:GetObjectVersionTagging" : "s3:GetObjectTagging");
    }

    private static void Require(S3Request request, QueryResult found, string key, string versionId)
    {
        if (found.Code != ResultCode.ResultOk && found.Bucket is { } bucket)
            Access.RequireToMiss(request, bucket, key, versionId, isSource: true);
        if (found.Code == ResultCode.ResultMethodNotAllowed)
            throw S3Error.InvalidRequest.Because("The source of a copy request may not specifically refer to a delete marker by version id.");
        Results.Require(found.Code, found.Message);
        Access.Require(request, new Subject(found.Bucket, key, found.Version, versionId), versionId.Length > 0 ? "s3:GetObjectVersion" : "s3:GetObject");
        Access.RequireExpectedSourceOwner(request, found.Bucket);
        var conditions = new ReadConditions(
            request.Header("x-amz-copy-source-if-match"), request.Header("x-amz-copy-source-if-none-match"),
            request.Header("x-amz-copy-source-if-modified-since"), request.Header("x-amz-copy-source-if-unmodified-since"));
        long now = request.Time.GetUtcNow().ToUnixTimeMilliseconds();
        if (conditions.Evaluate(found.Version.Etag, found.Version.ModifiedMs, now) != ConditionOutcome.Proceed)
            throw new S3Exception(S3Error.PreconditionFailed);
    }

    /// <summary>The source was written over while it was copied. The next try copies what is there now, and SDKs make it by themselves.</summary>
    public static S3Exception Changed() => S3Error.SlowDown.Because("The source changed while it was copied. Try again.");

    private static S3Exception Wrong() => S3Error.InvalidArgument.With(
        "ArgumentName", Routes.CopySource, "Copy Source must mention the source bucket and key: sourcebucket/sourcekey");
}
