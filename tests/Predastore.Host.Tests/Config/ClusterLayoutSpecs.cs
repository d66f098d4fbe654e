using Predastore.Host.Config;
using Xunit;

namespace Predastore.Host.Tests.Config;

public sealed class ClusterLayoutSpecs
{
    [Theory]
    [InlineData(1, 1, 1, 0, 1, 0)]
    [InlineData(1, 4, 2, 2, 1, 0)]
    [InlineData(2, 1, 1, 1, 2, 0)]
    [InlineData(2, 5, 2, 2, 2, 0)]
    [InlineData(3, 1, 2, 1, 3, 1)]
    [InlineData(3, 2, 4, 2, 3, 1)]
    [InlineData(3, 8, 4, 2, 3, 1)]
    [InlineData(4, 1, 2, 2, 3, 1)]
    [InlineData(5, 1, 3, 2, 5, 2)]
    [InlineData(7, 2, 5, 2, 5, 2)]
    [InlineData(10, 1, 8, 2, 5, 2)]
    [InlineData(40, 12, 8, 3, 5, 2)]
    public void Layout_should_survive_what_so_many_hosts_can(int hosts, int disks, int data, int parity, int replicas, int spared)
    {
        ClusterLayout layout = ClusterLayout.For(hosts, disks);

        Assert.Equal(new ClusterLayout(data, parity, replicas), layout);
        Assert.Equal(spared, layout.HostsSpared(hosts, disks));
    }

    [Theory]
    // Two shards on each host: one host down takes both parity shards, and with three hosts two disks are left for writes.
    [InlineData(4, 2, 3, 2, 1)]
    [InlineData(1, 2, 3, 1, 0)]
    [InlineData(3, 0, 3, 1, 0)]
    [InlineData(2, 2, 2, 4, 0)] // Two hosts and a witness: an upload needs both hosts.
    public void Chosen_layout_should_be_judged_by_its_own_numbers(int data, int parity, int hosts, int disks, int spared) =>
        Assert.Equal(spared, new ClusterLayout(data, parity, 3).HostsSpared(hosts, disks));

    [Fact]
    public void Explanation_should_name_what_is_lost()
    {
        Assert.Contains("only to try", Explain(1, 1));
        Assert.Contains("but not of the host", Explain(1, 3));
        Assert.Contains("requests fail while a host is down", Explain(2, 1));
        Assert.Contains("while one host is down, whichever it is. Objects take 1.5 times their size.", Explain(3, 1));
        Assert.Contains("while 2 hosts are down", Explain(5, 1));

        static string Explain(int hosts, int disks) => ClusterLayout.For(hosts, disks).Explain(hosts, disks);
    }
}
