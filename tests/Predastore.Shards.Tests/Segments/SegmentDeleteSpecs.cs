using Predastore.Shards.Protocol;
using Predastore.Shards.Segments;
using Predastore.Testing;
using static Predastore.Shards.Tests.Segments.StoreFixture;

namespace Predastore.Shards.Tests.Segments;

public sealed class SegmentDeleteSpecs : ModelledStore
{
    [Fact]
    public async Task Commit_should_begin_while_a_deletion_is_synced()
    {
        await Store.PutAsync(Key(1), Content(1, 900));
        ExtentWriter writer = await Store.WriteAsync(Key(2), Content(2, 900));
        using var began = new ManualResetEventSlim();
        var commit = new Task<CommitResult>(() => Store.Commit([new(writer.Id, 900, 1) { Prepare = began.Set }])[0]);
        int writes = 0;
        Databases.Fault = _ =>
        {
            if (++writes != 2)
                return null;
            commit.Start(TaskScheduler.Default);
            return began.Wait(WaitLimit.Seconds(30)) ? null : new IOException("the commit waits");
        };

        Assert.Equal((DeleteOutcome.Deleted, true), (Store.Delete(Key(1)), began.IsSet));

        Assert.Equal(CommitOutcome.Committed, (await commit).Outcome);
        AssertTotals(Store);
    }

    [Fact]
    public async Task Deletion_whose_sync_fails_should_keep_the_bytes()
    {
        await Store.PutAsync(Key(1), Content(1, 900));
        int writes = 0;
        Databases.Fault = _ => ++writes == 2 ? new IOException("no sync") : null;
        long live = Store.LiveBytes;

        Assert.Equal((DeleteOutcome.Failed, live), (Store.Delete(Key(1)), Store.LiveBytes));
    }
}
