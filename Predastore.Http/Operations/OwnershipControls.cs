using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Operations;

/// <summary>PUT bucket?ownershipControls. Rows of objects never change with it: what was valid before is valid again after.</summary>
internal static class OwnershipControls
{
    public static async Task PutAsync(S3Request request)
    {
        StoredSetting<ObjectOwnership> setting = BucketSettings.Ownership;
        BucketRow bucket = await request.BucketAsync();
        UpdateBucket update = await SettingOperations.ReadAsync(request, setting);
        if (!IsPrivate(AccessLists.Of(bucket), bucket.Owner)
            && setting.Read(update.PutDocuments[setting.Document].ToByteArray()) == ObjectOwnership.BucketOwnerEnforced)
            throw new S3Exception(S3Error.InvalidBucketAclWithObjectOwnership);
        await SettingOperations.ExecuteAsync(request, bucket, update);
        await request.Empty(StatusCodes.Status200OK);
    }

    /// <summary>True if a list lets in nobody but the owner.</summary>
    public static bool IsPrivate(IReadOnlyList<Grant> grants, string owner) => grants.All(grant => grant.Group.Length == 0 && grant.Account == owner);
}
