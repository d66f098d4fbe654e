using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Members;

namespace Predastore.Host.Tests.Deployment;

public sealed class TransportChangeSpecs
{
    [Theory]
    [InlineData("Quic", TransportChoice.Tls, null)]
    [InlineData("Quic Auto down", TransportChoice.Tls, "cut off nodes 1, 3")]
    [InlineData("Auto Tls Auto", TransportChoice.Quic, "cut off nodes 2,")]
    [InlineData("Auto Quic Auto", TransportChoice.Quic, null)]
    public void Change_should_be_refused_if_two_nodes_would_have_no_common_transport(
        string nodes, TransportChoice kind, string? refusal)
    {
        string? why = TransportChange.WhyNot(kind, [.. nodes.Split(' ').Select(
            (node, at) => ((uint)at + 1, node == "down" ? (TransportChoice?)null : Enum.Parse<TransportChoice>(node)))]);

        Assert.Equal(refusal is null, why is null);
        Assert.Contains(refusal ?? "", why ?? "", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("auto", true)]
    [InlineData("tls", true)]
    [InlineData("quic", false)]
    public void Host_on_one_address_should_keep_quic_for_the_start_that_changes_it_to_auto(string? before, bool isTls)
    {
        SharedSettings? working = before is null ? null : SharedSettings.None with { Toml = $"[transport]\nkind = '{before}'\n" };

        Assert.Equal(isTls, TransportChange.IsTlsOnOneAddress(TransportChoice.Auto, working));
    }
}
