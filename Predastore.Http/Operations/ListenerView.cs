using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Operations;

/// <summary>Cuts an event down to what its listener could learn from listings and from HEAD.</summary>
/// <param name="request">The listener's request.</param>
/// <param name="bucket">Its bucket, as it is now.</param>
internal sealed class ListenerView(S3Request request, BucketRow bucket)
{
    private const string List = "s3:ListBucket", ListVersions = "s3:ListBucketVersions";

    /// <summary>The event as the listener gets it; null if they may not list its key.</summary>
    public EventRow? Show(EventRow told)
    {
        if (Access.IsDenied(request, new Subject(bucket, told.Key), List))
            return null;
        bool listsVersions = MayList(told.Key, ListVersions);
        if (!listsVersions && !MayList(told.Key, List))
            return null;

        // Other listeners get the same row.
        EventRow shown = told.Clone();
        if (!Access.Owns(request, bucket.Owner))
            (shown.Origin, shown.Owner) = (null, "");
        if (!listsVersions && !IsOfCurrent(told))
        {
            shown.ClearSize();
            (shown.Etag, shown.VersionId, shown.StorageClass) = ("", "", "");
        }

        if (!shown.HasSize || !MayRead(told))
            shown.Headers.Clear();
        return shown;
    }

    // Any other event of a bucket with versions may be about an older one.
    private static bool IsOfCurrent(EventRow told) => told.VersionId.Length == 0 || told.Name
        is EventNames.Put or EventNames.Post or EventNames.Copy or EventNames.Complete or EventNames.Marker
        or EventNames.ExpiredMarker;

    // A policy may allow only some values of s3:prefix. The key is listed if one of them begins it.
    private bool MayList(string key, string action) => !Access.IsDenied(request, new Subject(bucket, key), action)
        && PrefixesOf(key).Any(prefix => Access.May(request, new Subject(bucket, prefix), action));

    private IEnumerable<string> PrefixesOf(string key)
    {
        yield return key;
        yield return "";
        if (request.Query("prefix") is { } asked)
            yield return asked;
        for (int slash = key.IndexOf('/'); slash >= 0; slash = key.IndexOf('/', slash + 1))
            yield return key[..(slash + 1)];
    }

    // An event has no tags, so a policy that asks for them cannot be decided.
    private bool MayRead(EventRow told) => !Access.AsksFor(request, bucket, CostlyFacts.StoredTags)
        && ((IsOfCurrent(told) && Access.May(request, new Subject(bucket, told.Key), "s3:GetObject"))
            || (told.VersionId.Length > 0
                && Access.May(request, new Subject(bucket, told.Key, VersionId: told.VersionId), "s3:GetObjectVersion")));
}
