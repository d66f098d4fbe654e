using Predastore.Host.Config;
using Xunit;

namespace Predastore.Host.Tests.Config;

public sealed class ProxyRangesSpecs
{
    [Fact]
    public void Proxies_should_be_read_and_leave_the_digest_alone()
    {
        ClusterFile file = With("\"10.0.0.5\", \"10.0.1.0/24\", \"fd00::/64\"");
        Assert.Equal(["10.0.0.5/32", "10.0.1.0/24", "fd00::/64"], file.Of(NodeSetting.TrustedProxies).Select(range => $"{range}"));
        Assert.Equal(With("").SharedDigest(), file.SharedDigest());
    }

    [Theory]
    [InlineData("proxy.example.com", "is not an IP address")]
    [InlineData("10/8", "is not an IP address")]
    [InlineData("010.0.0.1", "is not an IP address")]
    [InlineData("10.0.0.1:80", "is not an IP address")]
    [InlineData("10.0.0.0/33", "a prefix length from 1 to 32")]
    [InlineData("0.0.0.0/0", "every client")]
    [InlineData("10.0.0.5/8", "\"10.0.0.0/8\" for the range")]
    public void Slip_should_be_refused_with_advice(string text, string advice)
        => Assert.Contains(advice, Assert.Throws<ClusterFileException>(() => With($"\"{text}\"")).Message);

    private static ClusterFile With(string list)
        => ClusterFile.Parse($"{Sample.Three}\n[s3]\ntrusted_proxies = [{list}]\n", "test.toml");
}
