using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Rewind;

namespace Predastore.Actors.Tests.Rewind;

public sealed class RestoreJobSpecs
{
    [Fact]
    public async Task Restore_should_stop_at_a_full_metadata_disk_and_continue_when_it_is_repeated()
    {
        using var leader = new LeaderBench();
        leader.Delete(leader.Fill("b", 900), 900);

        leader.Replica.Full = true;
        RestoreRow stopped = await RestoreAsync(leader);
        Assert.Equal((RestoreState.Failed, RestoreJob.DiskFull, 900), (stopped.State, stopped.Error, leader.HistoryRows));

        leader.Replica.Full = false;
        Assert.Equal((RestoreState.Done, 900UL), ((await RestoreAsync(leader)).State, leader.Counters.Versions));
    }

    [Fact]
    public async Task Restore_should_take_no_step_once_its_user_is_denied()
    {
        using var leader = new LeaderBench();
        leader.Delete(leader.Fill("b", 900), 900);

        RestoreRow stopped = await RestoreAsync(leader, denial: "not permitted");

        Assert.Equal((RestoreState.Failed, "not permitted"), (stopped.State, stopped.Error));
        Assert.DoesNotContain(leader.Proposed, change => change.Advance > 0);
    }

    private static async Task<RestoreRow> RestoreAsync(LeaderBench leader, string? denial = null)
    {
        var restore = new StartRestore { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete };
        leader.Run(new() { ChangeRewind = new() { Restore = restore } });
        JobRound round;
        do
            await RestoreJob.Of(leader, leader.ProposeAsync, (_, _) => Task.FromResult(denial))
                .Round(round = new JobRound(default));
        while (round.Pause == TimeSpan.Zero && leader.Proposed.Count < 100);
        return leader.Ask(new Query { Rewind = new() { Restores = true } }).Rewind.Restores[^1];
    }
}
