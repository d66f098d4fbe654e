using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using static Predastore.Actors.Tests.Migration.MigrationDriver;

namespace Predastore.Actors.Tests.Migration;

/// <summary>The consent to delete at the source, the progress of that deletion, and the end of such a migration.</summary>
public sealed class ReclaimControlSpecs : BenchSpecs
{
    private MigrationDriver Migration => field ??= Started(_bench);

    [Fact]
    public void Consent_should_be_refused_until_all_keys_are_reconciled_and_verified()
    {
        AssertRefused(Migration, "clients still write to the source");
        Migration.Verify();
        AssertRefused(Migration, "clients still write to the source");
        Migration.Change(new() { Cut = true });
        AssertRefused(Migration, "its keys are still being listed and verified");
        Migration.CutOver();
        AssertRefused(Migration, "its keys are still being listed and verified");

        Migration.Verify();
        Migration.Agree("mark");

        Assert.Equal(new Reclaim { ConsentMs = Bench.Start, Consent = new() { SourceMark = "mark" } }, Migration.Row.Reclaim);
        Assert.True(Migration.Row.Finish);
    }

    [Fact]
    public void Consent_should_be_refused_if_older_versions_were_left_out()
    {
        MigrationDriver migration = Started(_bench, currentOnly: true);
        migration.CutOver();
        migration.Verify();

        AssertRefused(migration, "its older versions were not migrated");
    }

    [Fact]
    public void Consent_should_be_refused_after_mismatches_and_after_the_end()
    {
        Migration.CutOver();
        Migration.Verify();
        Migration.Change(new() { Finish = true });
        var mismatch = new VerifiedKey { Key = "k", Text = "differs" };
        Migration.Run(new() { VerifyMove = new(Migration.NextPage()) { Keys = { mismatch } } });
        Migration.Verify();
        AssertRefused(Migration, "the verification has found mismatches");

        Migration.Change(new() { Cancel = true });
        AssertRefused(Migration, "its migration has ended");
    }

    [Fact]
    public void Stop_should_refuse_progress_and_keep_the_record_for_the_next_consent()
    {
        Migration.Reclaim();
        Migration.Progress(new() { Keys = 2, Bytes = 20, BeginsBatch = true });
        Migration.Progress(new() { Keys = 1, Bytes = 10, Waits = "away" });
        Assert.Equal("away", Migration.Row.Reclaim.Waits);

        Migration.Change(new() { StopReclaim = true });
        Migration.Progress(new() { Keys = 1, End = new() { Asks = Migration.Row.Asks } }, ResultCode.ResultConflict);
        var stopped = new Reclaim { ConsentMs = Bench.Start, Keys = 3, Bytes = 30, Batch = 1 };
        Assert.Equal(stopped, Migration.Row.Reclaim);

        _bench.NowMs++;
        Migration.Agree("next");
        Assert.Equal(new Reclaim(stopped) { Consent = new() { SourceMark = "next" } }, Migration.Row.Reclaim);
    }

    [Fact]
    public void Progress_should_need_a_consent_for_the_same_migration()
    {
        Migration.CutOver();
        Migration.Verify();
        Migration.Change(new() { StopReclaim = true });
        Migration.Progress(new() { Keys = 1 }, ResultCode.ResultConflict);
        Assert.Null(Migration.Row.Reclaim);

        Migration.Agree();
        Migration.Progress(new() { Move = Migration.Row.Move.Id + 1, Keys = 1 }, ResultCode.ResultConflict);
        Assert.Equal(0, Migration.Row.Reclaim!.Keys);
    }

    [Fact]
    public void Only_a_pass_since_the_last_request_should_end_the_migration()
    {
        Migration.Reclaim();
        uint asks = Migration.Row.Asks;
        Migration.Change(new() { Finish = true });

        Migration.Progress(new() { End = new() { Asks = asks } });
        Migration.Merge(new() { Mode = MergeMode.MergeCheck, Step = new() });
        Assert.Equal((MigrationPhase.CutOver, false), (Migration.Row.Move.Phase, Migration.Row.Reclaim.HasKept));

        Migration.EndPass();
        Assert.Equal(MigrationPhase.Dropping, Migration.Row.Move.Phase);
    }

    [Fact]
    public void Kept_keys_should_replace_those_of_the_last_pass_and_block_the_end_until_they_are_accepted()
    {
        Migration.Reclaim();
        Migration.Change(new() { Notes = { new MigrationNote { Key = "cors" } } });
        Migration.EndPass("a", "b");
        Migration.EndPass("b", "c", "");
        Migration.EndPass("c");
        Assert.Equal([("c", NoteKind.NoteKept), ("cors", default)], Migration.Report.Notes.Select(note => (note.Key, note.Kind)));
        Assert.Equal((MigrationPhase.CutOver, 2, 1), (Migration.Row.Move.Phase, Migration.Row.Notes, Migration.Row.Reclaim.Kept));

        Migration.Change(new() { Finish = true, Accept = true });
        Assert.Equal((MigrationPhase.CutOver, false), (Migration.Row.Move.Phase, Migration.Row.Reclaim.HasKept));
        Migration.EndPass("c");
        Assert.Equal((MigrationPhase.Dropping, 2), (Migration.Row.Move.Phase, Migration.Row.Notes));
    }

    [Fact]
    public void Unreadable_version_should_block_the_end_until_it_is_dropped_and_has_failed_again()
    {
        Migration.Reclaim(Listed("k"));
        Migration.Fail(Listed("k"));
        Migration.EndPass();
        Migration.Change(new() { Finish = true, Drop = true });
        Migration.EndPass();
        Assert.Equal(MigrationPhase.CutOver, Migration.Row.Move.Phase);

        Migration.Fail(Listed("k"));
        Migration.EndPass();
        Assert.Equal(MigrationPhase.Dropping, Migration.Row.Move.Phase);
    }

    [Fact]
    public void Finish_after_the_consent_should_not_compare_with_the_source_again()
    {
        Migration.Reclaim();
        Verification before = Migration.Row.Verification;

        Migration.Change(new() { Finish = true });

        Assert.Equal(before, Migration.Row.Verification);
    }

    [Theory]
    [InlineData(false, false, 0)]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 1)]
    public void Version_that_the_source_lacks_should_be_removed_only_before_the_first_consent(bool agrees, bool stops, int left)
    {
        ListedVersion hidden = Listed("a/x");
        Migration.Merge(new() { Mode = MergeMode.MergeProbe, Found = { hidden } });
        Migration.CutOver();
        Migration.Copy(_bench, hidden);
        Migration.Verify();
        if (agrees)
            Migration.Agree();
        Migration.Change(new() { StopReclaim = stops });

        Migration.Merge(new() { Mode = MergeMode.MergeProbe, Probed = "a/x", Gone = { hidden } });

        Assert.Equal(left, Migration.Versions().Length);
    }

    private static void AssertRefused(MigrationDriver migration, string reason)
    {
        MigrationRow before = migration.Row;
        Assert.Contains(reason, migration.Change(new() { Consent = new() }, ResultCode.ResultInvalidState).Message);
        Assert.Equal(before, migration.Row);
    }
}
