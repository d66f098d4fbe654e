using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Users;
using Predastore.Http.Iam;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Ldap;

/// <summary>Carries out <see cref="LdapActions"/>.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="account">The account in which directory users are created.</param>
public sealed class LdapAdmin(Gate gate, string account)
{
    private const int RevokedMax = 1000;

    /// <summary>The actions of the area <c>ldap</c>.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        LdapActions.Set.By(SetAsync),
        LdapActions.Show.By(ShowAsync),
        LdapActions.Remove.By(RemoveAsync),
        LdapActions.Test.By(async (asked, cancel) => await TestAsync(await RequireProviderAsync(cancel), asked.User, cancel)),
        LdapActions.Sync.By(SyncAsync),
    ];

    internal IdentityRow RowOf(LdapChange change)
    {
        change.Configuration.Check(change.BindPassword);
        IdentityRow row = change.Configuration.ToRow(account);
        if (change.BindPassword.Length > 0)
            row.Secret = gate.Masters.WrapSecret(Encoding.UTF8.GetBytes(change.BindPassword));
        return row;
    }

    /// <summary>Stores a configuration; null removes the stored one.</summary>
    internal Task StoreAsync(IdentityRow? provider, IamCaller caller, CancellationToken cancel) => new IamApi(gate).RunAsync(
        caller with { Account = "" }, provider is null ? "RemoveLdap" : "SetLdap", new Dictionary<string, string>(), async call =>
        {
            IdentityRow? old = await call.PeekAsync(IdentityType.IdentityProvider, LdapProvider.Id);
            call.Target = (provider ?? old)?.Url ?? "";
            if (provider is not null)
            {
                await call.RequireLevelOfSitesAsync(Feature.Ldap, "LDAP");
                call.Put(provider);
            }
            else if (old is not null)
            {
                call.Delete(old);
            }

            return [];
        }, cancel);

    private async Task<LdapState> SetAsync(LdapChange change, AdminCaller admin, CancellationToken cancel)
    {
        IdentityRow provider = RowOf(change);
        if (!change.SkipTest && await TestAsync(provider, null, cancel) is { FailedStep: { } step, Error: var error })
            throw new AdminException(AdminFault.Refused, $"Nothing was changed, because the step '{step}' failed: {error}.");
        await StoreAsync(provider, IdentityAdmin.CallerOf(admin, account), cancel);
        return await ShowAsync(cancel);
    }

    private async Task<LdapState> ShowAsync(CancellationToken cancel)
    {
        IdentityRow? provider = await LdapProvider.FindAsync(gate.Store, cancel);
        (int users, List<string> revoked) = (0, []);
        await foreach (IdentityRow user in new LdapSync(gate).UsersAsync(cancel))
        {
            users++;
            if (user.Directory.Revoked.Length > 0 && revoked.Count < RevokedMax)
                revoked.Add($"{user.Name}: {user.Directory.Revoked}");
        }

        return new LdapState(provider is null ? null : LdapConfiguration.Of(provider), users, revoked);
    }

    private async Task<LdapSyncResult> RemoveAsync(NoArguments none, AdminCaller admin, CancellationToken cancel)
    {
        await RequireProviderAsync(cancel);
        IamCaller caller = IdentityAdmin.CallerOf(admin, account);
        await StoreAsync(null, caller, cancel);
        return await new LdapSync(gate, caller.Name).RunAsync(null, cancel);
    }

    private async Task<LdapSyncResult> SyncAsync(LdapSyncRequest asked, AdminCaller admin, CancellationToken cancel)
    {
        // It can hand the keys and policies of an administrator to another person.
        if (asked.AcceptNewIds)
            admin.Require(LdapActions.Set.Name);
        return await new LdapSync(gate, admin.Name, asked.AcceptNewIds).RunAsync(await RequireProviderAsync(cancel), cancel);
    }

    private async Task<IdentityRow> RequireProviderAsync(CancellationToken cancel)
        => await LdapProvider.FindAsync(gate.Store, cancel)
            ?? throw new AdminException(AdminFault.NotFound, LdapProvider.NotConfigured);

    private async Task<LdapTestResult> TestAsync(IdentityRow provider, string? login, CancellationToken cancel)
    {
        List<string> passed = [];
        try
        {
            LdapEntry? user = await LdapWorkers.Administration.RunAsync(provider, gate.Masters, Test, cancel, passed.Add);
            string[] groups = [.. user?.Groups.Select(group => group.Dn) ?? []];
            return new LdapTestResult([.. passed.Distinct()], null, null, user?.Dn, groups);
        }
        catch (LdapStepException error)
        {
            return new LdapTestResult([.. passed.Except([error.Step])], error.Step, error.Reason, null, []);
        }

        LdapEntry? Test(LdapDirectory directory)
        {
            directory.CheckSearches();
            if (login is null)
                return null;
            List<string> found = directory.FindDns(login);
            LdapEntry user = found is [var dn]
                ? directory.ReadUser(dn, gate.Time.GetUtcNow())
                : throw new LdapStepException("user", $"{found.Count} entries match {login}, and exactly one must");
            return user.Revoked.Length == 0 ? user : throw new LdapStepException("user", $"{user.Dn} is {user.Revoked}");
        }
    }
}
