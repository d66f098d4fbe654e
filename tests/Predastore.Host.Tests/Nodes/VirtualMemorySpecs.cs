using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Shards;
using Xunit;

namespace Predastore.Host.Tests.Nodes;

public sealed class VirtualMemorySpecs
{
    [Theory]
    [InlineData(null, null, 8, 256, null)]
    [InlineData(4, null, 8, 6, "limited to 4096 MiB, and it needs at least 7 GiB.*'ulimit -v unlimited'.*LimitAS")]
    [InlineData(7, null, 8, 6, null)]
    [InlineData(7, null, 8, 12, "LimitAS")]
    [InlineData(7, null, 64, 6, "LimitAS")]
    [InlineData(null, 1, 8, 0, "'ulimit -d unlimited'.*LimitDATA")]
    [InlineData(null, 5, 8, 6, null)]
    public void Limit_should_be_refused_if_the_threads_do_not_fit(
        int? spaceGib, int? dataGib, long stackMib, int disks, string? says)
    {
        var limits = new ProcessLimits(null, (long?)spaceGib << 30, (long?)dataGib << 30, stackMib << 20);

        Exception? refusal = Record.Exception(() => VirtualMemory.Require(limits, disks, cores: 2, hasJit: false));

        if (says is null)
            Assert.Null(refusal);
        else
            Assert.Matches(says, Assert.IsType<StartupException>(refusal).Message);
    }
}
