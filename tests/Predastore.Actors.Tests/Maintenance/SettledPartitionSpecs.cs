using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class SettledPartitionSpecs
{
    [Theory]
    [InlineData("heal")]
    [InlineData("garbage")]
    [InlineData("offline disk")]
    [InlineData("view")]
    public async Task Partition_should_be_settled_until_there_may_be_work(string change)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        fixture.Metadata.HasNews = true;
        DataRow row = await fixture.PutAsync("key", 200_000);
        Assert.False(fixture.IsSettled(0));
        await fixture.RoundAsync(0);
        Assert.True(fixture.IsSettled(0));

        switch (change)
        {
            case "heal": fixture.Queue(row, 0); break;
            case "garbage": fixture.Delete("key"); break;
            case "offline disk": fixture.Stores.Down[2] = true; break;
            default: fixture.Refresh(); break;
        }

        Assert.False(fixture.IsSettled(0));
    }
}
