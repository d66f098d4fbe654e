using Predastore.Cluster.Tests.Harness;
using Xunit.Abstractions;

namespace Predastore.Cluster.Tests.WebConsole;

/// <summary>Chromium watches the console of a server that loses a disk, and manages its alert targets.</summary>
[Collection(HostInterfaces.Name)]
public sealed class ProblemTourSpecs(ITestOutputHelper output)
{
    [SkippableFact]
    public async Task Console_should_show_a_failed_disk_on_every_page_until_it_is_acknowledged()
    {
        Tour.RequireBrowser();
        using var server = new OneServer();
        await server.StartAsync(server["disk1"], server["disk2"], server["disk3"]);
        await server.Hosts.ConfirmKeyAsync();

        await Tour.PlayAsync("tour-problems.mjs", server, output);
    }
}
