using System.Net.Sockets;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Plans;
using Predastore.Host.Tests.Config;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class PreflightSpecs
{
    [Fact]
    public async Task Name_of_another_node_without_an_address_should_be_a_warning()
    {
        ClusterFile file = ClusterFile.Parse(Sample.Three, "/etc/p/x.toml");
        NodePlan[] node = [Sample.PlanOf(file)];
        string unknown = file.HostOf(3);

        IReadOnlyList<string> warnings = await Preflight.FindUnknownNamesAsync(
            node, (name, _) => name == unknown ? Task.FromException(new SocketException((int)SocketError.HostNotFound)) : Task.CompletedTask, CancellationToken.None);

        Assert.StartsWith($"the hostname {unknown} of node 3 does not resolve", Assert.Single(warnings));
        Assert.Contains("correct it in /etc/p/x.toml", warnings[0]);
    }
}
