using System.Collections.Frozen;
using System.Globalization;

namespace Predastore.Http.Policies;

/// <summary>What kind of caller it is.</summary>
public enum PrincipalKind
{
    /// <summary>The request is not signed.</summary>
    Anonymous,

    /// <summary>The account itself: it may do everything that no policy denies, and needs no policy.</summary>
    Root,

    /// <summary>A user of an account.</summary>
    User,

    /// <summary>Somebody who assumed a role.</summary>
    RoleSession,

    /// <summary>A user of an identity provider, who is about to assume a role.</summary>
    Federated,

    /// <summary>A service that acts by itself, such as the delivery of logs.</summary>
    Service,
}

/// <summary>
/// Who asks, with all policies that are attached to him. Immutable: made once for an access key and kept until something about it changes.
/// </summary>
public sealed record PolicyPrincipal
{
    // With milliseconds: a Deny for the sessions before a time must not hit one that began later in the same second.
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    private readonly FrozenDictionary<string, string> _tags = FrozenDictionary<string, string>.Empty;

    private PolicyPrincipal(PrincipalKind kind, string account, string arn, string userId)
    {
        Kind = kind;
        Account = account;
        Arn = arn;
        UserId = userId;
    }

    /// <summary>Nobody: the request is not signed.</summary>
    public static PolicyPrincipal Anonymous { get; } = new(PrincipalKind.Anonymous, "", "", "anonymous");

    public PrincipalKind Kind { get; }

    /// <summary>12 digits; "" for callers of no account.</summary>
    public string Account { get; }

    /// <summary>The account's root, the user, the session; of a service or provider its name.</summary>
    public string Arn { get; }

    /// <summary>The role of a session; else null.</summary>
    public string? RoleArn { get; private init; }

    /// <summary>What <c>aws:userid</c> says: the account, AIDA.., or AROA..:SESSION.</summary>
    public string UserId { get; }

    /// <summary>What stays when a user or role is renamed: AIDA.., AROA..; null for all others.</summary>
    public string? UniqueId { get; private init; }

    /// <summary>Name of a user, without its path; else null.</summary>
    public string? UserName { get; private init; }

    /// <summary>The account's canonical id; null if it has none.</summary>
    public string? CanonicalId { get; init; }

    /// <summary>Tags of the user or session. Their keys have no case.</summary>
    public IReadOnlyDictionary<string, string> Tags
    {
        get => _tags;
        init => _tags = value.ToFrozenDictionary(StringComparer.OrdinalIgnoreCase);
    }

    /// <summary>Policies of the user or role and of the user's groups: each allows by itself.</summary>
    public IReadOnlyList<Policy> Policies { get; init; } = [];

    /// <summary>Sets how far <see cref="Policies"/> reach at most; null for no bound.</summary>
    public Policy? Boundary { get; init; }

    /// <summary>
    /// Policies that were given along with the session, or with an access key that may do less than its user: together they set
    /// how far it reaches at most. Null for no such bound; an empty list allows nothing.
    /// </summary>
    public IReadOnlyList<Policy>? SessionPolicies { get; init; }

    /// <summary>
    /// The bounds of the key and the sessions that a session was made with. Each counts as <see cref="SessionPolicies"/> does,
    /// and all must allow. Empty where <see cref="SessionPolicies"/> is null.
    /// </summary>
    public IReadOnlyList<IReadOnlyList<Policy>> InheritedBounds { get; init; } = [];

    /// <summary>Every policy on the caller's side of a decision.</summary>
    public IEnumerable<Policy> AllPolicies
        => Policies.Append(Boundary).OfType<Policy>().Concat(SessionPolicies ?? [])
            .Concat(InheritedBounds.SelectMany(bound => bound));

    /// <summary>When the session began; null for a lasting key.</summary>
    public DateTimeOffset? TokenIssueTime { get; init; }

    /// <summary>Whom the session acts for, as its maker said; null if he said nothing.</summary>
    public string? SourceIdentity { get; init; }

    /// <summary>ARN of the identity provider whose token the session was given for; else null.</summary>
    public string? FederatedProvider { get; init; }

    /// <summary>What that token said, such as <c>login.example.org:sub</c>; else null.</summary>
    public IRequestKeys? Claims { get; init; }

    /// <summary>Who has assumed the role, as far as the store has verified it. The client chooses the session's name.</summary>
    public string? Person { get; init; }

    /// <summary>The caller in audit rows and explanations.</summary>
    public string Title => Person is null ? Arn : $"{Arn} ({Person})";

