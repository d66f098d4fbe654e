using Predastore.Simulation.Tests.Raft;
using Xunit;

namespace Predastore.Simulation.Tests;

public sealed class SeedRangeSpecs
{
    private static readonly SeedRange Three = new(7, 9, 3, "");

    [Fact]
    public void Range_should_run_each_seed_once() => Assert.Equal((3, 24UL), Three.Run(seed => seed, _ => "", DateTime.MaxValue));

    [Fact]
    public void Range_should_fail_if_too_few_seeds_ran()
    {
        var failure = Assert.Throws<InvariantException>(() => Three.Run(seed => seed, _ => "", DateTime.MinValue));
        Assert.StartsWith("Only 0 seeds ran, and 3 must.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Failure_should_say_how_to_run_its_seed_again()
    {
        var failure = Assert.Throws<InvariantException>(
            () => Three.Run(seed => seed == 8 ? throw new InvariantException("broken") : 0UL, s => $"-s {s}", DateTime.MaxValue));
        Assert.Equal("Run it again with 'scripts/simulate.sh -s 8': broken", failure.Message);
    }

    [Theory]
    [InlineData("5-4")]
    [InlineData("5")]
    [InlineData("1-many")]
    public void Range_without_seeds_should_be_refused(string text) => Assert.Throws<FormatException>(() => SeedRange.Parse(text));
}
