using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.Requests;

namespace Predastore.Http.Admin.Ldap;

/// <summary>What the environment of a node says about LDAP.</summary>
/// <param name="Change">Null to switch LDAP off.</param>
public sealed record LdapEnvironment(LdapChange? Change);

/// <summary>
/// Stores the LDAP configuration of a node's environment, once for each start. Afterwards it only reports a difference, so that
/// nodes with different variables do not overwrite each other for ever.
/// </summary>
public sealed class LdapStartJob(Gate gate, string account, LdapEnvironment environment, Func<bool> isNodeReady)
{
    private const string Variables = "MINIO_IDENTITY_LDAP_*";

    // A node that has just started cannot write at once. But a full disk or an unfinished upgrade must not keep it unready.
    private const int QuickAttempts = 30;

    private bool _wasStored;
    private long _attempts;

    /// <summary>True during the first attempts. A sign-in would not find the configuration yet.</summary>
    public bool IsPending => !_wasStored && _attempts < QuickAttempts;

    /// <summary>The job. It fails while the variables are not in force.</summary>
    public Job Job => new("LDAP variables", JobEffects.None, TimeSpan.FromMilliseconds(100), RoundAsync)
    {
        Tolerates = error => error is StoreException,
    };

    private async Task RoundAsync(JobRound round)
    {
        if (IsPending && !isNodeReady())
            return;
        try
        {
            await StoreAsync(round.Cancel);
        }
        catch (IamError error)
        {
            throw new ExpectedFault($"{Variables} is not in force yet. {error.Message}");
        }
        finally
        {
            _attempts++;
            round.Pause = IsPending ? null : TimeSpan.FromSeconds(_wasStored ? 30 : 2);
        }
    }

    private async Task StoreAsync(CancellationToken cancel)
    {
        var admin = new LdapAdmin(gate, account);
        IdentityRow? wanted = environment.Change is { } change ? admin.RowOf(change) : null;
        if (!Equals(ContentOf(wanted), ContentOf(await LdapProvider.FindAsync(gate.Store, cancel))))
        {
            if (_wasStored)
            {
                throw new ExpectedFault($"The stored LDAP configuration differs from {Variables} of this node, whose next start "
                    + "would replace it. Give all nodes the same variables, or remove them.");
            }

            if (await DirectoryRows.IsReadOnlySiteAsync(gate, cancel))
                throw new ExpectedFault(
                    $"A standby uses the primary's LDAP configuration. {Variables} applies after a failover.");
            await admin.StoreAsync(wanted, IamCaller.OfStore(account, Variables), cancel);
        }

        _wasStored = true;
    }

    private object? ContentOf(IdentityRow? row)
        => row is null ? null : (row.Url, row.Ca, row.Ldap, LdapProvider.PasswordOf(row, gate.Masters));
}
