namespace Predastore.Http.Policies;

/// <summary>
/// Makes an <see cref="AccessRequest"/> stand for many requests, which differ in their object and in condition keys. A statement
/// that applies to only some of them is taken in the caller's favour in the best case, and against the caller in the worst. So
/// the engine allows the worst case only if it allows every request, and denies the best case only if it denies every request.
/// One instance serves one thread.
/// </summary>
/// <param name="isBestCase">False for the worst case.</param>
internal sealed class RequestSet(bool isBestCase)
{
    private const string ListedPrefix = "s3:prefix";

    private int _openReads;

    public bool IsBestCase => isBestCase;

    /// <summary>The keys of all objects, or the prefixes of all listings, begin with this.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>No key of an object, and no prefix of a listing, begins with one of these.</summary>
    public IReadOnlyList<string> Excluded { get; init; } = [];

    /// <summary>True if the principal stands for any member of a group of the directory.</summary>
    public bool IsAnyMember { get; init; }

    /// <summary>The beginnings of the keys or listed prefixes that a statement names in the bucket of a request.</summary>
    public static IEnumerable<string> PrefixesOf(PolicyStatement statement, AccessRequest request) => request.IsPrefix
        ? (statement.Resources?.Items ?? []).Select(item => KeyStartOf(item.Pattern, request))
        : statement.Conditions.Where(one => one.Key.Name == ListedPrefix).SelectMany(one => one.Condition.Patterns ?? [])
            .Select(pattern => pattern.StartFor(request));

    /// <summary>What <see cref="IRequestKeys"/> return for a key whose value differs between the requests.</summary>
    public KeyValues Open()
    {
        _openReads++;
        return default;
    }

    /// <summary>True for a key that the principal or the rows would answer, although it differs between the requests.</summary>
    public bool Varies(ConditionKey key, PolicyPrincipal caller) => key.Name switch
    {
        "s3:versionid" => true,
        _ when caller.Kind is PrincipalKind.Anonymous or PrincipalKind.Service => false,

        // Everybody who has a key can get temporary credentials.
        "aws:tokenissuetime" or "aws:multifactorauthpresent" => true,
        "aws:userid" or "aws:principaltag" => IsAnyMember || caller.Kind == PrincipalKind.RoleSession,
        "aws:username" or "aws:principalarn" => IsAnyMember,
        "aws:sourceidentity" or "aws:federatedprovider" => caller.Kind == PrincipalKind.RoleSession,

        // The claims of a token, and the keys of the directory.
        _ => (IsAnyMember || caller.Kind == PrincipalKind.RoleSession) && key.Name.Split(':')[0] is not ("aws" or "s3"),
    };

    /// <summary>Whether the resources of a statement count as matching.</summary>
    public bool Covers(PatternList resources, PolicyEffect effect, AccessRequest request)
    {
        int before = _openReads;
        bool covers = !request.IsPrefix ? resources.Matches(request.Resource, request)
            : Array.TrueForAll(resources.Items, IsOutside) ? resources.Not
            : resources.MatchesBelow(request, oneIsEnough: Assumes(effect));
        return _openReads == before ? covers : Assumes(effect);

        bool IsOutside(PatternAt item) => !item.Pattern.CanBeginWith(request.Resource, request)
            || (Excluded.Count > 0 && IsExcluded(KeyStartOf(item.Pattern, request)));
    }

    /// <summary>Whether a condition of a statement counts as met.</summary>
    public bool Meets(ConditionAt one, PolicyEffect effect, AccessRequest request)
    {
        int before = _openReads;
        bool holds = one.Condition.Holds(request);
        if (_openReads == before)
            return holds;
        before = _openReads;
        bool? ofListing = one.Key.Name == ListedPrefix ? HoldsForListings(one, request) : null;
        return (_openReads == before ? ofListing : null) ?? Assumes(effect);
    }

    private static string KeyStartOf(PatternText pattern, AccessRequest request)
    {
        string bucket = request.Resource[..(request.Resource.IndexOf('/', StringComparison.Ordinal) + 1)];
        string start = pattern.StartFor(request);
        return start.StartsWith(bucket, StringComparison.Ordinal) ? start[bucket.Length..] : "";
    }

    private bool Assumes(PolicyEffect effect) => isBestCase == (effect == PolicyEffect.Allow);

    private bool IsExcluded(string start) => Excluded.Any(prefix => start.StartsWith(prefix, StringComparison.Ordinal));

    private bool? HoldsForListings(ConditionAt one, AccessRequest request)
    {
        if (one.Condition.Patterns is not { } patterns)
            return null;
        bool? holds = Array.Exists(patterns, pattern => pattern.MatchesAllFrom(Prefix, request)) ? !one.Operator.Negated
            : Array.TrueForAll(patterns, IsOutside) ? one.Operator.Negated
            : null;

        // A listing of the whole bucket may send no prefix at all.
        return Prefix.Length > 0 || holds == one.Condition.HoldsWithoutValue ? holds : null;

        bool IsOutside(PatternText pattern) => !pattern.CanBeginWith(Prefix, request) || IsExcluded(pattern.StartFor(request));
    }
}
