using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>Nothing makes a new version of data that is known to be lost.</summary>
public sealed class LostSourceSpecs : LossBench
{
    public LostSourceSpecs()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.Losses } });
        Run(new() { RaiseLevel = new() { Level = Feature.LostSources } });
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Fact]
    public void Copy_rename_and_completion_should_be_refused_and_keep_the_destination()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "good=1 lost=2");
        (Command complete, DataRow[] parts) = UploadParts(bucket, "good");
        DataRow lost = DataOf("b", "lost");
        Lose(lost, Upload(bucket, "parts", completes: true)[1], parts[1]);
        var shared = new PutPart
        {
            Bucket = "b",
            Key = "good",
            UploadId = complete.CompleteUpload.UploadId,
            Part = new() { Number = 3, Size = lost.Size },
            Shared = new() { DataId = lost.DataId },
        };

        Assert.Contains("damage restore", Copy(bucket, "lost", "good", ResultCode.ResultInvalidRequest).Message);
        Copy(bucket, "parts", "good", ResultCode.ResultInvalidRequest);
        Run(new() { RenameKey = new() { Bucket = "b", Source = "lost", Destination = "good" } }, ResultCode.ResultInvalidRequest);
        Run(new() { PutPart = shared }, ResultCode.ResultInvalidRequest);
        Assert.Contains("part 2 is lost", Run(complete, ResultCode.ResultInvalidPart).Message);

        Assert.StartsWith("good=1 lost=2 parts=", Objects());
        Copy(bucket, "good", "other");
        Run(new() { ChangeLoss = new() { Verdict = Verdict(lost, bad: []) } });
        Copy(bucket, "lost", "good");
        Assert.StartsWith("good=2 lost=2 other=1", Objects());
        WriteGoldenLog("lost-sources");
    }

    [Theory]
    [MemberData(nameof(Versionings))]
    public void Restore_should_name_a_lost_object_and_keep_the_readable_one_until_it_is_repaired(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "deleted=1 intact=1 overwritten=1 untouched=1");
        DataRow overwritten = DataOf("b", "overwritten");
        Lose(DataOf("b", "deleted"), overwritten, DataOf("b", "untouched"));
        var request = new StartRestore { Point = Now(bucket), Mode = RestoreMode.Exact };
        Put(bucket, "intact=2 overwritten=2");
        Delete("deleted");

        RestoreRow job = Restore(request);

        Assert.Equal("intact=1 overwritten=2 untouched=1", Objects());
        Assert.Equal(["deleted Lost", "overwritten Lost"], LeftOut(job));
        Assert.Equal((1, 2), (job.Counts.Restored, job.Counts.Skipped));
        Run(new() { ChangeLoss = new() { Verdict = Verdict(overwritten, bad: []) } });
        Assert.Equal(["deleted Lost"], LeftOut(Restore(request)));
        Assert.Equal("intact=1 overwritten=1 untouched=1", Objects());
    }

    [Fact]
    public void Deleted_version_with_lost_data_should_not_return_above_a_readable_one()
    {
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        Put(bucket, "k=1 k=2");
        Lose(DataOf("b", "k"));
        Now(bucket);
        Bench.Delete("b", "k", VersionIds()[0].Id);

        Assert.Equal(["k VersionsLost"], LeftOut(Restore(Undelete)));
        Assert.Equal("k=1", Objects());
    }

    [Fact]
    public void Undo_of_a_rename_should_keep_the_only_name_of_a_lost_object()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "old=1");
        ulong change = Rename("old", "new");
        Lose(DataOf("b", "new"));

        Assert.Equal(["new Renamed", "old Lost"], LeftOut(Restore(Incident(bucket, change, change))));
        Assert.Equal("new=1", Objects());
    }
}
