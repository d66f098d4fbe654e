using Predastore.Actors.Metadata;
using Predastore.Actors.Tracing;
using Predastore.Http.Identity;
using Predastore.Http.Identity.Ldap;
using Predastore.Http.PolicyRows;
using Predastore.Http.Requests;

namespace Predastore.Http.Iam;

/// <summary>
/// Checks a name and a password against the directory, and brings the user's row up to date. Without the right password, the
/// response does not depend on whether the user exists.
/// </summary>
internal sealed class LdapSignIn(Gate gate)
{
    public const string Action = "AssumeRoleWithLDAPIdentity";

    private const int LoginCharactersMax = 256, PasswordCharactersMax = 1024;

    private readonly SignInThrottle _addresses = new(30, TimeSpan.FromSeconds(2), gate.Time);
    private readonly SignInThrottle _logins = new(5, TimeSpan.FromMinutes(1), gate.Time);

    // By DN, because the directory accepts many spellings of a login name. Invented names cannot evict these counts.
    private readonly SignInThrottle _users = new(5, TimeSpan.FromMinutes(1), gate.Time);

    /// <summary>The row of the user who may get a session.</summary>
    /// <exception cref="IamError">InvalidParameterValue, Throttling, ServiceUnavailable.</exception>
    public async Task<IdentityRow> RunAsync(IamCaller caller, IReadOnlyDictionary<string, string> form, CancellationToken cancel)
    {
        string login = form.GetValueOrDefault("LDAPUsername", "").Trim(), password = form.GetValueOrDefault("LDAPPassword", "");
        if (login.Length is 0 or > LoginCharactersMax || password.Length is 0 or > PasswordCharactersMax)
            throw Refused(
                $"LDAPUsername needs 1 to {LoginCharactersMax} characters, and LDAPPassword 1 to {PasswordCharactersMax}.");
        string address = SignInThrottle.KeyOf(caller.From);
        RequireUnthrottled(login, address);
        IdentityRow provider = await LdapProvider.FindAsync(gate.Store, cancel) ?? throw Refused(LdapProvider.NotConfigured);
        try
        {
            // A client that disconnects must not cancel the count of its failure.
            LdapEntry entry = await LdapWorkers.SignIns.RunAsync(
                provider, gate.Masters, directory => Authenticate(directory, login, password, address), gate.Closing);
            IamCaller writer = IamCaller.OfStore(provider.Ldap.Account, DirectoryNames.Of(entry.Dn));
            writer = writer with { From = caller.From, RequestId = caller.RequestId };
            object?[] result = await new IamApi(gate).RunAsync(
                writer, Action, new Dictionary<string, string>(), async call => [await RecordAsync(call, entry)], cancel);
            return result[0] as IdentityRow ?? throw (IamError)result[0]!;
        }
        catch (IamError error) when (error is { Code: IamError.LimitExceeded, IsStoreLimit: false })
        {
            throw IamError.Limit($"{DirectoryRows.TooManyGroups}.");
        }
        catch (LdapStepException error)
        {
            RequestTrace.Current?.Denial = error.Message;
            throw new IamError("ServiceUnavailable", 503,
                $"The LDAP directory is unavailable (step '{error.Step}'). 's3d admin ldap test' shows an administrator why.");
        }
    }

    private static IamError Refused(string message) => new("InvalidParameterValue", 400, message);

    // Returns the row or the refusal. A known user's row is updated in both cases, because the user's keys depend on it.
    private static async Task<object> RecordAsync(IamCall call, LdapEntry entry)
    {
        IdentityRow user = await DirectoryRows.FindOrAddAsync(call, IdentityType.IdentityUser, entry);
        call.Target = Arns.Of(user);
        List<IdentityRow> groups = await call.FindAsync(IdentityType.IdentityGroup, user.Groups);
        IamError? refusal = null;
        if (user.Directory.Revoked == LdapEntry.Replaced)
            refusal = Refused($"The user {entry.Dn} was {LdapEntry.Replaced}. {DirectoryRows.AfterReplacement}");
        else if (new PrincipalBuilder(groups).IsDisabled(user))
            refusal = Refused($"The user {entry.Dn} is {(user.Directory.Revoked is [_, ..] why ? why : "disabled")}.");
        else if (!groups.Append(user).Any(DirectoryRows.HasPolicy))
            refusal = Refused($"No policy is attached to {entry.Dn} or to one of its groups. Ask an administrator for access.");

        // Somebody without access gets no row.
        if (refusal is not null && user.Changed == 0)
            throw refusal;
        if (call.Change is not null && await DirectoryRows.IsReadOnlySiteAsync(call.Gate, call.Cancel))
        {
            throw refusal ?? new IamError("ServiceUnavailable", 503,
                "This site is read-only, so it cannot record a new user or changed groups. Sign in at the primary site first.");
        }

        return (object?)refusal ?? user;
    }

    private LdapEntry Authenticate(LdapDirectory directory, string login, string password, string address)
    {
        // Other attempts may have failed while this one was queued.
        RequireUnthrottled(login, address);
        if (directory.FindDns(login) is [var dn] && !_users.IsBlocked(dn))
        {
            if (directory.HasPassword(dn, password))
                return directory.ReadUser(dn, gate.Time.GetUtcNow());
            _users.CountFailure(dn);
        }

        _logins.CountFailure(Arns.Fold(login));
        _addresses.CountFailure(address);
        throw Refused("The user name or the password is wrong.");
    }

    private void RequireUnthrottled(string login, string address)
    {
        if (_addresses.IsBlocked(address) || _logins.IsBlocked(Arns.Fold(login)))
            throw new IamError("Throttling", 429, "Too many sign-ins have failed. Try again in a minute.");
    }
}
