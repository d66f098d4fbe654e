using Predastore.Actors.Metadata;
using Predastore.Http.Policies;
using Predastore.Http.Requests.Aliases;

namespace Predastore.Http.Requests.Rights;

/// <summary>What a right is asked for on.</summary>
/// <param name="Bucket">The bucket's row, read for this request.</param>
/// <param name="Key">Key of the object; "" for the bucket itself.</param>
/// <param name="Version">The stored object, if there is one and it was read.</param>
/// <param name="VersionId">The version that the request names; "" for the current one.</param>
/// <param name="Written">What the request would set; null if its headers say all of that, or no policy asks.</param>
internal sealed record Subject(
    BucketRow Bucket, string Key, VersionRow? Version = null, string VersionId = "", Written? Written = null)
{
    /// <summary>True if the right is asked for on every key that begins with <see cref="Key"/>.</summary>
    public bool IsPrefix { get; init; }

    /// <summary>Null unless a review asks about many requests at once.</summary>
    public RequestSet? Set { get; init; }

    /// <summary>The bucket alias through which a copy source is read; null for none.</summary>
    public BucketAlias? Alias { get; init; }
}

/// <summary>
/// What a request would set, where its own headers do not say it: a document does, the source of a copy, or an upload.
/// </summary>
internal sealed record Written(IReadOnlyCollection<Pair>? Tags = null, Retention? Retention = null, bool? LegalHold = null)
{
    /// <summary>Headers that began the upload, with names in lower case.</summary>
    public IReadOnlyCollection<Pair>? Headers { get; init; }

    /// <summary>When the upload began, in Unix milliseconds.</summary>
    public long? AtMs { get; init; }

    /// <summary>The ETag that one key of a batch must have to be deleted.</summary>
    public string? IfMatch { get; init; }

    /// <summary>Tags that a bucket gets.</summary>
    public IReadOnlyCollection<Pair>? BucketTags { get; init; }

    /// <summary>Keys of the tags that a bucket loses.</summary>
    public IReadOnlyList<string>? RemovedTags { get; init; }

    /// <summary>The region that a new bucket asks for.</summary>
    public string? Location { get; init; }
}
