using System.DirectoryServices.Protocols;
using System.Formats.Asn1;
using System.Globalization;
using System.Text;
using LdapSettings = Predastore.Actors.Metadata.LdapSettings;

namespace Predastore.Http.Identity.Ldap;

/// <summary>Finds users and groups. It calls a user removed or disabled only if complete responses show that.</summary>
internal sealed class LdapDirectory(LdapSession session, LdapSettings settings)
{
    public const string UserSearch = "user search", GroupSearch = "group search";

    private const string NoAttributes = "1.1", LockedByAdministrator = "000001010000Z";
    private const long AccountDisabled = 2;

    private static readonly string[] Uuids = ["objectGUID", "entryUUID"];

    private readonly string[] _attributes =
    [
        .. Uuids, "userAccountControl", "accountExpires", "pwdAccountLockedTime", "pwdStartTime", "pwdEndTime", "shadowExpire",
        "nsAccountLock",
        .. LdapFilter.LoginAttributes(settings.UserFilter).Select(attribute => attribute.Name).Distinct(),
    ];

    /// <summary>The first group search of a sync that has failed on a working connection.</summary>
    public string? GroupFault { get; private set; }

    /// <summary>Runs both searches once, which checks their base DNs and the syntax of their filters.</summary>
    /// <param name="needsGroups">False for a sync, which can revoke users without the group search.</param>
    public void CheckSearches(bool needsGroups = true)
    {
        const string Nobody = "predastore-test";
        FindDns(Nobody);
        try
        {
            GroupsOf(Nobody, $"cn={Nobody}");
        }
        catch (LdapStepException error) when (!needsGroups && !session.HasTimedOut)
        {
            GroupFault ??= error.Message;
        }
    }

    /// <inheritdoc cref="LdapSession.HasPassword"/>
    public bool HasPassword(string dn, string password) => session.HasPassword(dn, password);

    /// <summary>The DNs of all entries that match a login name.</summary>
    public List<string> FindDns(string login)
        => session.Search(UserSearch, settings.UserBases, LdapFilter.Fill(settings.UserFilter, login), NoAttributes)
            .ConvertAll(entry => entry.DistinguishedName);

    public LdapEntry? FindGroup(string dn) => settings.GroupBases.Any(top => DistinguishedName.IsWithin(dn, top))
        && session.Read(GroupSearch, dn, Uuids) is { } group ? EntryOf(group) : null;

    public LdapEntry? FindGroupByUuid(string id)
        => session.Search(GroupSearch, settings.GroupBases, LdapFilter.OfUuid(Convert.FromBase64String(id)), Uuids)
            .Select(EntryOf).FirstOrDefault(group => group.Id == id);

    /// <summary>The state of a user. The entry has no id if the DN is not that of a user.</summary>
    /// <param name="dn">The user.</param>
    /// <param name="now">For accounts that expire.</param>
    /// <param name="known">For a sync: the stored state. The user keeps that login name even if another entry has it too.</param>
    public LdapEntry ReadUser(string dn, DateTimeOffset now, Actors.Metadata.DirectoryEntry? known = null)
    {
        if (!settings.UserBases.Any(top => DistinguishedName.IsWithin(dn, top))
            || session.Read(UserSearch, dn, _attributes) is not { } user)
        {
            // This throws if the whole base is missing, as in a directory that is being restored.
            FindDns(dn);
            return new LdapEntry(dn) { Revoked = LdapEntry.NotFound };
        }

        // Policies use the login name, so it is never what the person typed, and never that of somebody else.
        if (LoginsOf(user).FirstOrDefault(IsOwn) is not { } login)
            return new LdapEntry(dn) { Revoked = "not matched by the user filter under a readable, unique login name" };
        LdapEntry entry = EntryOf(user) with { Login = login };
        if (IsDisabled(user, now))
            return entry with { Revoked = "disabled or expired in the directory" };
        try
        {
            return entry with { Groups = GroupsOf(login, user.DistinguishedName) };
        }
        catch (LdapStepException error) when (known is { Revoked: "" } && !session.HasTimedOut)
        {
            // A size limit or a missing base DN must not keep a user in a group that they have left.
            GroupFault ??= $"{error.Message} (for {entry.Dn})";
            string filter = LdapFilter.Fill(settings.GroupFilter, login, user.DistinguishedName);
            IEnumerable<string> kept = known.Groups.Where(group => !session.Mismatches(GroupSearch, group, filter, NoAttributes));
            return entry with { Groups = [.. kept.Select(group => new LdapEntry(group))] };
        }

        bool IsOwn(string name) => FindDns(name) is var found && (found.Count == 1 || name == known?.Login)
            && found.Select(DistinguishedName.Fold).Contains(DistinguishedName.Fold(user.DistinguishedName));
    }

