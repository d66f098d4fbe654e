using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Shards;

namespace Predastore.Http.Minio;

/// <summary>Policies, groups, users and service accounts of MinIO.</summary>
internal sealed class MinioIdentities
{
    private const int UserNameMax = 64;
    private const int NameMax = 128;
    private const string Disabled = "disabled";

    /// <summary>MinIO calls a user of OpenID Connect by a hash of his issuer and name.</summary>
    private const int OpenIdNameLength = 43;

    private readonly MinioImport _import;
    private readonly string? _root;
    private readonly DateTimeOffset _now;
    private readonly string _archive;
    private readonly Dictionary<string, ArchiveFile> _files = [];
    private readonly Dictionary<string, JsonElement> _policies;
    private readonly Dictionary<string, MinioGroup> _groups;
    private readonly Dictionary<string, MinioUser> _users;
    private readonly ILookup<string, string> _groupsOf;
    private readonly MinioNames _policyNames, _groupNames, _userNames;
    private bool _hasDirectory;

    public MinioIdentities(MinioImport import, string archive, IEnumerable<ArchiveFile> files, string? root, DateTimeOffset now)
    {
        (_import, _archive, _root, _now) = (import, archive, root, now);
        foreach (ArchiveFile file in files)
        {
            if (!_files.TryAdd(file.Name, file))
                throw new MinioArchiveException(
                    $"{archive}: it has two files {file.Name}, {_files[file.Name].Path} and {file.Path}. Pack only one export.");
        }

        _policies = Read("policies.json", MinioJson.Default.DictionaryStringJsonElement);
        _groups = Read("groups.json", MinioJson.Default.DictionaryStringMinioGroup);
        _users = Read("users.json", MinioJson.Default.DictionaryStringMinioUser);
        _groupsOf = _groups.SelectMany(group => (group.Value.Members ?? []).Distinct(), (group, member) => (member, group.Key)).ToLookup(pair => pair.member, pair => pair.Key);
        _policyNames = new MinioNames(import, "policy", _policies.Keys, NameMax);
        _groupNames = new MinioNames(import, "group", _groups.Keys, NameMax);
        _userNames = new MinioNames(import, "user", _users.Keys, UserNameMax);
    }

