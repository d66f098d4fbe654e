using Predastore.Host.Config;
using Predastore.Host.Deployment.Joining;
using Predastore.Host.Deployment.Members;

namespace Predastore.Host.Tests.Deployment;

public sealed class TransportChangeSpecs
{
    // A node is its transport or "down", with a star if it listens on one address.
    [Theory]
    [InlineData("Quic* Quic* Quic*", TransportChoice.Auto, "Nodes 1, 2, 3 listen on one address")]
    [InlineData("Quic Quic* down", TransportChoice.Auto, "Nodes 2 listen on one address")]
    [InlineData("Quic Quic Quic", TransportChoice.Auto, null)]
    [InlineData("Quic* Auto Auto", TransportChoice.Auto, null)]
    [InlineData("Tls* Tls* down", TransportChoice.Auto, null)]
    [InlineData("Quic*", TransportChoice.Tls, null)]
    [InlineData("Quic Auto down", TransportChoice.Tls, "cut off nodes 1, 3")]
    [InlineData("Auto Tls* Auto", TransportChoice.Quic, "cut off nodes 2,")]
    [InlineData("Auto Quic Auto", TransportChoice.Quic, null)]
    public void Change_should_be_refused_if_two_nodes_would_have_no_common_transport(
        string nodes, TransportChoice kind, string? refusal)
    {
        string? why = TransportChange.WhyNot(kind, [.. nodes.Split(' ').Select((node, at) => ((uint)at + 1, new PeerResponse
        {
            Transport = node == "down" ? null : Enum.Parse<TransportChoice>(node.TrimEnd('*')),
            IsAutoTls = node.EndsWith('*'),
        }))]);

        Assert.Equal(refusal is null, why is null);
        Assert.Contains(refusal ?? "", why ?? "", StringComparison.Ordinal);
    }
}