    // A lockout after wrong passwords does not count, because anybody could then stop another person's keys.
    private static bool IsDisabled(SearchResultEntry user, DateTimeOffset now)
        => (Number(user, "userAccountControl") & AccountDisabled) != 0
            || (Number(user, "accountExpires") is > 0 and long expires && expires <= now.ToFileTime())
            || (Number(user, "shadowExpire") is > 0 and long day && day <= (now - DateTimeOffset.UnixEpoch).Days)
            || Values(user, "pwdStartTime").Any(start => TimeOf(start) > now)
            || Values(user, "pwdEndTime").Any(end => TimeOf(end) <= now)
            || Texts(user, "pwdAccountLockedTime").Contains(LockedByAdministrator)
            || Texts(user, "nsAccountLock").Contains("true", StringComparer.OrdinalIgnoreCase);

    private static DateTimeOffset TimeOf(byte[] text)
    {
        try
        {
            byte[] value = [(byte)UniversalTagNumber.GeneralizedTime, (byte)text.Length, .. text];
            return AsnDecoder.ReadGeneralizedTime(value, AsnEncodingRules.BER, out _);
        }
        catch (AsnContentException)
        {
            // The directory has checked the syntax, but .NET has no year 0.
            return DateTimeOffset.MinValue;
        }
    }

    private static LdapEntry EntryOf(SearchResultEntry entry) => new(DnOf(entry))
    {
        Id = Uuids.SelectMany(name => Values(entry, name)).Select(uuid => Convert.ToBase64String(uuid))
            .FirstOrDefault(LdapEntry.UnknownId),
    };

    private static long Number(SearchResultEntry entry, string name)
        => long.TryParse(Texts(entry, name).FirstOrDefault(), CultureInfo.InvariantCulture, out long number) ? number : 0;

    private static IEnumerable<string> Texts(SearchResultEntry entry, string name)
        => Values(entry, name).Select(value => Encoding.UTF8.GetString(value));

    private static IEnumerable<byte[]> Values(SearchResultEntry entry, string name)
        => entry.Attributes[name]?.GetValues(typeof(byte[])).Cast<byte[]>() ?? [];

    private static string DnOf(SearchResultEntry entry) => DistinguishedName.Normalize(entry.DistinguishedName)
        ?? throw new LdapStepException("read DN", $"the DN {entry.DistinguishedName} is too long, or has a binary value");

    private IEnumerable<string> LoginsOf(SearchResultEntry user) =>
        from attribute in LdapFilter.LoginAttributes(settings.UserFilter)
        from value in Texts(user, attribute.Name)
        where value.Length > attribute.Prefix.Length + attribute.Suffix.Length
            && value.StartsWith(attribute.Prefix, StringComparison.OrdinalIgnoreCase)
            && value.EndsWith(attribute.Suffix, StringComparison.OrdinalIgnoreCase)
        select value[attribute.Prefix.Length..^attribute.Suffix.Length];

    private List<LdapEntry> GroupsOf(string login, string dn)
        => session.Search(GroupSearch, settings.GroupBases, LdapFilter.Fill(settings.GroupFilter, login, dn), Uuids)
            is { Count: <= LdapSession.EntriesMax } groups
            ? groups.ConvertAll(EntryOf)
            : throw new LdapStepException(GroupSearch, $"more than {LdapSession.EntriesMax} groups match. Narrow the filter");
}