    public void Read()
    {
        Dictionary<string, MinioMapping> ofGroups = ReadMappings("group"), ofUsers = ReadMappings("user");
        Dictionary<string, MinioMapping> ofSessions = ReadMappings("stsuser");
        Dictionary<string, MinioServiceAccount> accounts =
            Read("svcaccts.json", MinioJson.Default.DictionaryStringMinioServiceAccount);
        var directory = new MinioDirectory([.. accounts.Values.Where(account => !_users.ContainsKey(account.Parent ?? ""))]);
        Dictionary<string, string?> ldapUsers = directory.PoliciesOf(_import, "user", ofSessions);
        Dictionary<string, string?> ldapGroups =
            directory.PoliciesOf(_import, "group", ofGroups.Where(pair => !_groups.ContainsKey(pair.Key)));
        foreach (string name in directory.Logins.Keys)
            ldapUsers.TryAdd(name, null);
        _hasDirectory = ldapUsers.Count + ldapGroups.Count > 0;
        if (_hasDirectory && _users.Count > 0)
        {
            _import.Lose("user", "(local users)", "MinIO has both local and LDAP users, and accepts only one kind. "
                + "The local users are imported unless LDAP is configured in Predastore. If MinIO used LDAP, remove them");
        }

        var made = new HashSet<string>();
        foreach ((string name, JsonElement policy) in _policies.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (TextOf("policy", name, policy, out string? original) is not { } text)
                continue;
            _import.Add(new ImportedPolicy { Name = _policyNames[name], Text = text, MinioPolicy = original });
            made.Add(name);
        }

        foreach (string name in _groups.Keys.Order(StringComparer.Ordinal))
        {
            if (_groups[name].Status is Disabled)
                _import.Lose("group", name,
                    "It is disabled, and is imported as enabled. The keys of its members are deactivated instead");
            _import.Add(new ImportedGroup { Name = _groupNames[name], Policies = PoliciesOf("group", name, ofGroups.GetValueOrDefault(name)?.Policy) });
        }

        foreach ((string name, MinioUser user) in _users.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            string[] policies = PoliciesOf("user", name, $"{ofUsers.GetValueOrDefault(name)?.Policy},{user.Policy}");
            string here = _userNames[name];
            string[] groups = [.. _groupsOf[name].Select(group => _groupNames[group])];
            AddLocal(new ImportedUser { Name = here, Policies = policies, Groups = groups });
            if (user.SecretKey is { } secret)
                AddLocal(new ImportedKey { Name = name, User = here, Secret = secret, Inactive = IsOff(name) });
            else
                _import.Lose("key", name, "It has no secret key in the archive");
        }

        foreach ((string name, string? policies) in ldapGroups)
            _import.Add(new ImportedGroup { Name = name, Policies = PoliciesOf("group", name, policies) });
        foreach ((string name, string? policies) in ldapUsers)
        {
            string? login = directory.Logins.GetValueOrDefault(name);
            _import.Add(new ImportedUser { Name = name, Policies = PoliciesOf("user", name, policies), Login = login });
        }

        foreach ((string id, MinioServiceAccount account) in accounts.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            Take(id, account);
        TellMappings("group", ofGroups.Keys.Except(_groups.Keys).Where(name => MinioDirectory.NameOf(name) is null));
        TellMappings("user", ofUsers.Keys.Except(_users.Keys));
        TellMappings("user", ofSessions.Keys.Where(name => MinioDirectory.NameOf(name) is null));
        _import.NameHolders();

        void AddLocal(ImportedItem item) => _import.Add(item with { OnlyWithoutLdap = _hasDirectory });

        Dictionary<string, MinioMapping> ReadMappings(string kind)
            => Read($"{kind}_mappings.json", MinioJson.Default.DictionaryStringMinioMapping);

        string[] PoliciesOf(string kind, string name, string? list)
        {
            string[] names = [.. (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Distinct()];
            if (names.Except(made).ToArray() is { Length: > 0 } missing)
                _import.Lose(kind, name, $"Its policies {string.Join(", ", missing)}: they are not in the archive, or do not carry over");
            return [.. names.Where(made.Contains).Select(policy => _policyNames[policy])];
        }
    }

    private void Take(string id, MinioServiceAccount account)
    {
        string parent = account.Parent ?? "";
        DateTimeOffset? expires = account.Expiration is { } end && end > DateTimeOffset.UnixEpoch ? end : null;

        // MinIO does not list its root as a user. So a user of that name is somebody else, and must not get root keys.
        bool isLocal = _users.ContainsKey(parent);
        string? user = isLocal ? _userNames[parent] : MinioDirectory.OwnerOf(account);
        bool isOfRoot = parent.Length > 0 && parent == _root && user is null;
        if (!isOfRoot && user is null && account.SecretKey is not null)
            _import.KeysWithoutUser.Add((id, account.SecretKey, parent));
        if (!isOfRoot && user is null)
            _import.Lose("key", id, $"It belongs to {parent}, {Explain(parent, account)}");
        else if (expires <= _now)
            _import.Lose("key", id, $"It expired at {expires:yyyy-MM-dd HH:mm:ss'Z'}");
        else if (account.SecretKey is not { } secret)
            _import.Lose("key", id, "It has no secret key in the archive");
        else if (account.SessionPolicy is null && account.Claims?.GetValueOrDefault("sa-policy") is { ValueKind: JsonValueKind.String } policy && policy.GetString() == "embedded-policy")
            _import.Lose("key", id, "It has fewer permissions than its user, and the archive does not say which");
        else
            _import.Add(new ImportedKey
            {
                Name = id,
                User = user,
                OnlyWithoutLdap = isLocal && _hasDirectory,
                Secret = secret,
                Inactive = account.Status == "off" || (isLocal && IsOff(parent)),
                Description = string.Join(MinioOriginals.AfterName, new[] { account.Name, account.Description }.Where(text => !string.IsNullOrWhiteSpace(text))),
                Expires = expires,
                Policy = BoundOf(id, account.SessionPolicy, isOfRoot, out string? original),
                MinioPolicy = original,
                MinioName = account.Name ?? "",
            });
    }

    private string? BoundOf(string id, JsonElement? policy, bool isOfRoot, out string? original)
    {
        original = null;
        return policy is not { } bound || MinioPolicy.IsEmpty(bound)
            ? null
            : TextOf("key", id, bound, out original, isOfRoot) ?? MinioPolicy.Nothing;
    }

    private string? TextOf(string kind, string name, JsonElement policy, out string? original, bool isOfRoot = false)
    {
        var conversion = new MinioPolicy { HasDirectory = _hasDirectory, IsImport = true };
        string? text = conversion.Convert(policy);

        // The original of a policy that has lost a statement would hide that loss from whoever reads it.
        original = text is not null && conversion.Losses.Count == 0 && MinioOriginals.Fits(policy.GetRawText())
            ? policy.GetRawText()
            : null;
        foreach (string loss in conversion.Losses.Union(conversion.Remarks).Concat(conversion.AdminRemarks))
            _import.Lose(kind, name, loss);
        if (isOfRoot && conversion.AllowsAdmin)
            _import.Lose(kind, name, MinioAdminRights.NotForRootKeys);
        if (text is null && kind == "policy")
            _import.Lose(kind, name, "None of its statements carries over");
        return text;
    }

    // MinIO refuses everything that members of a disabled group ask for.
    private bool IsOff(string user)
        => _users[user].Status is Disabled or "off" || _groupsOf[user].Any(group => _groups[group].Status is Disabled);

    private static string Explain(string parent, MinioServiceAccount account)
        => parent.Contains('=', StringComparison.Ordinal) ? "but was not issued through LDAP. "
            + "Create a user and a new key"
            : parent.Length == OpenIdNameLength || account.Claims?.ContainsKey("iss") == true ? "an OpenID Connect user: in "
                + "Predastore such users get role sessions. Create a user and a new key"
            : "who is not in the archive. "
                + $"If this is the root user of MinIO, add --root-user {ShellText.Word(parent)}, "
                + "which gives the key full access to the account";

    private void TellMappings(string kind, IEnumerable<string> names)
    {
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            _import.Lose(kind, name, MinioDirectory.NameOf(name) is not null
                ? "MinIO ignores this mapping, which it stores among those of local users. "
                    + "If it should apply, use 'mc idp ldap policy attach'"
                : "Policies are mapped to this name, which is not a user or group in the archive. "
                    + "If it comes from OpenID Connect, attach the policies to a role");
        }
    }

    private Dictionary<string, T> Read<T>(string name, JsonTypeInfo<Dictionary<string, T>> form)
    {
        if (_files.TryGetValue(name, out ArchiveFile? file))
            return MinioJson.Read(_archive, file, form).Where(pair => pair.Value is not null).ToDictionary();
        _import.Lose("file", name, "It is not in the archive, so nothing of it carries over");
        return [];
    }
}
