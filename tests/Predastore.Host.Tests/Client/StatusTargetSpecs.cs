using Predastore.Host.Client;
using Predastore.Host.Config;

namespace Predastore.Host.Tests.Client;

public sealed class StatusTargetSpecs
{
    [Theory]
    [InlineData(null, "http://127.0.0.1:9000/")]
    [InlineData(":9100", "http://127.0.0.1:9100/")]
    [InlineData("0.0.0.0:9100", "http://127.0.0.1:9100/")]
    [InlineData("\"127.0.0.7:9100\"", "http://127.0.0.7:9100/")]
    [InlineData("[::1]:9100", "http://[::1]:9100/")]
    public void Command_should_dial_the_address_of_the_server(string? address, string endpoint)
    {
        var variables = new Dictionary<string, string?>
        {
            [RootKey.User] = "someone",
            [RootKey.Password] = "a-long-secret",
            ["S3D_ADDRESS"] = address,
        };

        Assert.Equal([new Uri(endpoint)], StatusTarget.Resolve(null, null, null, variables.GetValueOrDefault).Endpoints);
    }
}
