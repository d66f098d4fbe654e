using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Routing;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT bucket. The body is optional; a location in it must be this cluster's region.</summary>
internal static class CreateBucket
{
    private const int DocumentBytesMax = 64 << 10;
    private const string LockHeader = "x-amz-bucket-object-lock-enabled";

    /// <summary>Where making one's own bucket again is no error, as in AWS.</summary>
    private const string ForgivingRegion = "us-east-1";

    public static async Task RunAsync(S3Request request)
    {
        var planned = new BucketRow { Name = request.Bucket, Owner = (await Access.CallerAsync(request)).Id };
        if (!Access.AsksFor(request, planned, CostlyFacts.Written))
            Access.Require(request, planned, written: new Written { BucketTags = [] });
        if (!ResourceName.IsValidBucket(request.Bucket) || ReservedBuckets.Has(request.Bucket))
            throw new S3Exception(S3Error.InvalidBucketName);
        bool isForced = RequestHeaders.IsOn(request.Headers, RequestHeaders.ForceCreate);
        WantedAccess access = AccessHeaders.Read(request);
        ObjectOwnership ownership = ReadKind(request);
        if (ownership == ObjectOwnership.BucketOwnerEnforced && !OwnershipControls.IsPrivate(AccessLists.Of(new BucketRow { Owner = request.CallerId, Acl = access.Canned, Grants = access.Grants }), request.CallerId))
            throw new S3Exception(S3Error.InvalidBucketAclWithObjectOwnership);
        (List<Pair> tags, string? location) = Read(request, await request.ReadDocumentAsync(DocumentBytesMax));
        Access.Require(request, planned, written: new Written { BucketTags = tags, Location = location });
        bool atOnce = request.Store.FeatureLevel >= Feature.CreateWithSettings;
        var create = new Predastore.Actors.Metadata.CreateBucket
        {
            Name = request.Bucket,
            Owner = request.CallerId,
            Region = request.Gate.AnyBucketRegion ? location ?? request.Gate.Region : request.Gate.Region,
            Acl = access.Canned,
            Grants = access.Grants,
            ObjectLock = Access.AsksForLock(request),
        };
        if (atOnce)
            create.Tags.AddRange(tags);
        if (atOnce && ownership != ObjectOwnership.None)
            create.Documents.Add(BucketSettings.Ownership.Document, ByteString.CopyFrom(RightsDocuments.BytesOf(ownership)));
        CommandResult result = await request.Store.ExecuteAsync(new Command { CreateBucket = create }, request.Cancel);
        if (result.Code == ResultCode.ResultQuotaExceeded)
            throw S3Error.TooManyBuckets.Because(result.Message);
        if (result.Code != ResultCode.ResultBucketOwnedByYou || !(isForced || MayRepeat(request, create.Region)))
        {
            StoreResults.Require(result.Code);
        }
        else
        {
            RequireSameKind(request, result.Bucket, location is null ? null : create.Region);
            RequireSame(request, result.Bucket, access, tags, atOnce ? ownership : ObjectOwnership.None);
        }

        if (result.Code == ResultCode.ResultOk && tags.Count > 0 && !atOnce)
            await SettingOperations.ExecuteAsync(request, result.Bucket, new UpdateBucket { SetTags = true, Tags = { tags } });
        request.Response.Headers.Location = "/" + request.Bucket;
        await request.Empty(StatusCodes.Status200OK);
    }

    // For a bucket in another region, MinIO's clients expect the 409 that both MinIO and AWS send.
    private static bool MayRepeat(S3Request request, string region)
        => request.Gate.Region == ForgivingRegion && (region == ForgivingRegion || !MinioClients.Sent(request.Http.Request));

    // What only other kinds of buckets have is refused: the client would work with a bucket that it did not ask for.
    private static ObjectOwnership ReadKind(S3Request request)
    {
        if (request.Header("x-amz-bucket-namespace") is not (null or "global"))
            throw S3Error.NotImplemented.Because("Buckets in a namespace of an account are not implemented.");
        if (request.Header(LockHeader) is { } locking && !bool.TryParse(locking, out _))
            throw S3Error.InvalidArgument.With("ArgumentName", LockHeader, $"{LockHeader} must be true or false.");
        if (request.Header("x-amz-object-ownership") is not { } ownership)
            return ObjectOwnership.None;
        return RightsDocuments.ParseOwnership(ownership) ?? throw S3Error.InvalidArgument.With("ArgumentName", "x-amz-object-ownership", $"Invalid x-amz-object-ownership header: {ownership}");
    }

    private static (List<Pair> Tags, string? Location) Read(S3Request request, byte[] document)
    {
        if (document.Length == 0)
            return ([], null);
        XmlNode root = XmlNode.Parse(document, "CreateBucketConfiguration");
        if (root["Location"] is { Children.Count: > 0 } || root["Bucket"] is { Children.Count: > 0 })
            throw S3Error.NotImplemented.Because("Directory buckets are not implemented.");
        string? location = root.TextOf("LocationConstraint") is { Length: > 0 } named ? named : null;
        bool isFree = request.Gate.AnyBucketRegion && ResourceName.IsValidRegion(location ?? "");
        if (location is not null && !isFree && location != request.Gate.Region && (location, request.Gate.Region) != ("EU", "eu-west-1"))
            throw S3Error.IllegalLocationConstraint.Because(
                $"The {location} location constraint is incompatible for the region specific endpoint this request was sent to. "
                + $"Specify {request.Gate.Region}, or no region.");
        return (root["Tags"] is { } tags ? Tagging.Read(tags, Tagging.BucketTagsMax) : [], location);
    }

    private static void RequireSameKind(S3Request request, BucketRow bucket, string? region)
    {
        if (request.Header(LockHeader) is not null && Access.AsksForLock(request) != bucket.ObjectLock)
            throw S3Error.BucketAlreadyExists.Because(
                $"You own the bucket, and it has {(bucket.ObjectLock ? "" : "no ")}Object Lock.");
        if (region is not null && region != bucket.Region)
            throw S3Error.BucketAlreadyExists.Because($"You own the bucket, and it is in the region {bucket.Region}.");
    }

    private static void RequireSame(S3Request request, BucketRow bucket, WantedAccess access, List<Pair> tags, ObjectOwnership ownership)
    {
        if (ownership != ObjectOwnership.None && request.Gate.Rules.Of(bucket).Ownership != ownership)
            throw S3Error.BucketAlreadyExists.Because("You own the bucket, and it has a different object ownership.");
        if (bucket.Acl != access.Canned || !Equals(bucket.Grants, access.Grants))
            throw S3Error.BucketAlreadyExists.Because("You own the bucket, and it has a different access control list.");
        if (tags.Count > 0 && !bucket.Tags.ToHashSet().SetEquals(tags))
            throw S3Error.BucketAlreadyExists.Because("You own the bucket, and it has different tags.");
    }
}
