using Predastore.Host.Nodes;
using Predastore.Shards;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class RuntimeTuningSpecs
{
    [Theory]
    [InlineData("server", 16, 65_536, null, "10000000")]
    [InlineData("--config", 4, 65_536, null, "4000000")]
    [InlineData("server", 2, 65_536, null, null)]
    [InlineData("server", 16, 256, null, null)]
    [InlineData("status", 16, 65_536, null, null)]
    [InlineData("server", 16, 65_536, "DOTNET_GCgen0size", null)]
    [InlineData("server", 16, 65_536, "COMPlus_gcServer", null)]
    public void Young_generation_should_grow_only_for_a_node_on_a_large_host(
        string command, int cores, long mebibytes, string? variable, string? expected)
        => Assert.Equal(expected, RuntimeTuning.YoungGenerationOf(
            [command], new MachineLimits(mebibytes << 20, cores, null), name => name == variable ? "1" : null));
}
