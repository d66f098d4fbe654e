using Predastore.Shards.Disk;
using Xunit;

namespace Predastore.Shards.Tests.Disk;

public sealed class DiskSpaceSpecs
{
    private const long Max = DiskSpace.BytesMax;
    private const ulong EightExbibytes = 1UL << 51;

    [Theory]
    [InlineData(1000, 300, 250, 1000 << 12, 250 << 12, 700 << 12)]
    [InlineData(0, 0, 0, Max, Max, 0)]
    [InlineData(EightExbibytes, EightExbibytes, EightExbibytes, Max, Max, 0)]
    [InlineData(EightExbibytes - 256, EightExbibytes - 266, EightExbibytes - 266, Max, Max - (10 << 12), 10 << 12)]
    [InlineData(ulong.MaxValue, ulong.MaxValue, ulong.MaxValue, Max, Max, 0)]
    [InlineData(EightExbibytes, 5, 5, Max, 5 << 12, Max - (5 << 12))]
    [InlineData(1000, 20, ulong.MaxValue - 30, 1000 << 12, 0, 980 << 12)]
    [InlineData(1000, 2000, 2000, 1000 << 12, 1000 << 12, 0)]
    public void Reported_figures_should_be_made_usable(
        ulong total, ulong unused, ulong free, long totalBytes, long freeBytes, long usedBytes)
    {
        var space = DiskSpace.Reported(4096, total, unused, free);

        Assert.Equal((totalBytes, freeBytes, usedBytes), (space.TotalBytes, space.FreeBytes, space.UsedBytes));
    }

    [Fact]
    public void Any_figures_should_give_a_size_that_can_be_summed()
    {
        var random = new Random(1);
        for (int round = 0; round < 10_000; round++)
        {
            var space = DiskSpace.Reported(Any(), Any(), Any(), Any());
            Assert.InRange(space.TotalBytes, 1, long.MaxValue / 4096);
            Assert.InRange(space.FreeBytes, 0, space.TotalBytes);
            Assert.InRange(space.UsedBytes, 0, space.TotalBytes - space.FreeBytes);
        }

        ulong Any() => ((ulong)random.NextInt64() << 1) >> random.Next(64);
    }
}
