using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Ldap;

/// <summary>What the environment of a node says about LDAP.</summary>
/// <param name="Change">Null to switch LDAP off.</param>
public sealed record LdapEnvironment(LdapChange? Change);

/// <summary>Stores the LDAP configuration of a node's environment.</summary>
public sealed class LdapStartJob(Gate gate, string account, LdapEnvironment environment, Func<bool> isNodeReady)
    : VariableJob(Variables, isNodeReady)
{
    private const string Variables = "MINIO_IDENTITY_LDAP_*";

    /// <inheritdoc/>
    public override Job Job => JobOf("LDAP variables", JobEffects.None);

    /// <inheritdoc/>
    protected override async Task StoreAsync(CancellationToken cancel)
    {
        var admin = new LdapAdmin(gate, account);
        IdentityRow? wanted = environment.Change is { } change ? admin.RowOf(change) : null;
        if (!Equals(ContentOf(wanted), ContentOf(await LdapProvider.FindAsync(gate.Store, cancel))))
        {
            if (WasStored)
            {
                throw new ExpectedFault($"The stored LDAP configuration differs from {Variables} of this node, whose next start "
                    + "would replace it. Give all nodes the same variables, or remove them.");
            }

            if (await DirectoryRows.IsReadOnlySiteAsync(gate, cancel))
                throw new ExpectedFault(
                    $"A standby uses the primary's LDAP configuration. {Variables} applies after a failover.");
            await admin.StoreAsync(wanted, IamCaller.OfStore(account, Variables), cancel);
        }

        WasStored = true;
    }

    private object? ContentOf(IdentityRow? row)
        => row is null ? null : (row.Url, row.Ca, row.Ldap, LdapProvider.PasswordOf(row, gate.Masters));
}
