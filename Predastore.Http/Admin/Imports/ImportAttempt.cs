using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;

namespace Predastore.Http.Admin.Imports;

/// <summary>One try to take items over: it compares each with what is there, and writes what is new or to be replaced.</summary>
internal sealed class ImportAttempt(
    IamCall call, bool dryRun, bool replace, bool restoresRemoved, IdentityRow? ldap, ImportOrigin? origin)
{
    private const string Unconfirmed = "not yet confirmed by the directory";

    private readonly Dictionary<(IdentityType Kind, string Folded), IdentityRow> _named = [];
    private readonly Dictionary<string, IdentityRow> _keys = new(StringComparer.Ordinal);
    private readonly AdminIdentities _administrators = new(call);
    private readonly ImportRecords _records = new(call, origin);
    private readonly HashSet<(IdentityType Kind, string Name)> _wanted = [];

    // Of the item at hand.
    private ImportBasis _basis = new([]);

    public async Task<IReadOnlyList<ImportResult>> RunAsync(IReadOnlyList<ImportedItem> items)
    {
        await LoadAsync(IdentityType.IdentityPolicy, items.SelectMany(item => item switch
        {
            ImportedPolicy => [item.Name],
            ImportedGroup group => group.Policies,
            ImportedUser user => user.Policies,
            _ => [],
        }));
        await LoadAsync(IdentityType.IdentityGroup, items.SelectMany(item => item switch { ImportedGroup => [item.Name], ImportedUser user => user.Groups, _ => [] }));
        await LoadAsync(IdentityType.IdentityUser, items.Select(item => item switch { ImportedUser => item.Name, ImportedKey key => key.User, _ => null }).OfType<string>());
        foreach (IdentityRow key in await call.FindAsync(IdentityType.IdentityKey, items.OfType<ImportedKey>().Select(key => key.Name)))
            _keys[key.Id] = key;
        await _records.LoadAsync(_wanted.Concat(items.Select(item => (ImportRecords.KindOf(item), item.Name))));

        var results = new List<ImportResult>();
        foreach (ImportedItem item in items)
        {
            try
            {
                results.Add(await TakeAsync(item));
                bool isImported = results[^1].Outcome != ImportOutcome.Differs;
                if (!dryRun && (_records.Has(ImportRecords.KindOf(item), item.Name) || (isImported && !IsEmptyMapping(item))))
                    _records.Put(item, _basis, isImported);
            }
            catch (IamError error)
            {
                results.Add(ImportResult.Of(item, ImportOutcome.Lost, error.Message));
            }
        }

        return results;
    }

    // Such as a directory user who only owns keys. A later import may bring the first policies.
    private static bool IsEmptyMapping(ImportedItem item)
        => DirectoryNames.IsName(item.Name) && item is ImportedUser { Policies: [] } or ImportedGroup { Policies: [] };

    private async Task LoadAsync(IdentityType kind, IEnumerable<string> names)
    {
        _wanted.UnionWith(names.Select(name => (kind, name)));
        foreach (IdentityRow row in await call.PeekAsync(kind, names))
            _named[(kind, row.Folded)] = row;
    }

    private Task<ImportResult> TakeAsync(ImportedItem item) => item switch
    {
        { OnlyWithoutLdap: true } when ldap is not null
            => throw IamError.Invalid("A MinIO with LDAP denies everything to its local users and their keys."),
        ImportedGroup group when DirectoryNames.IsName(item.Name)
            => TakeMappingAsync(group, IdentityType.IdentityGroup, group.Policies, null),
        ImportedUser { Groups: [] } user when DirectoryNames.IsName(item.Name)
            => TakeMappingAsync(user, IdentityType.IdentityUser, user.Policies, user.Login),
        ImportedPolicy policy => Task.FromResult(Take(policy)),
        ImportedGroup group => TakeAsync(group, IdentityType.IdentityGroup, group.Policies, []),
        ImportedUser user => TakeAsync(user, IdentityType.IdentityUser, user.Policies, user.Groups),
        ImportedKey key => TakeAsync(key),
        _ => throw IamError.Invalid($"{item.Name} is not an identity."),
    };

    private ImportResult Take(ImportedPolicy item)
    {
        ByteString text = PolicyActions.Checked(item.Text, PolicyKind.Identity);
        IdentityRow? old = Find(IdentityType.IdentityPolicy, item.Name);
        string? difference = old is null || PolicyTexts.AreSame(PolicyTexts.Default(old).Text.Span, text.Span) ? null
            : "The existing policy has a different document.";
        _basis = _records.BasisOf(item, old, replace);
        string local = old is null ? "" : PolicyTexts.Default(old).Text.ToStringUtf8();
        _basis.Takes("text", text.ToStringUtf8(), local, old is not null && difference is null);
        ImportResult result = Settle(item, old, difference, () =>
        {
            IdentityRow row = old?.Clone() ?? New(IdentityType.IdentityPolicy, item.Name);
            PolicyActions.Renew(row, text, call.NowMs);
            MinioOriginals.KeepPolicy(row, item.MinioPolicy);
            return row;
        });
        return result with { Note = AdminNotes.Of(item, old, result.Outcome, call.Account) };
    }

    // The source may not know yet that a user has left the directory or a group. So only the directory activates a user.
    private async Task<ImportResult> TakeMappingAsync(
        ImportedItem item, IdentityType kind, IReadOnlyList<string> policies, string? login)
    {
        if (ldap is not null && ldap.Ldap.Account != call.Account)
            throw IamError.Invalid($"The users and groups of the LDAP directory belong to account {ldap.Ldap.Account}.");
        IdentityRow? old = Find(kind, item.Name);
        var entry = new LdapEntry(item.Name[DirectoryNames.Prefix.Length..]) { Login = login ?? "", Revoked = Unconfirmed };
        IdentityRow row = old?.Clone() ?? await DirectoryRows.FindOrAddAsync(call.In(call.Account), kind, entry);
        if (Arns.Fold(row.Name) != Arns.Fold(item.Name))
            throw IamError.Invalid($"Write its name in normalized form: {row.Name}");

        // A sign-in creates a row without policies, which must not keep a Deny of the source out.
        bool isUnmapped = old is null || IsUnmapped(old);
        if (isUnmapped)
            RequireNotRemoved(kind, item.Name);
        _basis = _records.BasisOf(item, isUnmapped ? null : old, replace);
        string[] ids;
        try
        {
            ids = PolicyIds(isUnmapped ? policies : Remaining(IdentityType.IdentityPolicy, policies));
            MergePolicies(row, ids);
        }
        catch (IamError error) when (isUnmapped)
        {
            // Without a row, the person could still sign in through a group, and a Deny of this mapping would be missing.
            row.Inactive = true;
            Settle(item, null, null, () => row);
            throw IamError.Invalid($"{error.Message} It is imported as disabled. Attach its policies, and then enable it with "
                + $"'mc admin {Arns.NameOf(kind)} enable'.");
        }

        if (isUnmapped && row.Policies.Count > 0)
            old = null;
        string? difference = old is null || old.Policies.ToHashSet().SetEquals(ids)
            ? null
            : await TellAsync(IdentityType.IdentityPolicy, "policies", old.Policies, policies);
        return Settle(item, old, difference, () => row);
    }

    private static bool IsUnmapped(IdentityRow row) => row is { Policies.Count: 0, Directory.HadPolicies: false };

    private string[] PolicyIds(IEnumerable<string> policies) => Bounded(Ids(IdentityType.IdentityPolicy, policies));

    private void MergePolicies(IdentityRow row, string[] ids)
    {
        string[] merged = Bounded([.. _basis.Merge("policy", ids, row.Policies)]);
        row.Policies.Clear();
        row.Policies.AddRange(merged);
    }

    // What an administrator has removed from this store must not keep the other changes of the source from an identity.
    private IEnumerable<string> Remaining(IdentityType kind, IEnumerable<string> names)
        => names.Where(name => origin is null || restoresRemoved || Find(kind, name) is not null || !_records.Has(kind, name));

    private static string[] Bounded(string[] ids)
    {
        return ids.Length <= Attachments.AttachedMax ? ids : throw IamError.Limit(
            $"It has {ids.Length} policies, and the limit is {Attachments.AttachedMax}. Merge some of them.");
    }

    private async Task<ImportResult> TakeAsync(ImportedItem item, IdentityType kind, IReadOnlyList<string> policies, IReadOnlyList<string> groups)
    {
        if (DirectoryNames.IsName(item.Name))
            throw IamError.Invalid("The groups of a directory user come from the directory. Omit them.");
        IdentityRow? old = Find(kind, item.Name);
        string[] policyIds = PolicyIds(old is null ? policies : Remaining(IdentityType.IdentityPolicy, policies));
        string[] groupIds = Ids(IdentityType.IdentityGroup, old is null ? groups : Remaining(IdentityType.IdentityGroup, groups));
        _basis = _records.BasisOf(item, old, replace);
        IdentityRow row = old?.Clone() ?? New(kind, item.Name);
        MergePolicies(row, policyIds);
        List<string> merged = _basis.Merge("group", groupIds, row.Groups);
        if (merged.Count > GroupActions.GroupsMax)
            throw IamError.Limit(
                $"The user is in {merged.Count} groups, and the limit is {GroupActions.GroupsMax}. Merge some of the groups.");
        if (old is null && ldap is not null && kind == IdentityType.IdentityUser)
            await DirectoryRows.RequireNoLoginAsync(call, item.Name);
        string? difference = null;
        if (old is not null && !old.Policies.ToHashSet().SetEquals(policyIds))
            difference = await TellAsync(IdentityType.IdentityPolicy, "policies", old.Policies, policies);
        if (old is not null && !old.Groups.ToHashSet().SetEquals(groupIds))
            difference = $"{difference} {await TellAsync(IdentityType.IdentityGroup, "groups", old.Groups, groups)}".TrimStart();
        return Settle(item, old, difference, () =>
        {
            row.Groups.Clear();
            row.Groups.AddRange(merged);
            return row;
        });
    }

    private async Task<ImportResult> TakeAsync(ImportedKey item)
    {
        KeyActions.CheckImported(call, item.Name, item.Secret);
        ByteString policy = item.Policy is null ? ByteString.Empty : PolicyActions.Checked(item.Policy, PolicyKind.Identity);
        IdentityRow? old = _keys.GetValueOrDefault(item.Name);
        if (old is not null && old.Account != call.Account)
            throw IamError.Exists($"The access key {item.Name} of account {old.Account}");
        string owner = item.User is null ? call.Account : Ids(IdentityType.IdentityUser, [item.User])[0];

        // The user was removed and has signed in again, so the key would work without a Deny of the source.
        if (old is null && item.User is not null && Find(IdentityType.IdentityUser, item.User) is { } known && IsUnmapped(known))
            RequireNotRemoved(IdentityType.IdentityUser, item.User);
        long expires = item.Expires?.ToUnixTimeMilliseconds() ?? 0;
        string[] differences = old is null ? [] :
        [
            .. Differs(old.Owner != owner, "user"), .. Differs(!GivenUsers.HasSecret(call, old, item.Secret), "secret"), .. Differs(old.Inactive != item.Inactive, "status"),
            .. Differs(old.ExpiresMs != expires, "end"), .. Differs(!PolicyTexts.AreSame(old.Document.Span, policy.Span), "policy"),
        ];

        _basis = _records.BasisOf(item, old, replace);
        bool keepsOwner = Keeps("user", owner, old?.Owner);
        bool keepsEnd = Keeps("end", $"{expires}", $"{old?.ExpiresMs}");
        bool keepsPolicy = Keeps("policy", policy.ToStringUtf8(), old?.Document.ToStringUtf8());
        bool keepsStatus = Keeps(
            "status", $"{item.Inactive}", $"{old?.Inactive}", item.Inactive ? ImportVerdict.Take : ImportVerdict.Keep);

        // Two bytes of a hash are no help in guessing a secret. If they miss its change, the difference is a dispute.
        string print = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{item.Name}/{item.Secret}")), 0, 2);
        bool keepsSecret = Keeps("secret", print, "");
        if (!keepsSecret)
            _basis.Agree("secret", print, "");

        // It is the credential of the source, even if it was deactivated or restricted here.
        if (!dryRun && old is not null && !differences.Contains("secret") && !_records.Has(IdentityType.IdentityKey, item.Name))
            _records.Put(item, _basis, isAsInSource: false);

        // A local user, group or policy of the source may share only its name with one that administers this store.
        bool isDelegated = (old is null || differences.Intersect(["user", "secret"]).Any()) && item.User is not null
            && Find(IdentityType.IdentityUser, item.User) is { Directory: null } user
            && await _administrators.AdministersAsync(user);
        ImportResult result = Settle(item, old, differences.Length == 0 ? null : "The existing entry has a different "
            + $"{string.Join(", ", differences)}.", () =>
        {
            var holder = new IdentityRow { Id = keepsOwner ? old!.Owner : owner };
            (IdentityRow row, _) = KeyActions.New(call, holder, item.Name, item.Secret);
            (row.Inactive, row.ExpiresMs) = (keepsStatus ? old!.Inactive : item.Inactive, keepsEnd ? old!.ExpiresMs : expires);
            (row.Document, row.Secret) = (keepsPolicy ? old!.Document : policy, keepsSecret ? old!.Secret : row.Secret);
            row.Description = item.Description;
            (row.CreatedMs, row.Delegated) = (old?.CreatedMs ?? row.CreatedMs, isDelegated);
            MinioOriginals.KeepPolicy(row, keepsPolicy ? null : item.MinioPolicy);
            MinioOriginals.KeepName(row, item.MinioName);

            // A key that works again must not bring back the sessions from before it was disabled.
            row.SessionsFromMs = old?.SessionsFromMs ?? 0;
            if (old is not null && row.Inactive && call.Gate.Store.FeatureLevel >= Feature.SessionFacts)
                SessionGrounds.End(row, call.NowMs);
            return row;
        });
        result = result with { IsDisputed = result.IsDisputed && !_keys[item.Name].Inactive };
        return isDelegated && result.Outcome != ImportOutcome.Differs ? result with { Note = AdminNotes.OfKey(item) } : result;

        // True if the existing key keeps a value that differs.
        bool Keeps(string name, string source, string? local, ImportVerdict withoutFacts = ImportVerdict.Dispute)
        {
            bool isSame = old is not null && !differences.Contains(name);
            return !_basis.Takes(name, source, local ?? "", isSame, withoutFacts) && !isSame;
        }

        static string[] Differs(bool differs, string what) => differs ? [what] : [];
    }

    private ImportResult Settle(ImportedItem item, IdentityRow? old, string? difference, Func<IdentityRow> write)
    {
        if (old is null)
            RequireNotRemoved(ImportRecords.KindOf(item), item.Name);
        if (old is not null && difference is null)
            return ImportResult.Of(item, ImportOutcome.Same);
        if (old is not null && !_basis.HasTaken)
            return ImportResult.Of(item, ImportOutcome.Differs, difference) with { IsDisputed = _basis.HasDispute };
        IdentityRow row = write();
        if (!dryRun)
            call.Put(row);

        // What follows may refer to it, or have the same name.
        _administrators.Remember(row);
        if (row.Kind == IdentityType.IdentityKey)
            _keys[row.Id] = row;
        else
            _named[(row.Kind, Arns.Fold(row.Name))] = row;
        return ImportResult.Of(item, old is null ? ImportOutcome.Made : ImportOutcome.Replaced, difference)
            with { IsDisputed = _basis.HasDispute };
    }

    private IdentityRow New(IdentityType kind, string name)
    {
        int max = kind == IdentityType.IdentityUser ? 64 : 128;
        if (!IamCall.IsName(name, max))
            throw IamError.Invalid($"A name must have 1 to {max} letters, digits or characters of _+=,.@-");
        return call.New(kind, name);
    }

    private IdentityRow? Find(IdentityType kind, string name) => _named.GetValueOrDefault((kind, Arns.Fold(name)));

    // A dry run has not made what an item refers to. A real one must not leave out a policy that may deny something.
    private string[] Ids(IdentityType kind, IEnumerable<string> names)
        => [.. names.Select(name => Find(kind, name)?.Id ?? IdOfMissing(kind, name)).Distinct()];

    private string IdOfMissing(IdentityType kind, string name)
    {
        RequireNotRemoved(kind, name);
        return dryRun ? $"new {name}" : throw IamError.NoSuchEntity($"The {Arns.NameOf(kind)} {name}");
    }

    // Call it only for an identity that does not exist.
    private void RequireNotRemoved(IdentityType kind, string name)
    {
        if (!restoresRemoved && _records.Has(kind, name))
        {
            throw IamError.Invalid(
                $"The {Arns.NameOf(kind)} {name} was removed from this store after an earlier import. --replace restores it.");
        }
    }

    private async Task<string> TellAsync(IdentityType kind, string what, IEnumerable<string> ids, IReadOnlyList<string> names)
    {
        IEnumerable<string> here = (await call.FindAsync(kind, ids)).Select(row => row.Name).Concat(ids.Select(BuiltInPolicies.Find).OfType<BuiltInPolicy>().Select(policy => policy.Name));
        return $"Its {what} are {List(here)} in this store, and {List(names)} in the archive.";

        static string List(IEnumerable<string> names) => string.Join(", ", names.Order(StringComparer.OrdinalIgnoreCase)) is { Length: > 0 } list ? list : "none";
    }
}
