using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Tests.Maintenance;

/// <summary>How long a walk rests before it reads rows again.</summary>
public sealed class PartitionWalkSpecs
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stalled_query_should_hold_up_the_next_try_for_less_than_a_minute(bool rowFails)
    {
        await using var fixture = new MaintenanceFixture(2, 1, 3);
        DataRow stored = await fixture.PutAsync("key", 100_000);
        var walk = new PartitionWalk(fixture.Parts, "test", (uint)KeySchema.PartitionOf(stored.DataId.Span));
        await walk.AimAsync("anything", 1, default);
        fixture.Metadata.Asked = _ => fixture.Time.Advance(TimeSpan.FromSeconds(9));
        int tries = 0;

        // A row that fails is tried again by its id. Otherwise a whole lap follows.
        await RoundAsync();
        await RoundAsync();
        int before = tries;
        fixture.Time.Advance(TimeSpan.FromSeconds(10));
        await RoundAsync();
        Assert.Equal(before, tries);
        fixture.Time.Advance(TimeSpan.FromSeconds(45));
        await RoundAsync();
        Assert.Equal(before + 1, tries);

        Task RoundAsync()
        {
            if (!rowFails)
                walk.RepeatIfStuck(1, TimeSpan.Zero);
            return walk.RunAsync([], PlanAsync, default);
        }

        Task<IEnumerable<RowTask>> PlanAsync(IReadOnlyList<DataRow> rows)
        {
            tries++;
            return Task.FromResult(rows.Select(row => new RowTask(row.DataId, 0, _ => Task.FromResult(!rowFails))));
        }
    }
}
