using Predastore.Http.Policies;

namespace Predastore.Http.Minio;

/// <summary>
/// Actions and resources of a statement. MinIO reads some of them otherwise than AWS: <c>BUCKET/*</c> means the bucket too, and
/// some requests need <see cref="MinioActions">other actions</see>.
/// </summary>
internal sealed record MinioRights(bool Allows, bool HasNotActions, bool HasNotResources, IReadOnlyList<string> Actions, IReadOnlyList<string> Resources)
{
    /// <summary>True in a bucket policy, which mc must be able to edit: see <see cref="AnonymousPolicy"/>.</summary>
    public bool IsOfBucket { get; init; }

    /// <summary>True if no action may be permitted that the statement does not name.</summary>
    public bool OnlyNarrows { get; init; }

    /// <summary>False if its list names what is forbidden: that of a Deny, and the NotAction of an Allow.</summary>
    public bool ListsPermitted => Allows != HasNotActions;

    /// <summary>Actions of other services than S3.</summary>
    public IReadOnlyList<string> Foreign => [.. Actions.Where(action => action != "*" && !action.StartsWith("s3:", StringComparison.OrdinalIgnoreCase)).Order(StringComparer.Ordinal)];

    /// <summary>S3 actions that no request here needs.</summary>
    public IReadOnlyList<string> Unknown => [.. Actions.Except(Foreign).Where(action => Known([action]).Count == 0)];

    /// <summary>The same for a store that follows AWS. An Allow reaches buckets and objects, and never users and roles.</summary>
    /// <exception cref="FormatException">It cannot be said.</exception>
    public MinioRights Convert()
    {
        if (Allows && HasNotResources && (HasNotActions || Actions.Contains("*")))
            throw new FormatException("It allows all resources except some, which in Predastore would include users and roles");

        // Statements about the administration of MinIO name no resource.
        IReadOnlyList<string> resources = Resources.Count > 0 ? Resources : ["*"];
        if (Allows && !HasNotResources)
            resources = [.. resources.Select(resource => resource == "*" ? S3Arn.Everything : resource)];
        MinioRights placed = this with { Resources = resources };

        // In an identity policy, a star would also allow reading the rewind history.
        if (Allows && !HasNotActions && !IsOfBucket)
            placed = placed with { Actions = [.. Actions.Select(action => action == "*" ? "s3:*" : action).Distinct()] };
        return ListsPermitted ? placed.WithPermitted() : placed.WithForbidden();
    }

    /// <summary>
    /// MinIO matches a pattern against a bucket's name with a slash after it, so <c>*-logs</c> fits objects and no bucket.
    /// Where a bucket would gain by that pattern here, it gets a slash.
    /// </summary>
    /// <exception cref="FormatException">It cannot be said.</exception>
    public MinioRights WithObjectPatterns()
    {
        // Version 0.3.0 wrote such patterns on purpose: see WithBuckets.
        if (Allows == HasNotResources || OnlyNarrows || ObjectPatterns() is not [_, ..] patterns)
            return this;
        return this with { Resources = [.. Resources.Select(WithSlash)] };

        string WithSlash(string resource)
        {
            if (!patterns.Contains(resource))
                return resource;

            int star = resource.IndexOf('*', StringComparison.Ordinal);
            return star >= 0 ? resource.Insert(star, "*/")
                : throw new FormatException($"{resource} matches different buckets in Predastore than in MinIO. "
                    + $"Add {resource}/*, or list the buckets");
        }
    }

    /// <summary>The patterns of <see cref="WithObjectPatterns"/> by which a bucket loses here.</summary>
    public string[] StricterPatterns() => Allows == HasNotResources ? ObjectPatterns() : [];

    /// <summary>The Deny of object ACLs that a Deny on their bucket means in MinIO; null if the statement needs none.</summary>
    public MinioRights? OfObjectAcls()
    {
        var named = new MinioActions(Actions);
        string[] actions = [.. S3Actions.All.Where(action => MinioActions.IsObjectAcl(action)
            && named.NamesGuardOf(action) != HasNotActions).Select(action => action.Name)];
        if (Allows || actions.Length == 0)
            return null;
        string[] objects = [.. Resources.Where(IsBucketOnly).Select(bucket => bucket + "/*").Except(Resources)];
        MinioRights acls = this with { HasNotActions = false, Actions = actions };
        if (!HasNotResources)
            return objects.Length == 0 ? null : acls with { Resources = objects };
        if (Resources.All(CoversBucket))
            return null;
        string[] spared = [.. Resources.Where(CoversBucket).Union(objects)];
        return acls with { HasNotResources = spared.Length > 0, Resources = spared.Length > 0 ? spared : [S3Arn.Everything] };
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
            throw new FormatException(
                $"NotResource with {ambiguous[0]}/* cannot be expressed in Predastore. Write another pattern, or none");
        MinioRights whole = this with { Resources = [.. Resources, .. buckets.Except(ambiguous)] };
        return ambiguous.Length == 0 ? [whole] : [whole, new MinioRights(Allows, HasNotActions: false, HasNotResources: false, actions, ambiguous)];
    }

