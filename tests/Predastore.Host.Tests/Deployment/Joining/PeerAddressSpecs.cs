using System.Net;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Tests.Config;

namespace Predastore.Host.Tests.Deployment.Joining;

public sealed class PeerAddressSpecs
{
    [Theory]
    [InlineData("Host1", "host1:6661")]
    [InlineData("host1:7000", "host1:7001")]
    [InlineData("http://host1:9000/", "host1:6661")]
    [InlineData("https://[FD00:0::1]:9000", "[fd00::1]:6661")]
    [InlineData("fd00::1:7000", "[fd00::1:7000]:6661")]
    [InlineData("[fd00::01]", "[fd00::1]:6661")]
    [InlineData("[::ffff:192.0.2.1]:7000", "192.0.2.1:7001")]
    public void Join_should_name_the_membership_port(string text, string contact)
        => Assert.Equal(contact, $"{JoinAddress.Parse(text, 9000)}");

    [Theory]
    [InlineData("host1:9000", "S3 port")]
    [InlineData("host1:65535", "not an address")]
    [InlineData(":7000", "not an address")]
    [InlineData("[::]:7000", "wildcard")]
    [InlineData("fe80::1%1", "link-local")]
    public void Join_should_refuse_what_names_no_member(string text, string why)
        => Assert.Contains(why, Assert.Throws<StartupException>(() => JoinAddress.Parse(text, 9000)).Message);

    [Fact]
    public void Every_spelling_of_an_address_should_be_the_same_host()
    {
        var random = new Random(6);
        for (int round = 0; round < 200; round++)
        {
            string spelled = "FD00" + string.Concat(
                Enumerable.Range(0, 7).Select(_ => $":{random.Next(2) * random.Next(1 << 16):X4}"));
            var contact = new HostPort($"{IPAddress.Parse(spelled)}", 6661 + random.Next(2));

            Assert.Equal(contact, JoinAddress.Parse($"[{spelled}]:{contact.Port - 1}", 9000));
            Assert.Equal(contact, JoinAddress.Parse(JoinAddress.Format(contact), 9000));
            Assert.Equal(
                ["h", contact.Host], HostList.Parse(["http://h/a", $"http://[{spelled}]/a", $"http://[{contact.Host}]/b"]).Hosts);
        }
    }

    [Fact]
    public void Node_without_a_replica_should_have_its_own_control_port()
    {
        const string Entry = "\n[[storage]]\nid = 4\nhost = \"[0::01]\"\nport = 7002\npath = \"d\"\ncontrol_port = 7000\n";
        var file = ClusterFile.Parse(Sample.Three + Entry, "x.toml");

        Assert.Equal(new HostPort("::1", 7000), file.ControlOf(4));
        Assert.Equal("[::1]:7000", ClusterFileKeys.ControlOf(file.SharedKeys(), 4));
    }
}
