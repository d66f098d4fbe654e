using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Identity;

/// <summary>Makes principals from the rows of identities.</summary>
/// <param name="rows">The rows that decide about a principal, as a query with references finds them.</param>
internal sealed class PrincipalBuilder(IEnumerable<IdentityRow> rows)
{
    /// <summary>AWS lets a session of GetSessionToken call IAM only with MFA, and there is none here.</summary>
    public static readonly Policy IamBar = Compile(
        """{"Statement": {"Effect": "Deny", "Action": "iam:*", "Resource": "*"}}"""u8,
        "the rule for sessions of GetSessionToken");

    // A disabled user fails authentication. This policy makes an explanation by user name agree with that.
    private static readonly Policy DisabledUser = Compile(
        """{"Statement": {"Effect": "Deny", "Action": "*", "Resource": "*"}}"""u8,
        "the rule for disabled users and members of disabled groups");

    private readonly Dictionary<(IdentityType, string), IdentityRow> _rows = rows.Where(row => row.Id.Length > 0)
        .GroupBy(row => (row.Kind, row.Id)).ToDictionary(group => group.Key, group => group.First());

    /// <summary>The length of all stored policies that it has used so far.</summary>
    public long CompiledBytes { get; private set; }

    public IdentityRow? Find(IdentityType kind, string id) => _rows.GetValueOrDefault((kind, id));

    /// <summary>True if a user, or one of the user's groups, is disabled.</summary>
    public bool IsDisabled(IdentityRow user)
        => user.Inactive || user.Directory is { Revoked.Length: > 0 }
            || user.Groups.Any(id => Find(IdentityType.IdentityGroup, id) is { Inactive: true });

    /// <summary>A user, with everything that is attached to him and to his groups.</summary>
    public PolicyPrincipal User(IdentityRow user) => PolicyPrincipal.User(user.Account, user.Path, user.Name, user.Id) with
    {
        Tags = user.Tags.ToDictionary(tag => tag.Name, tag => tag.Value, StringComparer.OrdinalIgnoreCase),
        Policies = IsDisabled(user) ? [DisabledUser] : PoliciesOf(user),
        Directory = user.Directory is { } entry ? new(entry.Dn, entry.Login, [.. entry.Groups], entry.LoginTaken) : null,
        Boundary = user.Boundary.Length > 0 ? Attached(user.Boundary) : null,
    };

    /// <summary>Whoever a session is for; null if he is gone, or if the session was ended.</summary>
    /// <param name="session">The session.</param>
    /// <param name="maker">
    /// The key that made it; null for none. Its policy does not bound a role, which has rights of its own.
    /// </param>
    public PolicyPrincipal? Session(Session session, PolicyPrincipal? maker)
    {
        if (!SessionGrounds.Hold(session, this))
            return null;
        PolicyPrincipal principal = Find(session.Kind, session.Principal) switch
        {
            { Kind: IdentityType.IdentityUser } user => User(user),
            { Kind: IdentityType.IdentityRole } role => RoleSession(role, session) with
            {
                Person = maker?.Arn ?? new SessionClaims(session).Person,
            },
            _ => PolicyPrincipal.Root(session.Account),
        };
        List<IReadOnlyList<Policy>> bounds = [.. session.AllBounds().Select(bound => PoliciesOf(bound, session.Name))];
        if (maker?.SessionPolicies is { } keyBound && session.Kind != IdentityType.IdentityRole)
            bounds.Add(keyBound);
        return principal with
        {
            Policies = session.IsBarredFromIam ? [IamBar, .. principal.Policies] : principal.Policies,
            SessionPolicies = bounds.FirstOrDefault(),
            AdminBar = principal.AdminBar ?? maker?.AdminBar,
            InheritedBounds = [.. bounds.Skip(1)],
            TokenIssueTime = DateTimeOffset.FromUnixTimeMilliseconds(session.IssuedMs),
        };
    }

