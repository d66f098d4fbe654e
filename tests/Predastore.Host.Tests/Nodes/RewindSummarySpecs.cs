using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;
using Predastore.Host.Client;
using Predastore.Host.Nodes;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Nodes;

public sealed class RewindSummarySpecs : ThreeNodeStatus
{
    private readonly RewindRow _row = new() { Name = "photos", Setting = new() { KeepSeconds = 86400 }, Rows = 1, Bytes = 500 };

    [Fact]
    public void Status_should_show_the_window_that_an_eviction_has_left()
    {
        _row.EvictedMs = Now.ToUnixTimeMilliseconds();
        string[] lines =
        [
            "rewind: 24 hours by default, 500 B of history",
            "rewind: history of 1 bucket was evicted; the shortest window is 3 hours (photos)",
        ];
        Assert.Equal(lines, RewindSummaryText.Lines(Status().Rewind));
        Assert.Equal(ClusterHealth.Ok, Status().Health);
    }

    [Theory]
    [InlineData(0, false, "turned off")]
    [InlineData(86400, false, "unlocked")]
    [InlineData(60, true, "shortened to 60 seconds")]
    public void Status_should_warn_of_a_lock_that_is_about_to_weaken(uint keep, bool locked, string change)
    {
        (_row.Setting.Locked, _row.Pending) = (true, new() { KeepSeconds = keep, Locked = locked });
        _row.PendingSince = new() { WallMs = Now.ToUnixTimeMilliseconds() };
        Assert.Contains($"bucket photos will be {change} after 2026-05-02 00:00 UTC", Assert.Single(Status().Warnings));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Status_should_blame_a_full_disk_only_on_a_locked_history(bool locked)
    {
        (_row.Setting.Locked, Reports[2].Replica.Full) = (locked, true);
        Assert.Equal(locked, Status().Warnings.Any(warning => warning.Contains("Locked rewind history holds 500 B")));
    }

    [Theory]
    [InlineData(4, 604800, "kept for 7 days; turn it off with 's3d admin rewind set --default --keep 0'")]
    [InlineData(4, 0, "deletions are final; turn it on")]
    [InlineData(3, 0, "off until the upgrade is finished")]
    public void Banner_should_state_the_real_setting(uint level, uint keep, string text)
    {
        Rows!.Cluster.FeatureLevel = level;
        Rows.Counters = new() { Rewind = new() { DefaultSetting = new() { KeepSeconds = keep } } };
        Assert.Contains(text, RewindBanner.Of(Rows));
    }

    private ClusterStatus Status()
    {
        Rewind = new RewindTotals(Now.ToUnixTimeMilliseconds());
        while (Rewind.Next is { } query)
        {
            long earliest = query.Rewind.Buckets.WithEarliest ? Now.AddHours(-3).ToUnixTimeSeconds() : 0;
            Rewind.Add(new RewindPage
            {
                Counters = new() { DefaultSetting = _row.Setting, Rows = 1, Bytes = 500 },
                Buckets = { new RewindBucket { Row = _row, EarliestSecond = earliest } },
            });
        }

        return Make();
    }
}
