using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Actors.Tests.Migration;

/// <summary>The conditions that stop all deletions at a source, and the passes that end the migration.</summary>
public sealed class ReclaimWorkerSpecs
{
    [Fact]
    public async Task Nothing_should_be_deleted_without_a_consent_or_after_a_stop()
    {
        await using var fixture = new ReclaimFixture();
        fixture.Put("k");
        await fixture.ScanAsync();
        await fixture.CopyAsync();
        await fixture.DeleteAsync();
        Assert.Equal("k", fixture.Left);

        fixture.Migration.Agree();
        fixture.Migration.Change(new() { StopReclaim = true });
        await fixture.DeleteAsync();
        Assert.Equal("k", fixture.Left);

        fixture.Migration.Agree();
        await fixture.DeleteAsync();
        Assert.Equal("", fixture.Left);
    }

    [Fact]
    public async Task Deletion_should_wait_until_the_metadata_copies_have_the_new_data()
    {
        await using var fixture = new ReclaimFixture();
        fixture.Put("k");
        await fixture.ScanAsync();
        fixture.Migration.Agree();
        await fixture.CopyAsync();
        ulong copiedAt = fixture.Store.Metadata.Index;
        fixture.HasMetadataCopies = index => index < copiedAt;
        await AssertWaitsAsync(fixture, "Too few metadata copies");

        fixture.HasMetadataCopies = _ => true;
        await fixture.DeleteAsync();
        Assert.Equal(("", ""), (fixture.Left, fixture.Migration.Row.Reclaim.Waits));
    }

    [Fact]
    public async Task Deletion_should_wait_for_a_new_consent_after_the_source_has_run()
    {
        await using ReclaimFixture fixture = await AgreedAsync();
        fixture.Source.Mark = "1";
        await AssertWaitsAsync(fixture, "The source has run since the consent.");

        fixture.Migration.Agree("1");
        await fixture.DeleteAsync();
        Assert.Equal("", fixture.Left);
    }

    [Theory]
    [InlineData(SafetyHolds.JobsName)]
    [InlineData(SafetyHolds.ShardsName)]
    [InlineData("stop")]
    public async Task Hold_or_stop_should_prevent_a_deletion_that_only_waits_for_the_metadata_copies(string what)
    {
        await using ReclaimFixture fixture = await AgreedAsync();
        Command command = what == "stop"
            ? new() { ChangeMove = new() { Bucket = fixture.Bucket, StopReclaim = true } }
            : SafetyHolds.Place(what, "test");
        int waits = 0;
        fixture.HasMetadataCopies = _ => fixture.Migration.Run(command).Code == ResultCode.ResultOk && ++waits > 0;

        await fixture.DeleteAsync();

        Assert.Equal(("k", 1), (fixture.Left, waits));
    }

    [Fact]
    public async Task Deletion_should_uncover_hidden_keys_and_copy_them_before_the_end()
    {
        await using ReclaimFixture fixture = await AgreedAsync();
        SourceEntry hidden = fixture.Put("k/hidden");
        await fixture.DeleteAsync();
        Assert.Equal(("k/hidden", MigrationPhase.CutOver), (fixture.Left, fixture.Migration.Row.Move.Phase));

        await fixture.CopyAsync();
        await fixture.DeleteAsync();

        Assert.Equal(("", MigrationPhase.Dropping), (fixture.Left, fixture.Migration.Row.Move.Phase));
        Assert.Equal(hidden.Body, await fixture.Store.ReadAsync("k/hidden"));
    }

    [Fact]
    public async Task Pass_should_not_end_the_migration_if_a_key_that_it_left_as_unreadable_has_recovered()
    {
        await using var fixture = new ReclaimFixture();
        fixture.Put("k", isNull: true).Fault = new RemoteStoreException(RemoteStoreFault.Unreadable, "It is denied.");
        await fixture.ScanCopyAndAgreeAsync();
        fixture.Store.Metadata.Before = command =>
        {
            if (command.ChangeMove?.Progress?.End is not null)
                fixture.Store.Delete("k");
        };

        await fixture.DeleteAsync();

        Assert.Equal(("", MigrationPhase.Dropping), (fixture.Left, fixture.Migration.Row.Move.Phase));
    }

    [Fact]
    public async Task Resolved_doubts_should_keep_the_order_of_versions_and_remove_those_that_never_existed()
    {
        await using var fixture = new ReclaimFixture();
        SourceEntry[] oldestFirst = [fixture.Put("k"), fixture.Put("k"), fixture.Put("k"), fixture.Put("k", parts: 0)];
        Array.ForEach(oldestFirst, entry => entry.IsDoubtful = true);
        await fixture.ScanAsync();
        Assert.Equal(4, fixture.Migration.Row.Sizes.Doubtful);

        fixture.Source.Of(fixture.Bucket, "k").Remove(oldestFirst[0]);
        (oldestFirst[1].IsDoubtful, oldestFirst[3].IsDoubtful) = (false, false);
        await fixture.ScanAsync();

        Assert.Equal(
            oldestFirst[1..].Reverse().Select(entry => (entry.Listed.Id, entry.Listed.DeleteMarker)),
            fixture.Migration.Versions().Select(row => (row.ForeignId, row.DeleteMarker)));
        Assert.Equal((1, 0), (fixture.Migration.Row.Sizes.Doubtful, fixture.Migration.Row.Recovered));
    }

    [Fact]
    public async Task Jobs_should_send_nothing_of_level_7_below_it()
    {
        await using var fixture = new ReclaimFixture(Feature.Reclaim - 1);
        SourceEntry entry = fixture.Put("k");
        (entry.Listed.StoredSize, entry.IsDoubtful) = (1, true);
        await fixture.ScanAsync();
        Assert.Contains("It is undecided.", fixture.Migration.Row.Error);

        entry.IsDoubtful = false;
        await fixture.ScanAsync();
        await fixture.CopyAsync();

        Assert.Equal(entry.Body, await fixture.Store.ReadAsync("k"));
        Assert.All(fixture.Store.Metadata.Applied, command => Assert.True(CommandLevel.Of(command) < Feature.Reclaim));
    }

    private static async Task<ReclaimFixture> AgreedAsync()
    {
        var fixture = new ReclaimFixture();
        fixture.Put("k");
        await fixture.ScanCopyAndAgreeAsync();
        return fixture;
    }

    private static async Task AssertWaitsAsync(ReclaimFixture fixture, string reason)
    {
        await fixture.DeleteAsync();
        Assert.Equal("k", fixture.Left);
        Assert.Contains(reason, fixture.Migration.Row.Reclaim.Waits);
    }
}
