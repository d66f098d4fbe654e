using Predastore.Actors.Metadata;
using Predastore.Http.Migration;

namespace Predastore.Http.Tests.Migration;

public sealed class MigrationViewsSpecs
{
    [Theory]
    [InlineData(1, 10, 1000, 100L)]
    [InlineData(1, 500, 10, 50L)]
    [InlineData(1, 0, 0, 0L)]
    [InlineData(0, 10, 1000, null)]
    [InlineData(1, 10, 1000, 500L, 2)]
    public void Time_left_should_follow_the_slowest_of_versions_bytes_and_limit(
        uint walks, long versions, long bytes, long? seconds, ulong limit = 0)
    {
        var move = new MigrationRow
        {
            Move = new BucketMigration(),
            Scans = walks,
            RemoteVersions = versions,
            RemoteBytes = bytes,
            BytesPerSecond = limit,
            Rate = new FillRate { SinceMs = 0, Versions = 100, Bytes = 100 },
        };
        Assert.Equal(seconds, MigrationViews.StatusOf([move], 10_000, []).SecondsLeft);
    }
}
