using Predastore.Host.Config;
using Predastore.Http.Admin.Ldap;
using Predastore.Http.Identity;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Reads MinIO's LDAP variables. Unusable ones stop the start, because the stored configuration may admit more users.
/// </summary>
internal sealed class LdapVariables(ServerVariables variables)
{
    public const string Prefix = "MINIO_IDENTITY_LDAP_";

    // MinIO lets each of these override its stored configuration.
    private static readonly string[] Restrictions =
    [
        "USER_DN_SEARCH_BASE_DN", "USER_DN_SEARCH_FILTER", "GROUP_SEARCH_BASE_DN", "GROUP_SEARCH_FILTER", "SERVER_STARTTLS",
        "SERVER_INSECURE", "TLS_SKIP_VERIFY",
    ];

    /// <summary>Null if the stored configuration stays as it is.</summary>
    /// <exception cref="StartupException">They are invalid or incomplete.</exception>
    public LdapEnvironment? Read()
    {
        if (Switch("ENABLE") == false)
            return new LdapEnvironment(null);
        if (Text("SERVER_ADDR") is not { Length: > 0 } address)
        {
            return variables.Find([.. Restrictions.Select(name => Prefix + name)]) is { } alone
                ? throw alone.Wrong($"it has no effect without {Prefix}SERVER_ADDR; give the whole configuration, or remove it")
                : null;
        }

        try
        {
            return new LdapEnvironment(ChangeOf(address));
        }
        catch (IamError error)
        {
            throw new StartupException($"the variables {Prefix}* are invalid: {error.Message}", ExitCode.Usage);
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
