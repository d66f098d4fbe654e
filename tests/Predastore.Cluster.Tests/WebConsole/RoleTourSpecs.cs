using Predastore.Cluster.Tests.Harness;
using Predastore.Testing;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>Administrators, teams and plain users sign in with Chromium: with keys, through slapd, and with OpenID.</summary>
[Collection(HostInterfaces.Name)]
public sealed class RoleTourSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Console_should_show_each_person_only_what_they_may_use()
    {
        Tour.RequireBrowser();
        using Slapd directory = await Slapd.StartAsync();
        using var server = new OneServer();
        foreach ((string name, string value) in directory.Variables)
            server.Variables[name] = value;
        await server.StartAsync(server["data"]);
        await server.Hosts.ConfirmKeyAsync();

        await Tour.PlayAsync("tour-roles.mjs", server, output);
    }
}
