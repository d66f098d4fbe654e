using Predastore.Cluster.Tests.Harness;

namespace Predastore.Cluster.Tests.Formation;

public sealed class OwnAddressSpecs
{
    [SkippableFact]
    public async Task Host_should_find_itself_in_the_list_although_every_address_can_be_bound()
    {
        string[] isolated =
        [
            "unshare", "--net", "sh", "-ec",
            "ip link set lo up; ip address add 192.0.2.2/32 dev lo; echo 1 > /proc/sys/net/ipv4/ip_nonlocal_bind; exec \"$@\"",
            "sh",
        ];
        Skip.IfNot(await S3dProcess.CanRunAsync([.. isolated, "true"]), "It needs root and iproute2.");
        using var hosts = new ServerHosts();
        hosts.Variables[ServerHosts.SecretVariable] = ServerHosts.Secret;
        string[] words = ["server", .. Enumerable.Range(1, 3).Select(host => $"http://192.0.2.{host}{hosts.Data(host)}")];
        hosts.StartLine(2, words, null, isolated);
        await hosts.UntilAsync(() => hosts[2].HasExited || Directory.Exists(hosts.Data(2)), "its directory");
        Assert.False(hosts[2].HasExited, hosts.Tails);
    }
}
