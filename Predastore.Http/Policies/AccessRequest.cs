namespace Predastore.Http.Policies;

/// <summary>One right that is asked for: who would do what with which resource. An operation that needs several rights asks several times.</summary>
/// <param name="principal">Who asks.</param>
/// <param name="action">Service and action: <c>s3:GetObject</c>. Has no case.</param>
/// <param name="resource">ARN; for actions that concern no bucket <see cref="S3Arn.Everything"/>.</param>
/// <param name="keys">What the request says of itself.</param>
public sealed class AccessRequest(PolicyPrincipal principal, string action, string resource, IRequestKeys keys)
{
    public PolicyPrincipal Principal { get; } = principal;

    public string Action { get; } = action;

    public string Resource { get; } = resource;

    /// <summary>
    /// True if it is asked for every resource that begins with <see cref="Resource"/>. An Allow then counts only if it fits all
    /// of them, and a Deny if it can fit one.
    /// </summary>
    public bool IsPrefix { get; init; }

    /// <summary>Null for one real request. With it, <see cref="IsPrefix"/> follows the case that the set names.</summary>
    internal RequestSet? Set { get; init; }

    /// <summary>The action as compiled policies compare it.</summary>
    internal string ActionInLowerCase { get; } = S3Actions.Find(action)?.InLowerCase ?? action.ToLowerInvariant();

    /// <summary>The scope that a policy needs to allow it.</summary>
    internal ActionScope Scope { get; } = ScopedActions.ScopeOf(action);

    /// <summary>How often a policy has asked for a key whose values are unknown.</summary>
    internal int UnknownReads { get; private set; }

    /// <summary>A sentence about the last such key; null if there was none.</summary>
    internal string? Doubt { get; private set; }

    /// <summary>The same request without a signature.</summary>
    internal AccessRequest Unsigned() => new(PolicyPrincipal.Anonymous, Action, Resource, keys) { IsPrefix = IsPrefix, Set = Set };

    internal KeyValues Find(ConditionKey key)
    {
        KeyValues found = Set is not null && Set.Varies(key, Principal) ? Set.Open()
            : Principal.TryFind(key, out KeyValues values) ? values
            : keys.Find(key);
        if (found.UnknownBecause is { } why)
            (UnknownReads, Doubt) = (UnknownReads + 1, $"The value of {key} is unknown, because {why}");
        return found;
    }
}

/// <summary>ARNs of S3's resources.</summary>
public static class S3Arn
{
    public const string Prefix = "arn:aws:s3:::";

    /// <summary>What actions are asked for that concern no bucket.</summary>
    public const string Everything = Prefix + "*";

    public static string Bucket(string bucket) => Prefix + bucket;

    public static string Object(string bucket, string key) => $"{Prefix}{bucket}/{key}";
}
