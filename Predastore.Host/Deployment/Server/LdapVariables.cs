using Predastore.Host.Config;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Identity;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Reads MinIO's LDAP variables. Unusable ones give a warning and change nothing, because earlier releases started with them.
/// </summary>
internal sealed class LdapVariables(ServerVariables variables)
{
    public const string Prefix = "MINIO_IDENTITY_LDAP_";

    /// <summary>Null if the stored configuration stays as it is.</summary>
    public LdapEnvironment? Read(List<string> warnings)
    {
        try
        {
            if (Switch("ENABLE") == false)
                return new LdapEnvironment(null);
            return Text("SERVER_ADDR") is { Length: > 0 } address ? new LdapEnvironment(ChangeOf(address)) : null;
        }
        catch (Exception error) when (error is IamError or StartupException)
        {
            warnings.Add($"the variables {Prefix}* have no effect: {error.Message}");
            return null;
        }
    }

    private LdapChange ChangeOf(string address)
    {
        bool startsTls = Switch("SERVER_STARTTLS") == true, isPlain = Switch("SERVER_INSECURE") == true && !startsTls;
        string tls = Switch("TLS_SKIP_VERIFY") == true ? "unverified" : "verify";
        string bindDn = Text("LOOKUP_BIND_DN"), password = Text("LOOKUP_BIND_PASSWORD");
        bool hasPort = address.LastIndexOf(':') > address.LastIndexOf(']');

        // MinIO's default port is 636 even without TLS, and it searches anonymously if there is no password.
        var configuration = new LdapConfiguration
        {
            Url = $"{(startsTls || isPlain ? "ldap" : "ldaps")}://{address}{(hasPort ? "" : ":636")}",
            Tls = isPlain ? "off" : tls,
            BindDn = password.Length > 0 ? bindDn : "",
            UserBases = Bases("USER_DN_SEARCH_BASE_DN"),
            UserFilter = Text("USER_DN_SEARCH_FILTER"),
            GroupBases = Bases("GROUP_SEARCH_BASE_DN"),
            GroupFilter = Text("GROUP_SEARCH_FILTER"),
        };
        if (variables.Find(Prefix + "SRV_RECORD_NAME") is { } srv)
            throw srv.Wrong($"SRV records are not supported; unset it, and name a server in {Prefix}SERVER_ADDR");
        configuration.Check(password);
        return new LdapChange { Configuration = configuration, BindPassword = password };
    }

    private string Text(string name) => variables.Find(Prefix + name)?.Text ?? "";

    private string[] Bases(string name)
        => Text(name).Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    private bool? Switch(string name)
        => variables.Find(Prefix + name) is { } given ? given.Switch ?? throw given.Wrong("write on or off") : null;
}
