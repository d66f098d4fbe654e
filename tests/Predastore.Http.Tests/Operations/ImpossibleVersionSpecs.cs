using Predastore.Actors.Metadata;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Operations;

/// <summary>A version that a restore of an older release has stored without validation.</summary>
public sealed class ImpossibleVersionSpecs
{
    [Theory]
    [InlineData(long.MaxValue)]
    [InlineData(long.MinValue)]
    public async Task Listings_and_reads_should_succeed(long timeMs)
    {
        await using WireDoor door = await WireDoor.StartAsync();
        await door.Call("PUT", "/bucket").SendAsync();
        await door.Call("PUT", "/bucket/key", [1]).SendAsync();
        door.Store.Bend = (_, result) =>
        {
            foreach (VersionRow row in result.Entries.Select(entry => entry.Version).Append(result.Version).OfType<VersionRow>())
            {
                (row.ModifiedMs, row.Checksum) = (timeMs, new Checksum { Algorithm = (ChecksumAlgorithm)99 });
                row.Retention = new Retention { Mode = LockMode.LockCompliance, UntilMs = timeMs };
            }
        };

        foreach (string query in (string[])["max-keys=9", "list-type=2", "versions"])
            Assert.Equal(200, (await (door.Call("GET", "/bucket") with { Query = [query] }).SendAsync()).Status);
        Assert.Equal(200, (await door.Call("GET", "/bucket/key").SendAsync()).Status);
    }
}