    /// <summary>A session of a role without tags, claims or a policy of its own.</summary>
    public PolicyPrincipal PlainSession(IdentityRow role, string name) => RoleSession(role, new Session
    {
        Id = "", Secret = "", Account = role.Account, Kind = role.Kind, Principal = role.Id, Name = name,
        IssuedMs = 0, ExpiresMs = 0,
    });

    /// <summary>Policies of an identity and of its groups. A group that was not found denies everything: it might have a Deny.</summary>
    public IReadOnlyList<Policy> PoliciesOf(IdentityRow identity)
        => [.. OwnPolicies(identity), .. identity.Groups.SelectMany(GroupPolicies)];

    /// <summary>All policies on the side of a role session.</summary>
    public IEnumerable<Policy> PoliciesOf(Session session)
        => (Find(session.Kind, session.Principal) is { } role ? RoleSession(role, session).AllPolicies : [])
            .Concat(session.AllBounds().SelectMany(bound => PoliciesOf(bound, session.Name)));

    /// <summary>A policy by its id or ARN. One that is gone or cannot be read denies everything.</summary>
    public Policy Attached(string id)
    {
        if (BuiltInPolicies.Find(id) is { } builtIn)
            return builtIn.Policy;
        return Find(IdentityType.IdentityPolicy, id) is { } row && PolicyTexts.Default(row) is var version
            ? CompileStored(version.Text.Span, Arns.Of(row), version.Scope)
            : Compile([], id);
    }

    /// <summary>A policy of an identity that was saved.</summary>
    public static Policy Compile(ReadOnlySpan<byte> text, string name, PolicyScope scope = PolicyScope.Account)
        => CompiledPolicies.Of(text, name, scope);

    /// <summary>The policy of a key or session. It grants nothing by itself, so it needs no stored scope.</summary>
    public static Policy CompileBound(ReadOnlySpan<byte> text, string name) => Compile(text, name, PolicyScope.Cluster);

    private PolicyPrincipal RoleSession(IdentityRow role, Session session)
    {
        var tags = role.Tags.ToDictionary(tag => tag.Name, tag => tag.Value, StringComparer.OrdinalIgnoreCase);
        foreach (SessionTag tag in session.Tags ?? [])
            tags[tag.Key] = tag.Value;
        return PolicyPrincipal.RoleSession(role.Account, role.Path, role.Name, role.Id, session.Name) with
        {
            Tags = tags,
            Policies = PoliciesOf(role),
            Boundary = role.Boundary.Length > 0 ? Attached(role.Boundary) : null,
            AdminBar = session.Administers ? null
                : "a role session has admin permissions only if the role had them when it was assumed, and its trust policy "
                    + "names the identity provider, or the user in the role's own account.",
            SourceIdentity = session.SourceIdentity,
            FederatedProvider = session.Provider,
            Claims = session.Claims is null ? null : new SessionClaims(session),
        };
    }

    private Policy[] PoliciesOf(SessionBound bound, string session) =>
    [
        .. bound.PolicyIds.Select(Attached),
        .. bound.Policy is { } text
            ? [CompileBound(Encoding.UTF8.GetBytes(text), $"the policy of session {session}")]
            : (Policy[])[],
    ];

    private IEnumerable<Policy> GroupPolicies(string id) => Find(IdentityType.IdentityGroup, id) switch
    {
        { } group => OwnPolicies(group),

        // A group of the LDAP directory has no row until it gets a policy.
        null => DirectoryNames.IsGroupId(id) ? [] : [Compile([], id)],
    };

    private IEnumerable<Policy> OwnPolicies(IdentityRow identity)
        => identity.Policies.Select(Attached).Concat(
            identity.Inline.Select(one => CompileStored(one.Text.Span, $"{one.Name} of {Arns.Of(identity)}", one.Scope)));

    private Policy CompileStored(ReadOnlySpan<byte> text, string name, PolicyScope scope)
    {
        CompiledBytes += text.Length;
        return Compile(text, name, scope);
    }
}