    // None unless the statement has an action on buckets.
    private string[] ObjectPatterns()
    {
        HashSet<string> named = Known(Actions);
        return S3Actions.All.Any(one => one.Resource == S3ResourceType.Bucket && named.Contains(one.Name) != HasNotActions)
            ? [.. Resources.Where(
                one => IsBucketOnly(one) && one.AsSpan().ContainsAny('*', '?') && !Resources.Contains(one + "/*"))]
            : [];
    }

    // A pattern stays if all that it matches here is permitted. Any other gives way to the names of its permitted actions.
    private MinioRights WithPermitted()
    {
        string[] ofMc = IsOfBucket && Allows ? [.. Actions.Intersect(AnonymousPolicy.Actions)] : [];
        var named = new MinioActions([.. Actions.Except(ofMc)]);
        HashSet<string> matched = Known(Actions);
        HashSet<S3Action> permitted = [.. S3Actions.All.Where(action => ofMc.Contains(action.Name)
            || (named.Permits(action, isDeny: !Allows) && !IsOutOfReach(named, action)
                && (!OnlyNarrows || matched.Contains(action.Name))))];

        // For s3:* it is shorter to name the exceptions. The resources keep such a statement away from users and roles.
        if (Allows && !IsOfBucket && !HasNotResources && matched.Count == S3Actions.All.Count && permitted.Count < matched.Count
            && Resources.All(resource => resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal)))
            return this with { HasNotActions = true, Actions = [.. S3Actions.All.Except(permitted).Select(one => one.Name)] };
        return With(
            [.. Actions.Where(pattern => new MinioActions([pattern]).Matches.All(permitted.Contains))], permitted.Contains);
    }

    private MinioRights WithForbidden()
    {
        var named = new MinioActions(Actions);
        return With(Actions, action => named.Forbids(action) || IsOutOfReach(named, action));
    }

    private MinioRights With(IReadOnlyList<string> patterns, Func<S3Action, bool> belongs)
    {
        HashSet<string> matched = Known(patterns);
        IEnumerable<S3Action> more = S3Actions.All
            .Where(action => !matched.Contains(action.Name) && belongs(action) && CanApply(action));
        return this with { Actions = [.. patterns, .. more.Select(NameOf)] };

        // mc decides by exact names what to keep of a bucket policy, so it must not find one that it did not find in MinIO.
        string NameOf(S3Action action)
            => IsOfBucket && Allows && AnonymousPolicy.Actions.Contains(action.Name) ? action.InLowerCase : action.Name;
    }

    // MinIO decides about the ACL of an object on its bucket, so an Allow for a prefix does not reach it. And it changes a
    // retention only for a signed request.
    private bool IsOutOfReach(MinioActions named, S3Action action) => Allows && (MinioActions.IsObjectAcl(action)
        ? !named.SpellsOut(action) && (HasNotResources || !Resources.All(CoversBucket))
        : IsOfBucket && action.Name == "s3:PutObjectRetention");

    // A bucket policy is refused if it names an action that none of its resources can have.
    private bool CanApply(S3Action action) => HasNotResources || action.Resource switch
    {
        S3ResourceType.Object => !Resources.All(resource => IsBucketOnly(resource) && !resource.AsSpan().ContainsAny('*', '?')),
        S3ResourceType.Service when IsOfBucket => false,
        _ => Resources.Any(resource => !resource.Contains('/', StringComparison.Ordinal)
            || (BucketOf(resource) is not null && !(IsOfBucket && Allows))),
    };

    // True if the statement names the whole bucket of this resource.
    private bool CoversBucket(string resource) => resource.IndexOf('/', StringComparison.Ordinal) is not (>= 0 and int slash)
        || Resources.Any(other => other is "*" or S3Arn.Everything || (BucketOf(other) ?? other) == resource[..slash]);

    private static bool IsBucketOnly(string resource)
        => !resource.Contains('/', StringComparison.Ordinal) && !resource.EndsWith('*');

    // Names of the S3 actions that fit a pattern.
    private static HashSet<string> Known(IReadOnlyList<string> patterns)
        => [.. new MinioActions(patterns).Matches.Select(action => action.Name)];

    private static string? BucketOf(string resource)
    {
        int slash = resource.IndexOf('/', StringComparison.Ordinal);
        return slash > S3Arn.Prefix.Length && resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) && resource[(slash + 1)..].All(one => one == '*') ? resource[..slash] : null;
    }
}
