using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Http.Tests.Replication.S3;

/// <summary>The sender dies between a write there and the note of it here.</summary>
public sealed partial class S3TargetSpecs
{
    [Fact]
    public async Task Null_marker_that_a_kill_left_without_a_row_should_go_when_it_is_replaced()
    {
        await StartAsync();
        await _source.VersioningAsync(Versioning.Suspended);
        await _source.DeleteAsync("k");
        await KillAsync("after delete");
        await _source.VersioningAsync(Versioning.Enabled);
        await _source.PutAsync("k", ["1"]);
        await _source.VersioningAsync(Versioning.Suspended);
        await _source.PutAsync("k", ["2"]);
        await _source.DrainAsync();

        Assert.Equal("1 2", Texts());
    }

    [Fact]
    public async Task Marker_that_a_kill_left_without_a_row_should_get_one_before_a_late_version_covers_it()
    {
        await StartAsync();
        await _source.PutAsync("k", ["late"]);
        await _source.DeleteAsync("k");
        await RefuseThreeTimesAsync();
        await KillAsync("after delete");
        _other.Admit = _ => { };
        await _source.DrainAsync();
        Assert.Equal("- late -", Texts());

        await _source.DeleteAsync("k", VersionId.Format((await _source.VersionsAsync("k"))[1]));
        await _source.DrainAsync();
        Assert.Equal("late", Texts());
    }

    [Theory]
    [InlineData(Versioning.Enabled)]
    [InlineData(Versioning.Suspended)]
    public async Task Marker_that_was_resent_before_a_kill_should_go_with_its_first_replica(Versioning versioning)
    {
        await StartAsync();
        await _source.PutAsync("k", ["late"]);
        await _source.VersioningAsync(versioning);
        await _source.DeleteAsync("k");
        string marker = VersionId.Format((await _source.VersionsAsync("k"))[1]);
        await RefuseThreeTimesAsync();
        await _source.PassAsync();
        _other.Admit = _ => { };
        await KillAsync("after delete");
        Assert.Equal("- late -", Texts());

        await _source.PutAsync("k", ["new"]);
        if (versioning == Versioning.Enabled)
        {
            await _source.DeleteAsync("k");
            await _source.PassAsync();
            await _source.DeleteAsync("k", VersionId.Format((await _source.VersionsAsync("k"))[^1]));
            await _source.DeleteAsync("k", marker);
        }

        await _source.DrainAsync();
        Assert.Equal("late new", Texts());
    }

    [Fact]
    public async Task Older_version_should_not_be_resent_over_a_null_marker_that_waits_for_its_deletion()
    {
        await StartAsync();
        await _source.VersioningAsync(Versioning.Suspended);
        await _source.PutAsync("k", ["null"]);
        await _source.VersioningAsync(Versioning.Enabled);
        await _source.PutAsync("k", ["1"]);
        await _source.DrainAsync();
        await _source.VersioningAsync(Versioning.Suspended);
        await _source.DeleteAsync("k");
        await KillAsync("after delete");
        await _source.PutAsync("k", ["refused"], Marked);
        _other.Admit = RefuseMarked;
        await _source.PassAsync();
        await _source.PutAsync("k", ["2"]);
        await _source.DrainAsync();

        Assert.Equal("1 2", Texts());
    }

    [Fact]
    public async Task Version_that_was_resent_after_a_deletion_and_before_a_kill_should_go_with_its_first_replica()
    {
        await StartAsync();
        await _source.PutAsync("k", ["late"], Marked);
        string middle = await _source.PutAsync("k", ["middle"]), top = await _source.PutAsync("k", ["top"]);
        await RefuseThreeTimesAsync();
        _other.Admit = RefuseMarked;
        await _source.PassAsync();
        _other.Admit = _ => { };
        await _source.DrainAsync();
        await _source.DeleteAsync("k", top);
        await KillAsync("after put");
        Assert.Equal("middle late middle", Texts());

        await _source.PutAsync("k", ["new"]);
        await _source.DrainAsync();
        await _source.DeleteAsync("k", middle);
        await _source.DrainAsync();
        Assert.Equal("late new", Texts());
    }

    private async Task KillAsync(string at)
    {
        _other.Step = step
            => step == at ? throw new ReplicationException(ReplicationFaultKind.Unreachable, "It is dead.") : Task.CompletedTask;
        await Assert.ThrowsAsync<ReplicationException>(() => _source.PassAsync());
        _other.Step = _ => Task.CompletedTask;
    }
}
