using Predastore.Host.Config;
using Predastore.Host.Tests.Config;
using Xunit;

namespace Predastore.Host.Tests.Monitoring;

public sealed class MetricsAddressSpecs
{
    private const string Table = "\n[metrics]\nport = 9100\n";

    [Theory]
    [InlineData(null, null, "", null)]
    [InlineData(null, null, Table, "127.9.9.2:9100")]
    [InlineData(null, null, "\n[metrics]\n", "127.9.9.2:9464")]
    [InlineData(null, null, Table + "bind = \"0.0.0.0\"\n", "0.0.0.0:9100")]
    [InlineData(null, "9200", Table, "127.9.9.2:9200")]
    [InlineData("9300", "9200", Table, "127.9.9.2:9300")]
    [InlineData("10.0.0.1:9300", null, "", "10.0.0.1:9300")]
    [InlineData("[::1]:9300", null, "", "[::1]:9300")]
    [InlineData("off", "9200", Table, null)]
    public void Flag_should_win_over_variable_and_variable_over_file(string? flag, string? variable, string table, string? expected)
    {
        ClusterFile file = ClusterFile.Parse(Sample.Three + table, "x.toml");

        Assert.Equal(expected, MetricsAddress.Find(file, 2, flag, name => name == "S3D_METRICS" ? variable : null)?.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("0")]
    [InlineData("65536")]
    [InlineData("host:")]
    [InlineData("http://a:9100")]
    public void What_is_no_address_should_be_refused(string flag) => Assert.Contains(
        "--metrics", Assert.Throws<StartupException>(() => MetricsAddress.Find(ClusterFile.Parse(Sample.Three, "x.toml"), 1, flag, _ => null)).Message);

    [Fact]
    public void Node_that_others_reach_should_show_its_numbers_on_loopback_only()
    {
        ClusterFile file = ClusterFile.Parse(Sample.Three.Replace("127.9.9.", "10.0.0.", StringComparison.Ordinal) + Table, "x.toml");

        Assert.Equal("127.0.0.1:9100", MetricsAddress.Find(file, 1, null, _ => null)?.ToString());
    }

    [Fact]
    public void Pages_should_have_an_address_that_can_be_dialled() => Assert.Equal(
        ["http://127.9.9.1:9100/metrics", "http://127.9.9.2:9100/metrics", "http://127.9.9.3:9100/metrics"],
        MetricsAddress.Pages(ClusterFile.Parse(Sample.Three + Table + "bind = \"*\"\n", "x.toml"), _ => null).Select(page => page.ToString()));

    [Fact]
    public void Table_should_not_change_what_nodes_must_agree_on() => Assert.Equal(
        ClusterFile.Parse(Sample.Three, "x.toml").SharedDigest(), ClusterFile.Parse(Sample.Three + Table, "x.toml").SharedDigest());

    [Fact]
    public void Nodes_of_one_process_should_not_share_an_address()
    {
        var flags = new NodeFlags { BasePath = "/b", TlsCa = "/c", TlsCert = "/c", TlsKey = "/c", EncryptionKeyFiles = ["/k"], Metrics = "127.0.0.1:9100" };

        string message = Assert.Throws<StartupException>(() => NodeOptionsResolver.Resolve(ClusterFile.Parse(Sample.Three, "x.toml"), flags, _ => null)).Message;

        Assert.Contains("3 of them would serve their metrics on 127.0.0.1:9100", message);
    }
}
