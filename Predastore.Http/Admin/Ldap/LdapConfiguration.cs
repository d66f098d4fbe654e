using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;

namespace Predastore.Http.Admin.Ldap;

/// <summary>An LDAP server, and how to find users and groups in it.</summary>
public sealed record LdapConfiguration
{
    /// <summary>The default of <see cref="SyncSeconds"/>.</summary>
    public const int SyncSecondsDefault = 300;

    private const int SyncSecondsMax = 86_400, BasesMax = 20, FilterCharactersMax = 4096, LdapsPort = 636;

    /// <summary><c>ldaps://HOST[:PORT]</c>, or <c>ldap://HOST[:PORT]</c> for StartTLS.</summary>
    public string Url { get; set; } = "";

    /// <summary><c>verify</c> (the default), <c>unverified</c> or <c>off</c>.</summary>
    public string Tls { get; set; } = LdapProvider.TlsVerify;

    /// <summary>The certificates of the server's CA, as PEM. Default: the CAs that the node trusts.</summary>
    public string? Ca { get; set; }

    /// <summary>The lookup account; empty for anonymous searches.</summary>
    public string BindDn { get; set; } = "";

    /// <summary>The DNs below which users are searched.</summary>
    public IReadOnlyList<string> UserBases { get; set; } = [];

    /// <summary>Finds a user; <c>%s</c> is the login name.</summary>
    public string UserFilter { get; set; } = "";

    /// <summary>The DNs below which groups are searched.</summary>
    public IReadOnlyList<string> GroupBases { get; set; } = [];

    /// <summary>Finds a user's groups; <c>%d</c> is the user's DN, and <c>%s</c> the login name.</summary>
    public string GroupFilter { get; set; } = "";

    /// <summary>The time between two syncs. Default: 300.</summary>
    public long SyncSeconds { get; set; } = SyncSecondsDefault;

    /// <summary>Checks everything that needs no directory.</summary>
    /// <exception cref="IamError">ValidationError.</exception>
    public void Check(string bindPassword)
    {
        Require(
            Uri.TryCreate(Url, UriKind.Absolute, out Uri? url)
                && url is { Scheme: "ldap" or "ldaps", Host.Length: > 0, Port: not 0 }
                && url is { UserInfo: "", PathAndQuery: "/", Fragment: "" },
            "The server's URL must be ldaps://HOST[:PORT] or ldap://HOST[:PORT].");
        Require(
            Tls is LdapProvider.TlsVerify or LdapProvider.TlsUnverified || (Tls == LdapProvider.TlsOff && url!.Scheme == "ldap"),
            "TLS must be verify or unverified. With ldap:// it can also be off.");
        Require(Ca is null || Tls == LdapProvider.TlsVerify, "A CA has no effect unless TLS is verified. Leave it out.");
        Require(
            (BindDn.Length == 0) == (bindPassword.Length == 0) && !(BindDn + bindPassword).Any(char.IsControl),
            "Specify both the bind DN and its password, each in one line, or neither. A stored password is never reused.");
        Require(UserBases.Count is > 0 and <= BasesMax, $"Specify 1 to {BasesMax} base DNs for users.");
        foreach (string? dn in UserBases.Concat(GroupBases))
            Require(DistinguishedName.Normalize(dn ?? "") is not null, $"'{dn}' is not a DN like ou=people,dc=example,dc=org.");
        Require(
            IsFilter(UserFilter) && LdapFilter.LoginAttributes(UserFilter).Any()
                && !UserFilter.Contains("%d", StringComparison.Ordinal),
            "The user filter must compare an attribute with %s, like (uid=%s), and cannot have %d.");
        Require(
            (GroupBases.Count == 0) == (GroupFilter.Length == 0) && GroupBases.Count <= BasesMax,
            $"Specify both a group filter and 1 to {BasesMax} base DNs for groups, or neither.");
        Require(
            GroupFilter.Length == 0 || (IsFilter(GroupFilter) && LdapFilter.Fill(GroupFilter, "") != GroupFilter),
            "The group filter must have %d or %s, like (member=%d).");
        Require(SyncSeconds is > 0 and <= SyncSecondsMax, "The sync interval must be between one second and one day.");
    }

    internal static LdapConfiguration Of(IdentityRow row) => new()
    {
        Url = row.Url,
        Tls = row.Ldap.Tls,
        Ca = row.Ca.IsEmpty ? null : row.Ca.ToStringUtf8(),
        BindDn = row.Ldap.BindDn,
        UserBases = row.Ldap.UserBases,
        UserFilter = row.Ldap.UserFilter,
        GroupBases = row.Ldap.GroupBases,
        GroupFilter = row.Ldap.GroupFilter,
        SyncSeconds = row.Ldap.SyncSeconds,
    };

    internal IdentityRow ToRow(string account)
    {
        var url = new Uri(Url);
        return new IdentityRow
        {
            Kind = IdentityType.IdentityProvider,
            Id = LdapProvider.Id,
            Name = LdapProvider.Id,
            Url = $"{url.Scheme}://{url.Host}:{(url.Port < 0 ? LdapsPort : url.Port)}",
            Ca = Ca is null ? ByteString.Empty : ProviderActions.CertificatesOf(Ca),
            Ldap = new LdapSettings
            {
                Account = account,
                Tls = Tls,
                BindDn = BindDn,
                UserBases = { UserBases },
                UserFilter = UserFilter,
                GroupBases = { GroupBases },
                GroupFilter = GroupFilter,
                SyncSeconds = (uint)SyncSeconds,
            },
        };
    }

    private static bool IsFilter(string filter) => filter is ['(', .., ')'] and { Length: <= FilterCharactersMax }
        && filter.AsSpan().Count('(') == filter.AsSpan().Count(')') && !filter.Any(char.IsControl);

    private static void Require(bool holds, string message)
    {
        if (!holds)
            throw IamError.Invalid(message);
    }
}
