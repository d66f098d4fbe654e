using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Ldap;

/// <summary>
/// One comparison of all directory users and groups with the directory. It deletes nothing. A user whose lookup fails stays as
/// before, and does not keep the others from being compared.
/// </summary>
/// <param name="gate">The services of the node.</param>
/// <param name="who">The name in the audit trail.</param>
/// <param name="acceptsNewIds">True to take an entry with a new UUID for the same person or group.</param>
internal sealed class LdapSync(Gate gate, string who = "LDAP sync", bool acceptsNewIds = false)
{
    private const int RowsPerConnection = 100;

    private readonly Dictionary<string, DirectoryGroups> _groups = [];
    private int _checked, _changed;
    private string? _error;

    /// <summary>The users to compare; null for all, and the groups.</summary>
    public IReadOnlyList<IdentityRow>? Only { get; init; }

    /// <summary>The directory users of all accounts, since an import can name any account.</summary>
    public IAsyncEnumerable<IdentityRow> UsersAsync(CancellationToken cancel) => gate.Store.FeatureLevel < Feature.Ldap
        ? AsyncEnumerable.Empty<IdentityRow>()
        : gate.Store.ListIdentitiesAsync(new ListIdentities { Kind = IdentityType.IdentityAccount }, cancel).Select(row => row.Id)
            .Union(gate.Identities.File.Accounts.Select(account => account.Id).ToAsyncEnumerable())
            .SelectMany(account => DirectoryNames.UsersAsync(gate.Store, account, cancel));

    /// <summary>Compares the users. Without a configuration, it revokes those whom a directory has confirmed before.</summary>
    public async Task<LdapSyncResult> RunAsync(IdentityRow? provider, CancellationToken cancel)
    {
        try
        {
            // Without users, too, an outage must show in the status.
            if (provider is not null)
                await LdapWorkers.Administration.RunAsync(provider, gate.Masters, CheckSearches, cancel);
            if (provider is not null && _error is null && Only is null && gate.Store.FeatureLevel >= Feature.LdapGroupIds)
                await CompareGroupsAsync(provider, cancel);
            await foreach (IdentityRow[] users in (Only?.ToAsyncEnumerable() ?? UsersAsync(cancel)).Chunk(RowsPerConnection))
            {
                for (var waiting = new Queue<IdentityRow>(users); waiting.Count > 0;)
                {
                    List<(IdentityRow, LdapEntry)> found = provider is null
                        ? WithoutDirectory(waiting.Dequeue())
                        : await LdapWorkers.Administration.RunAsync(provider, gate.Masters, one => Read(one, waiting), cancel);
                    foreach ((IdentityRow user, LdapEntry entry) in found)
                        await RecordAsync(user, entry, cancel);
                }
            }
        }
        catch (LdapStepException error)
        {
            _error = error.Message;
        }

        return new LdapSyncResult(_checked, _changed, _error);
    }

    private bool CheckSearches(LdapDirectory directory)
    {
        directory.CheckSearches(needsGroups: false);
        _error ??= directory.GroupFault;
        return true;
    }

    // A failure must not keep the users from being compared.
    private async Task CompareGroupsAsync(IdentityRow provider, CancellationToken cancel)
    {
        DirectoryGroups groups = await DirectoryGroups.ReadAsync(gate.Store, provider.Ldap.Account, cancel);
        try
        {
            foreach (IdentityRow[] rows in groups.Rows.Chunk(RowsPerConnection))
            {
                LdapEntry[] entries = await LdapWorkers.Administration.RunAsync(
                    provider, gate.Masters, one => Array.ConvertAll(rows, row => groups.Locate(one, row, acceptsNewIds)), cancel);
                foreach ((IdentityRow row, LdapEntry entry) in rows.Zip(entries))
                    await WriteAsync(row, entry, cancel);
            }
        }
        catch (Exception error) when (error is LdapStepException or IamError)
        {
            _error ??= error.Message.TrimEnd('.');
        }
    }

