namespace Predastore.Http.Identity.Ldap;

/// <summary>The directory gave no complete response. Nothing may be concluded about any user from that.</summary>
internal sealed class LdapStepException(string step, string reason) : Exception($"The LDAP step '{step}' failed: {reason}")
{
    public string Step => step;

    public string Reason => reason;
}
