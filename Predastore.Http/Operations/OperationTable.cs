using System.Collections.Frozen;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>What carries each action out. An action without a row answers what its route says.</summary>
internal static class OperationTable
{
    private static readonly BucketDocument Encryption = new(
        BucketRules.EncryptionSettings, S3Error.NoSuchEncryptionConfiguration,
        static (_, document) => DefaultEncryption.Check(document));

    private static readonly BucketDocument Website = new(
        BucketRules.WebsiteSettings, S3Error.NoSuchWebsiteConfiguration,
        static (request, document) => WebsiteDocument.Check(document, request.Store.FeatureLevel));

    private static readonly FrozenDictionary<S3Operation, Func<S3Request, Task>> Table =
        new Dictionary<S3Operation, Func<S3Request, Task>>
        {
            [S3Operation.ListBuckets] = ListBuckets.RunAsync,
            [S3Operation.CreateBucket] = CreateBucket.RunAsync,
            [S3Operation.HeadBucket] = HeadBucket.RunAsync,
            [S3Operation.DeleteBucket] = DeleteBucket.RunAsync,
            [S3Operation.GetBucketLocation] = GetBucketLocation.RunAsync,
            [S3Operation.ListObjects] = ListObjects.RunAsync,
            [S3Operation.ListObjectsV2] = ListObjects.RunV2Async,
            [S3Operation.ListObjectVersions] = ListObjectVersions.RunAsync,
            [S3Operation.ListMultipartUploads] = ListMultipartUploads.RunAsync,
            [S3Operation.DeleteObjects] = DeleteObjects.RunAsync,
            [S3Operation.GetBucketVersioning] = BucketVersioning.GetAsync,
            [S3Operation.PutBucketVersioning] = BucketVersioning.PutAsync,
            [S3Operation.GetBucketTagging] = BucketTagging.GetAsync,
            [S3Operation.PutBucketTagging] = BucketTagging.PutAsync,
            [S3Operation.DeleteBucketTagging] = BucketTagging.DeleteAsync,
            [S3Operation.GetBucketAcl] = BucketAcl.GetAsync,
            [S3Operation.PutBucketAcl] = BucketAcl.PutAsync,
            [S3Operation.GetObjectLockConfiguration] = ObjectLockConfiguration.GetAsync,
            [S3Operation.PutObjectLockConfiguration] = ObjectLockConfiguration.PutAsync,
            [S3Operation.GetBucketAccelerateConfiguration] = BucketDocuments.AccelerateAsync,
            [S3Operation.GetBucketLogging] = BucketLogging.GetAsync,
            [S3Operation.PutBucketLogging] = BucketLogging.PutAsync,
            [S3Operation.GetBucketNotification] = BucketNotification.GetAsync,
            [S3Operation.PutBucketNotification] = BucketNotification.PutAsync,
            [S3Operation.GetBucketRequestPayment] = BucketDocuments.RequestPaymentAsync,
            [S3Operation.GetBucketPolicy] = BucketPolicy.GetAsync,
            [S3Operation.PutBucketPolicy] = BucketPolicy.PutAsync,
            [S3Operation.DeleteBucketPolicy] = BucketPolicy.DeleteAsync,
            [S3Operation.GetBucketPolicyStatus] = BucketPolicy.GetStatusAsync,
            [S3Operation.GetPublicAccessBlock] = PublicAccessBlock.GetAsync,
            [S3Operation.PutPublicAccessBlock] = PublicAccessBlock.PutAsync,
            [S3Operation.DeletePublicAccessBlock] = PublicAccessBlock.DeleteAsync,
            [S3Operation.GetBucketOwnershipControls] = OwnershipControls.GetAsync,
            [S3Operation.PutBucketOwnershipControls] = OwnershipControls.PutAsync,
            [S3Operation.DeleteBucketOwnershipControls] = OwnershipControls.DeleteAsync,
            [S3Operation.GetBucketEncryption] = Encryption.GetAsync,
            [S3Operation.PutBucketEncryption] = Encryption.PutAsync,
            [S3Operation.DeleteBucketEncryption] = Encryption.DeleteAsync,
            [S3Operation.GetBucketLifecycleConfiguration] = BucketLifecycle.GetAsync,
            [S3Operation.PutBucketLifecycleConfiguration] = BucketLifecycle.PutAsync,
            [S3Operation.DeleteBucketLifecycle] = BucketLifecycle.DeleteAsync,
            [S3Operation.GetBucketCors] = BucketCors.GetAsync,
            [S3Operation.PutBucketCors] = BucketCors.PutAsync,
            [S3Operation.DeleteBucketCors] = BucketCors.DeleteAsync,
            [S3Operation.GetBucketWebsite] = Website.GetAsync,
            [S3Operation.PutBucketWebsite] = Website.PutAsync,
            [S3Operation.DeleteBucketWebsite] = Website.DeleteAsync,
            [S3Operation.GetObject] = GetObject.RunAsync,
            [S3Operation.HeadObject] = GetObject.RunAsync,
            [S3Operation.PutObject] = PutObject.RunAsync,
            [S3Operation.PostObject] = PostObject.RunAsync,
            [S3Operation.CopyObject] = CopyObject.RunAsync,
            [S3Operation.DeleteObject] = DeleteObject.RunAsync,
            [S3Operation.GetObjectAttributes] = GetObjectAttributes.RunAsync,
            [S3Operation.GetObjectTagging] = ObjectTagging.GetAsync,
            [S3Operation.PutObjectTagging] = ObjectTagging.PutAsync,
            [S3Operation.DeleteObjectTagging] = ObjectTagging.DeleteAsync,
            [S3Operation.GetObjectAcl] = ObjectAcl.GetAsync,
            [S3Operation.PutObjectAcl] = ObjectAcl.PutAsync,
            [S3Operation.GetObjectRetention] = ObjectRetention.GetAsync,
            [S3Operation.PutObjectRetention] = ObjectRetention.PutAsync,
            [S3Operation.GetObjectLegalHold] = ObjectLegalHold.GetAsync,
            [S3Operation.PutObjectLegalHold] = ObjectLegalHold.PutAsync,
            [S3Operation.CreateMultipartUpload] = CreateMultipartUpload.RunAsync,
            [S3Operation.UploadPart] = UploadPart.RunAsync,
            [S3Operation.UploadPartCopy] = UploadPart.CopyAsync,
            [S3Operation.CompleteMultipartUpload] = CompleteMultipartUpload.RunAsync,
            [S3Operation.AbortMultipartUpload] = AbortMultipartUpload.RunAsync,
            [S3Operation.ListParts] = ListParts.RunAsync,
            [S3Operation.Preflight] = Preflight.RunAsync,
            [S3Operation.ListTagsForResource] = ResourceTags.ListAsync,
            [S3Operation.TagResource] = ResourceTags.TagAsync,
            [S3Operation.UntagResource] = ResourceTags.UntagAsync,
        }.ToFrozenDictionary();