    private List<(IdentityRow, LdapEntry)> WithoutDirectory(IdentityRow user)
    {
        if (user.Directory.EntryId.Length > 0)
            return [(user, new LdapEntry(user.Directory.Dn) { Revoked = "suspended, because LDAP is no longer configured" })];
        _error = "Imported directory users cannot be checked until LDAP is configured with 's3d admin ldap set'";
        return [];
    }

    // Stops at the first failure, because the connection may be broken.
    private List<(IdentityRow, LdapEntry)> Read(LdapDirectory directory, Queue<IdentityRow> waiting)
    {
        // A fault that hits everybody ends the sync, instead of costing a timeout for each user.
        if (_error is not null)
            CheckSearches(directory);
        List<(IdentityRow, LdapEntry)> found = [];
        while (waiting.TryDequeue(out IdentityRow? user))
        {
            try
            {
                found.Add((user, directory.ReadUser(user.Directory.Dn, gate.Time.GetUtcNow(), user.Directory)));
            }
            catch (LdapStepException error)
            {
                _error ??= $"{error.Message} (for {user.Name})";
                break;
            }
        }

        _error ??= directory.GroupFault;
        return found;
    }

    private async Task RecordAsync(IdentityRow user, LdapEntry entry, CancellationToken cancel)
    {
        _checked++;
        if (!acceptsNewIds && entry.Replaces(user))
            entry = new LdapEntry(user.Directory.Dn) { Revoked = LdapEntry.Replaced };
        try
        {
            if (await TryWriteAsync(user, entry, cancel))
                return;
            _error ??= $"{DirectoryRows.TooManyGroups} (for {user.Name})";

            // As after a failed group search: new groups must not keep a user in one that they have left.
            IEnumerable<LdapEntry> kept = entry.Groups.IntersectBy(
                user.Directory.Groups.Select(DistinguishedName.Fold), group => DistinguishedName.Fold(group.Dn));
            if (user.Directory.Revoked.Length == 0)
                await TryWriteAsync(user, entry with { Groups = [.. kept] }, cancel);
        }
        catch (IamError error)
        {
            _error ??= $"{error.Message.TrimEnd('.')} (for {user.Name})";
        }
    }

    // False if the row would be too large.
    private async Task<bool> TryWriteAsync(IdentityRow user, LdapEntry entry, CancellationToken cancel)
    {
        try
        {
            if (!_groups.ContainsKey(user.Account))
                _groups[user.Account] = await DirectoryGroups.ReadAsync(gate.Store, user.Account, cancel);
            _changed += await WriteAsync(user, entry, cancel) ? 1 : 0;
            return true;
        }
        catch (IamError error) when (error.Code == IamError.LimitExceeded)
        {
            return false;
        }
    }

    // True if the row has changed.
    private async Task<bool> WriteAsync(IdentityRow row, LdapEntry entry, CancellationToken cancel)
    {
        bool isUser = row.Kind == IdentityType.IdentityUser;
        return await new IamApi(gate).RunAsync(
            IamCaller.OfStore(row.Account, who), isUser ? "SyncLdapUser" : "SyncLdapGroup", new Dictionary<string, string>(),
            UpdateAsync, cancel) is [true];

        async Task<object?[]> UpdateAsync(IamCall call)
        {
            call.Target = $"{Arns.Of(row)} {entry.Revoked}".TrimEnd();

            // A sign-in may have recorded a newer state meanwhile.
            if (await call.FindAsync(row.Kind, [row.Id]) is [var now] && now.Name == row.Name
                && now.Directory.Equals(row.Directory))
            {
                await (isUser
                    ? DirectoryRows.UpdateAsync(call, now, entry, _groups[row.Account])
                    : DirectoryRows.UpdateGroupAsync(call, now, entry));
            }

            return [call.Change is not null];
        }
    }
}
