using Predastore.Actors.Metadata;
using Predastore.Http.Policies;

namespace Predastore.Http.Requests.Rights;

/// <summary>
/// The condition keys of one S3 action, as requests and explanations share them: what the rows say, and which keys the action has
/// at all.
/// </summary>
internal abstract class S3Facts(Subject on, string action) : IRequestKeys
{
    protected Subject On => on;

    public KeyValues Find(ConditionKey key)
    {
        if (!S3ConditionKeys.CanHaveValue(key, S3Actions.Find(action)))
            return default;
        return key.Name switch
        {
            "aws:resourceaccount" or "s3:resourceaccount" => on.Bucket.Owner,
            "aws:resourcetag" or "s3:buckettag" => TagOf(on.Bucket.Tags, key.Detail),
            "s3:existingobjecttag" when on.Version is { } version => TagOf(version.Tags, key.Detail),
            "s3:versionid" => on.VersionId.Length > 0 ? on.VersionId : null,
            _ => OfRequest(key),
        };
    }

    protected static KeyValues TagOf(IEnumerable<Pair>? tags, string? name)
        => tags?.FirstOrDefault(tag => tag.Name == name)?.Value;

    /// <summary>A key that the rows do not have.</summary>
    protected abstract KeyValues OfRequest(ConditionKey key);
}
