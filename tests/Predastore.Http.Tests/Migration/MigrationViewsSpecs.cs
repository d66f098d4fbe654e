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

    [Theory]
    [InlineData(null)]
    [InlineData(VerifyStage.VerifyHistory)]
    [InlineData(VerifyStage.VerifyDone)]
    public void Listed_bucket_should_be_shown_as_verifying_until_it_can_be_reclaimed(VerifyStage? stage)
    {
        var migration = new MigrationRow
        {
            Move = new BucketMigration { Phase = MigrationPhase.CutOver },
            Scans = 1,
            Reconciled = true,
            Verification = stage is { } known ? new Verification { Stage = known } : null,
        };

        Assert.Equal(migration.WhyNotReclaimable is not null, MigrationViews.BucketOf(migration, 0).Verifying);
    }
}
