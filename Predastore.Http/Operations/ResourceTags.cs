using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>ListTagsForResource, TagResource and UntagResource of S3 Control. The tags are those of bucket?tagging.</summary>
internal static class ResourceTags
{
    private const string Namespace = "http://awss3control.amazonaws.com/doc/2018-08-20/";
    private const int AttemptsMax = 10;

    public static async Task ListAsync(S3Request request)
    {
        BucketRow bucket = await FindAsync(request, null);
        await request.WriteAsync(xml =>
        {
            Tagging.WriteTags(xml.Declaration().Root("ListTagsForResourceResult", Namespace).Open("Tags"), bucket.Tags);
            xml.Close().Close();
        });
    }

    public static async Task TagAsync(S3Request request)
    {
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);

        // Refuse before the document is read, unless a policy asks what it says.
        if (!Access.AsksFor(request, bucket, CostlyFacts.Written))
            Access.Require(request, bucket);
        XmlNode root = await request.ReadXmlAsync("TagResourceRequest");
        List<Pair> added = Tagging.Read(
            root["Tags"] ?? throw S3Error.MalformedXml.Because("TagResourceRequest needs Tags."), Tagging.BucketTagsMax);
        await ChangeAsync(request, new Written { BucketTags = added }, [.. added.Select(tag => tag.Name)], added);
    }

    public static Task UntagAsync(S3Request request)
    {
        string[] keys = [.. request.Target.Parameters.Where(one => one.Name == ControlCalls.TagKeys).Select(one => one.Value)];
        return ChangeAsync(request, new Written { RemovedTags = keys }, keys, []);
    }

    // A command sets all tags of a bucket. If another change came first, start again, or this one would undo it.
    private static async Task ChangeAsync(S3Request request, Written written, string[] removed, List<Pair> added)
    {
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            BucketRow bucket = await FindAsync(request, written);
            if (request.Store.FeatureLevel < Feature.BucketGeneration)
            {
                throw S3Error.NotImplemented.Because(
                    "The cluster is being upgraded, and its older nodes cannot change single tags. "
                    + "Use PutBucketTagging, or ask an administrator to finish the upgrade with 's3d admin upgrade finish'.");
            }

            var update = new UpdateBucket
            {
                Name = bucket.Name, BucketId = bucket.Id, IfGeneration = bucket.Generation, SetTags = true,
                Tags = { bucket.Tags.Where(tag => !removed.Contains(tag.Name)), added },
            };
            if (update.Tags.Count > Tagging.BucketTagsMax)
                throw S3Error.InvalidTag.Because($"A bucket has at most {Tagging.BucketTagsMax} tags. Remove some first.");
            CommandResult result = await request.Store.ExecuteAsync(new Command { UpdateBucket = update }, request.Cancel);
            if (result.Code == ResultCode.ResultConflict)
                continue;
            StoreResults.Require(result.Code, result.Message);
            await request.Empty(StatusCodes.Status204NoContent);
            return;
        }

        throw S3Error.SlowDown.Because("The bucket has too many concurrent changes. Nothing was changed. Retry the request.");
    }

    private static async Task<BucketRow> FindAsync(S3Request request, Written? written)
    {
        // Such a signature does not cover the keys in the query.
        if (request.Auth.IsVersion2)
            throw S3Error.InvalidRequest.Because("S3 Control requests require Signature Version 4.");
        BucketRow bucket = await request.FindBucketAsync(request.Bucket);
        Access.Require(request, bucket, written: written);
        return request.Header(ControlCalls.AccountHeader) == bucket.Owner
            ? bucket
            : throw S3Error.AccessDenied.Because($"{ControlCalls.AccountHeader} must be the account that owns the bucket.");
    }
}