    /// <summary>Why this key or session has no admin permissions, whatever its policies allow; null if it can have them.</summary>
    public string? AdminBar { get; init; }

    /// <summary>Null unless it is a user of the LDAP directory.</summary>
    public DirectoryKeys? Directory { get; init; }

    /// <summary>The account itself.</summary>
    public static PolicyPrincipal Root(string account) => new(PrincipalKind.Root, account, $"arn:aws:iam::{account}:root", account);

    /// <param name="account">12 digits.</param>
    /// <param name="path">Begins and ends with a slash.</param>
    /// <param name="name">As it was written when the user was made.</param>
    /// <param name="uniqueId">AIDA..</param>
    public static PolicyPrincipal User(string account, string path, string name, string uniqueId)
        => new(PrincipalKind.User, account, $"arn:aws:iam::{account}:user{path}{name}", uniqueId) { UniqueId = uniqueId, UserName = name };

    /// <param name="account">Of the role: 12 digits.</param>
    /// <param name="path">Of the role; begins and ends with a slash.</param>
    /// <param name="role">Its name.</param>
    /// <param name="uniqueId">Of the role: AROA..</param>
    /// <param name="session">Name of the session.</param>
    public static PolicyPrincipal RoleSession(string account, string path, string role, string uniqueId, string session)
        => new(PrincipalKind.RoleSession, account, $"arn:aws:sts::{account}:assumed-role/{role}/{session}", $"{uniqueId}:{session}")
        {
            UniqueId = uniqueId,
            RoleArn = $"arn:aws:iam::{account}:role{path}{role}",
        };

    /// <param name="provider">ARN of an identity provider that was set up, whose token has been verified.</param>
    public static PolicyPrincipal Federated(string provider)
        => new(PrincipalKind.Federated, "", provider, "") { FederatedProvider = provider };

    /// <param name="name">Such as <c>logging.s3.amazonaws.com</c>.</param>
    public static PolicyPrincipal Service(string name) => new(PrincipalKind.Service, "", name, "");

    /// <summary>True if a later reading of the same key or session gets the same decisions as this one.</summary>
    internal bool HasSameRightsAs(PolicyPrincipal other)
    {
        return PartsOf(this).SequenceEqual(PartsOf(other));

        static IEnumerable<object?> PartsOf(PolicyPrincipal one) =>
        [
            one.Arn, one.UserId, one.AdminBar, one.Policies.Count, one.Boundary is null,
            one.Directory?.Login, one.Directory?.IsLoginTaken, .. one.Directory?.Groups ?? [],
            .. one.Tags.OrderBy(tag => tag.Key, StringComparer.Ordinal).Select(tag => (tag.Key, tag.Value)),
            .. one.AllPolicies.Select(policy => (policy.Scope, policy.TextHash)),
        ];
    }

    /// <summary>The value of a key that describes the principal; false if the key is none of these.</summary>
    internal bool TryFind(ConditionKey key, out KeyValues values)
    {
        (bool known, string? value) = key.Name switch
        {
            "aws:principalarn" => (true, Kind is PrincipalKind.Root or PrincipalKind.User or PrincipalKind.RoleSession ? RoleArn ?? Arn : null),
            "aws:principalaccount" => (true, Account.Length > 0 ? Account : null),
            "aws:principaltype" => (true, TypeName),
            "aws:principaltag" => (true, key.Detail is null ? null : _tags.GetValueOrDefault(key.Detail)),
            "aws:principalisawsservice" => (true, Kind == PrincipalKind.Service ? "true" : "false"),
            "aws:principalservicename" or "aws:principalservicenameslist" => (true, Kind == PrincipalKind.Service ? Arn : null),
            "aws:userid" => (true, UserId.Length > 0 ? UserId : null),
            "aws:username" => (true, Directory?.UserName ?? UserName),
            "aws:tokenissuetime" => (true, TokenIssueTime?.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)),
            "aws:multifactorauthpresent" => (true, TokenIssueTime is null ? null : "false"),
            "aws:sourceidentity" => (true, SourceIdentity),
            "aws:federatedprovider" => (true, FederatedProvider),
            _ => (false, null),
        };
        values = known || (Claims ?? Directory) is not { } external ? value : external.Find(key);
        return known || values.Count > 0 || values.UnknownBecause is not null;
    }

    private string? TypeName => Kind switch
    {
        PrincipalKind.Anonymous => "Anonymous",
        PrincipalKind.Root => "Account",
        PrincipalKind.User => "User",
        PrincipalKind.RoleSession => "AssumedRole",
        PrincipalKind.Federated => "FederatedUser",
        _ => null,
    };
}
