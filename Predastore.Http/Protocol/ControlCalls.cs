using Microsoft.AspNetCore.Http;

namespace Predastore.Http.Protocol;

/// <summary>
/// Recognises calls of S3 Control, an API beside S3 with the same signatures. Its clients put the account before the host name,
/// where S3 has the bucket. So the host says nothing, and path and header decide.
/// </summary>
public static class ControlCalls
{
    /// <summary>Names the account that owns the resource. No request of S3 has it.</summary>
    public const string AccountHeader = "x-amz-account-id";

    /// <summary>The path of the calls for tags. The ARN of the resource follows.</summary>
    public const string TagsPath = Prefix + "tags/";

    /// <summary>Stands in the query once for each tag to remove.</summary>
    public const string TagKeys = "tagKeys";

    private const string Prefix = "/v20180820/";
    private const string BucketArn = "arn:aws:s3:::";

    /// <summary>True for every call of S3 Control, served or not.</summary>
    public static bool IsFor(string path, IHeaderDictionary headers)
        => path.StartsWith(Prefix, StringComparison.Ordinal) && headers.ContainsKey(AccountHeader);

    /// <summary>The bucket that a call is about; null for a request of S3.</summary>
    /// <exception cref="S3Exception">NotImplemented for another call, InvalidURI for another resource.</exception>
    public static ResourceName? BucketOf(RawTarget target, IHeaderDictionary headers)
    {
        if (!IsFor(target.Path, headers))
            return null;
        if (!target.Path.StartsWith(TagsPath, StringComparison.Ordinal))
            throw S3Error.NotImplemented.Because(
                "Of S3 Control only ListTagsForResource, TagResource and UntagResource are implemented.");
        return PercentCoding.TryDecode(target.Path.AsSpan(TagsPath.Length), plusIsSpace: false, out string arn)
            && arn.StartsWith(BucketArn, StringComparison.Ordinal) && arn.Length > BucketArn.Length && !arn.Contains('/')
            ? new ResourceName(arn[BucketArn.Length..], "", VirtualHost: false)
            : throw S3Error.InvalidUri.Because($"Only buckets can be tagged. Specify one as {BucketArn}BUCKET.");
    }
}