    /// <summary>The actions that are carried out.</summary>
    public static IReadOnlyCollection<S3Operation> Served => Table.Keys;

    /// <summary>Carries the request out.</summary>
    /// <exception cref="S3Exception">Also where the action is recognised and not implemented: never another document.</exception>
    public static async Task RunAsync(S3Request request)
    {
        await Access.RequireExpectedOwnerAsync(request);
        if (request.Key.Length > 0)
            await RequireEncryptionAsync(request);
        if (Table.TryGetValue(request.Route.Operation, out Func<S3Request, Task>? run))
        {
            await run(request);
            return;
        }

        if (request.Route is { Operation: S3Operation.BucketSubresource, Missing: null })
        {
            await BucketDocuments.UnsetAsync(request);
            return;
        }

        // Check the permission first, so that a caller without it does not learn what is missing.
        await request.BucketAsync();
        throw new S3Exception(request.Route.Missing ?? S3Error.NotImplemented);
    }

    // If a policy denies the request as well, the answer is the denial.
    private static async Task RequireEncryptionAsync(S3Request request)
    {
        try
        {
            ServerSideEncryption.Require(request);
        }
        catch (S3Exception) when (request.Route.Operation is S3Operation.PutObject or S3Operation.CopyObject or S3Operation.CreateMultipartUpload)
        {
            await request.BucketAsync();
            throw;
        }
    }
}
