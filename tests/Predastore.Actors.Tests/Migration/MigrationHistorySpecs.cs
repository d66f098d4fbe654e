using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Rewind;
using static Predastore.Actors.Tests.Migration.MigrationDriver;

namespace Predastore.Actors.Tests.Migration;

/// <summary>Rewind during a migration, and the pause of a migration whose source has changed.</summary>
public sealed class MigrationHistorySpecs : HistoryBench
{
    private static readonly ListedVersion A = Listed("a"), B = Listed("b");

    [Fact]
    public void Copy_that_a_scan_removes_should_be_in_the_history()
    {
        MigrationDriver migration = Start();
        migration.Merge(new() { Found = { A, B } });
        migration.Copy(Bench, A);
        migration.Merge(new() { Gone = { A, B } });

        Change(new() { Restore = Undelete() }, ResultCode.ResultInvalidState);
        RestoreRow clone = Restore(new(Undelete()) { To = "c" });

        Assert.Equal(("a=e", 0), (Objects("c"), clone.Counts.Skipped));
    }

    [Fact]
    public void Client_changes_should_be_undone_during_the_migration_and_uncopied_versions_named()
    {
        MigrationDriver migration = Start();
        migration.CutOver(A, B);
        migration.Copy(Bench, A);
        Put(migration.Bucket, "new=1");
        Array.ForEach(["a", "b", "new"], key => Bench.Delete("b", key));

        RestoreRow job = Restore(Undelete());

        Assert.Equal(("a=e new=1", "b"), (Objects(), Assert.Single(job.Counts.SkippedKeys)));
        WriteGoldenLog("migration-history");
    }

    [Fact]
    public void Exact_restore_should_keep_what_was_listed_after_its_time()
    {
        MigrationDriver migration = Start();
        migration.Change(new() { Cut = true });
        RewindPoint point = Now(migration.Bucket);
        Put(migration.Bucket, "new=1");
        var request = new StartRestore { Point = point, Mode = RestoreMode.Exact };
        Change(new() { Restore = request }, ResultCode.ResultInvalidState);
        migration.CutOver(A, B);
        migration.Copy(Bench, A);

        RestoreRow job = Restore(request);
        RestoreRow clone = Restore(new() { Point = point, To = "c" });

        Assert.Equal((0, "a b"), (job.Counts.Skipped, string.Join(' ', migration.Versions().Select(row => row.Key))));
        Assert.Equal(("a=e", "b"), (Objects("c"), Assert.Single(clone.Counts.SkippedKeys)));
    }

    [Fact]
    public void Undelete_should_uncover_a_version_that_is_not_copied_yet()
    {
        MigrationDriver migration = Start();
        migration.CutOver(Listed("a", "v1"));
        Bench.Delete("b", "a");

        Assert.Equal((1, "a=e"), (Restore(Undelete()).Counts.Restored, Objects()));
        Assert.Equal(1, migration.Row.RemoteVersions);
    }

    [Fact]
    public void Migration_of_the_last_release_should_record_once_the_level_is_raised()
    {
        MigrationDriver migration = Start(Feature.SafeMigrations - 1);
        migration.CutOver(A);
        Put(migration.Bucket, "lost=1 kept=1");
        Bench.Delete("b", "lost");
        Assert.True(StateOf(migration.Bucket).IsMigrating);

        Run(new() { RaiseLevel = new() { Level = Feature.SafeMigrations } });
        Bench.Delete("b", "kept");
        Restore(Undelete());

        Assert.Equal("a=e kept=1", Objects());
    }

    [Fact]
    public void Pause_should_stop_everything_but_its_own_end()
    {
        MigrationDriver migration = Start();
        migration.Change(new() { SourceCreatedMs = 5000, Settings = { ["policy"] = "1 2" } });
        migration.Merge(new() { Found = { A } });
        migration.Change(new() { Error = MigrationRow.SourceChanged, SourceCreatedMs = 6000 });

        migration.Change(new() { Error = "" });
        migration.Merge(new() { Gone = { A } }, ResultCode.ResultConflict);
        migration.Run(new() { VerifyMove = migration.NextPage() }, ResultCode.ResultConflict);
        migration.Change(new() { Cut = true }, ResultCode.ResultInvalidState);
        Assert.True(migration.Row is { IsPaused: true, Versions: 1, SourceCreatedMs: 5000 });

        migration.Change(new() { Resume = true });
        migration.Change(new() { Cut = true, Finish = true, Drop = true });
        migration.Change(new() { Error = MigrationRow.SourceChanged });
        migration.Change(new() { Finish = true }, ResultCode.ResultInvalidState);
        migration.Change(new() { Follow = true });
        Assert.True(migration.Row is { IsPaused: false, FollowsSource: true, Finish: false, Drop: false });
        migration.CutOver();
        Assert.False(migration.Row.FollowsSource);
        WriteGoldenLog("paused-migration");
    }

    [Fact]
    public void Restore_should_wait_until_the_upgrade_has_made_the_bucket_record()
    {
        MigrationDriver migration = Start(last: 6);
        migration.CutOver(A);
        Put(migration.Bucket, "new=1");
        for (int number = 0; number < 1100; number++)
            Run(new() { CreateBucket = new() { Name = $"other-{number}", Owner = "me" } });
        Run(new() { RaiseLevel = new() { Level = Feature.SafeMigrations } });
        var point = new RewindPoint { Bucket = "b", BeforeChange = StateOf(migration.Bucket).GapFrom };

        Change(new() { Restore = new() { Mode = RestoreMode.Exact, Point = point } }, ResultCode.ResultInvalidState);
        while (Bench.Ask(new() { GetSite = new() }).Site.Row is not null)
            Assert.Equal(ResultCode.ResultOk, Bench.Execute(Command.ResumeTasks()).Code);

        Assert.False(StateOf(migration.Bucket).IsMigrating);
    }

    private static StartRestore Undelete() => new() { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete };

    private MigrationDriver Start(uint last = FeatureLevels.Max)
    {
        for (uint level = Feature.Rewind + 1; level <= last; level++)
            Run(new() { RaiseLevel = new() { Level = level } });
        var migration = new MigrationDriver(Bench, "b");
        migration.Start();
        return migration;
    }
}
