using Predastore.Actors.Metadata;
using Predastore.Host.Status;

namespace Predastore.Host.Tests.Nodes;

public sealed class RecoveryProblemsSpecs
{
    private static readonly DateTimeOffset Now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Timestamps_far_ahead_should_be_a_warning_until_they_are_reset()
    {
        ulong now = (ulong)Now.ToUnixTimeMilliseconds() << 16, bandEnd = 1UL << 62;

        Assert.Empty(WarningsOf(new Counters { Stamp = now }));
        Assert.Contains(
            "accept-clock --reset-timestamps", Assert.Single(WarningsOf(new Counters { Stamp = bandEnd - 1 })),
            StringComparison.Ordinal);
        Assert.Empty(WarningsOf(new Counters { Stamp = bandEnd + now, StampsReset = true }));
    }

    private static IEnumerable<string> WarningsOf(Counters counters)
        => RecoveryProblems.Of(new() { Counters = counters }, Now).Select(problem => problem.Message);
}
