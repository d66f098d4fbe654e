using Predastore.Http.Policies;

namespace Predastore.Http.Minio;

/// <summary>
/// Actions and resources of a statement. MinIO reads some of them otherwise than AWS: <c>BUCKET/*</c> means the bucket too, and what is said of
/// an object is said of each of its versions.
/// </summary>
internal sealed record MinioRights(bool Allows, bool HasNotActions, bool HasNotResources, IReadOnlyList<string> Actions, IReadOnlyList<string> Resources)
{
    // AWS asks for the second where a request is about versions, and MinIO for the first.
    private static readonly (string Named, string Also)[] Versions =
    [
        ("s3:GetObject", "s3:GetObjectVersion"), ("s3:DeleteObject", "s3:DeleteObjectVersion"), ("s3:GetObjectTagging", "s3:GetObjectVersionTagging"),
        ("s3:PutObjectTagging", "s3:PutObjectVersionTagging"), ("s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"),
        ("s3:ListBucket", "s3:ListBucketVersions"),
    ];

    /// <summary>Actions of MinIO that do nothing here.</summary>
    public IReadOnlyList<string> Foreign => [.. Actions.Where(action => action != "*" && !action.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal)];

    /// <summary>S3 actions that no request here needs.</summary>
    public IReadOnlyList<string> Unknown => [.. Actions.Except(Foreign).Where(action => Known([action]).Count == 0)];

    /// <summary>The same for a store that follows AWS. An Allow reaches buckets and objects, and never users and roles.</summary>
    /// <exception cref="FormatException">It cannot be said.</exception>
    public MinioRights Convert()
    {
        if (Allows && HasNotResources && (HasNotActions || Actions.Contains("*")))
            throw new FormatException("It allows everything but some resources, and here that would be users and roles too");
        HashSet<string> named = Known(Actions);
        string[] actions = [.. Actions, .. Versions.Where(pair => named.Contains(pair.Named) && !named.Contains(pair.Also)).Select(pair => pair.Also)];

        // Statements about the administration of MinIO name no resource.
        IReadOnlyList<string> resources = Resources.Count > 0 ? Resources : ["*"];
        return this with { Actions = actions, Resources = Allows && !HasNotResources ? [.. resources.Select(resource => resource == "*" ? S3Arn.Everything : resource)] : resources };
    }

    /// <summary>The same with the ARNs of buckets that <c>BUCKET/*</c> stands for, if there are actions on buckets. It may take a second statement.</summary>
    /// <exception cref="FormatException">It cannot be said.</exception>
    public IEnumerable<MinioRights> WithBuckets()
    {
        string[] buckets = [.. Resources.Select(BucketOf).OfType<string>().Except(Resources)];
        HashSet<string> named = buckets.Length == 0 ? [] : Known(Actions);
        string[] actions = [.. S3Actions.All.Where(known => known.Resource == S3ResourceType.Bucket && named.Contains(known.Name) != HasNotActions).Select(known => known.Name)];
        if (actions.Length == 0 || buckets.Length == 0)
            return [this];

        // A star stands for slashes as well: *-logs is a bucket, and also each object whose key ends so.
        string[] ambiguous = [.. buckets.Where(arn => arn.Contains('?', StringComparison.Ordinal) || arn.IndexOf('*', StringComparison.Ordinal) is >= 0 and int star && star < arn.Length - 1)];
        if (HasNotResources && ambiguous.Length > 0)
            throw new FormatException($"NotResource with {ambiguous[0]}/* cannot be said here. Write another pattern, or none");
        MinioRights whole = this with { Resources = [.. Resources, .. buckets.Except(ambiguous)] };
        return ambiguous.Length == 0 ? [whole] : [whole, new MinioRights(Allows, HasNotActions: false, HasNotResources: false, actions, ambiguous)];
    }

    // Names of the S3 actions that fit a pattern.
    private static HashSet<string> Known(IEnumerable<string> patterns)
    {
        PatternText[] parsed = [.. patterns.Select(pattern => PatternText.Parse(pattern.ToLowerInvariant(), variables: false, wildcards: true))];
        return [.. S3Actions.All.Where(action => Array.Exists(parsed, pattern => pattern.Matches(action.InLowerCase, null))).Select(action => action.Name)];
    }

    private static string? BucketOf(string resource)
    {
        int slash = resource.IndexOf('/', StringComparison.Ordinal);
        return slash > S3Arn.Prefix.Length && resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) && resource[(slash + 1)..].All(one => one == '*') ? resource[..slash] : null;
    }
}
