using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Http.Admin.Ldap;

namespace Predastore.Host.Tests.Deployment.Server;

public sealed class LdapVariableSpecs
{
    private readonly List<string> _warnings = [];

    [Theory]
    [InlineData("", "ldaps://dc:636", "verify")]
    [InlineData("SERVER_ADDR=[::1] TLS_SKIP_VERIFY=on", "ldaps://[::1]:636", "unverified")]
    [InlineData("SERVER_ADDR=dc:389 SERVER_INSECURE=on", "ldap://dc:389", "off")]
    [InlineData("SERVER_INSECURE=on SERVER_STARTTLS=on", "ldap://dc:636", "verify")]
    public void Variables_should_choose_the_transport_as_in_MinIO(string given, string url, string tls)
    {
        LdapConfiguration read = Read(given)!.Change!.Configuration;
        Assert.Equal((url, tls), (read.Url, read.Tls));
        Assert.Equal(["dc=a", "dc=b"], read.UserBases);
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("SRV_RECORD_NAME=ldap", "SRV records are not supported")]
    [InlineData("SERVER_STARTTLS=maybe", "write on or off")]
    [InlineData("USER_DN_SEARCH_FILTER=(uid=*)", "with %s")]
    [InlineData("GROUP_SEARCH_BASE_DN=dc=a", "group filter")]
    [InlineData("SERVER_ADDR=", "no effect without MINIO_IDENTITY_LDAP_SERVER_ADDR")]
    public void Unusable_variable_should_stop_the_start(string given, string error)
        => Assert.Contains(error, Assert.Throws<StartupException>(() => Read(given)).Message);

    [Fact]
    public void Variable_that_restricts_nothing_should_give_a_warning()
    {
        Assert.NotNull(Read("USER_DN_ATTRIBUTES=mail"));
        Assert.Contains("USER_DN_ATTRIBUTES has no effect", Assert.Single(_warnings));
    }

    [Fact]
    public void Switch_should_turn_LDAP_off() => Assert.Equal(new LdapEnvironment(null), Read("ENABLE=off"));

    private LdapEnvironment? Read(string given)
    {
        var environment = $"{given} SERVER_ADDR=dc USER_DN_SEARCH_BASE_DN=dc=a;dc=b USER_DN_SEARCH_FILTER=(uid=%s)".Trim()
            .Split(' ').Select(word => word.Split('=', 2)).DistinctBy(pair => pair[0])
            .ToDictionary(pair => LdapVariables.Prefix + pair[0], pair => pair[1]);
        var variables = new ServerVariables(environment.GetValueOrDefault, environment.Keys);
        LdapEnvironment? read = new LdapVariables(variables).Read();
        _warnings.AddRange(variables.Unused());
        return read;
    }
}
