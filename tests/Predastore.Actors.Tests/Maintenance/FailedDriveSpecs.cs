using Predastore.Actors.Maintenance;

namespace Predastore.Actors.Tests.Maintenance;

public sealed class FailedDriveSpecs
{
    [Fact]
    public async Task Failed_drive_should_be_rebuilt_sooner_than_an_offline_one_until_it_has_answered()
    {
        await using var fixture = new MaintenanceFixture(2, 1, 4);
        MaintenanceParts parts = fixture.Parts;
        parts.Away.NoteFailed(1);
        Assert.Equal(StorageCondition.Away, parts.ConditionOf(1));
        fixture.Time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(StorageCondition.Lost, parts.ConditionOf(1));

        await parts.Away.AskAsync(parts.Shards, default);
        Assert.Equal(StorageCondition.Good, parts.ConditionOf(1));
        fixture.Stores.Down[1] = true;
        Assert.Equal(StorageCondition.Away, parts.ConditionOf(1));
        fixture.Time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(StorageCondition.Away, parts.ConditionOf(1));
    }
}
