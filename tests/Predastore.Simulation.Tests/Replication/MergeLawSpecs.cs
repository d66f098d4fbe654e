using CsCheck;
using Predastore.Testing;
using Xunit;

namespace Predastore.Simulation.Tests.Replication;

[Trait("Tier", "Full")]
public sealed class MergeLawSpecs
{
    [Fact]
    public void Offers_should_give_the_rows_of_their_source_in_any_order_and_with_any_repeats()
        => Gen.Select(Gen.ULong, Gen.Int[1, 30], Gen.Int[0, 999].Array[0, 40]).Seeded().Sample(
            (seed, requests, order) => SeedRunner.Run(() => MergeLaws.Check(ReplicationSettings.Draw(seed), requests, order)),
            threads: 1);
}
