using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Restores with evicted versions, and the keys that they leave out.</summary>
public sealed class RestoreReportSpecs : RestoreBench
{
    [Theory]
    [MemberData(nameof(Versionings))]
    public void Undelete_should_name_recreated_keys_but_not_those_that_it_has_restored(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "catalog=1 overwritten=1 table=1");
        Delete("catalog", "table");
        Put(bucket, "catalog=2 catalog=3 overwritten=2");

        Assert.Equal(["catalog Recreated"], LeftOut(Restore(Undelete)));
        Assert.Equal(["catalog Recreated"], LeftOut(Restore(Undelete)));
        Assert.Equal("catalog=3 overwritten=2 table=1", Objects());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public void All_left_out_keys_should_be_listed_in_pages_until_their_restore_is_forgotten()
    {
        BucketRow bucket = Bench.Bucket();
        PutMany(bucket, 650, "1");
        Delete([.. VersionIds().Select(one => one.Key)]);
        PutMany(bucket, 650, "2");

        RestoreRow job = Restore(Undelete);
        Assert.Equal(600, Ask(new() { Plan = new() { Request = Undelete } }).Rewind.Keys.Count);
        Assert.Equal(600, Ask(new() { LeftOut = new() { RestoreId = job.Id } }).Rewind.Keys.Count);
        Assert.Equal(VersionIds().Select(one => $"{one.Key} Recreated"), LeftOut(job));
        for (int later = 0; later < 64; later++)
            Start(new(Undelete) { Prefix = "none" });
        Assert.Empty(LeftOut(job));
    }

    [Theory]
    [MemberData(nameof(Versionings))]
    public void Exact_restore_should_keep_the_current_object_of_a_key_whose_version_was_evicted(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "a=1 c=1");
        RewindPoint point = Now(bucket);
        DeleteAllVersions();
        Put(bucket, "a=2");
        EvictAll(bucket, EvictionPass.AllData);

        Assert.Equal(["a Evicted", "c Evicted"], LeftOut(Restore(new() { Point = point, Mode = RestoreMode.Exact })));
        Assert.Equal(("a=2", 1), (Objects(), VersionIds().Count));
    }

    [Fact]
    public void Restore_to_the_wrong_time_should_be_undone_after_everything_else_was_evicted()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        Put(bucket, "a=2 new=1");
        RestoreRow job = Restore(new() { Point = point, Mode = RestoreMode.Exact });
        Wait(50);
        Array.ForEach(Enum.GetValues<EvictionPass>(), pass => EvictAll(bucket, pass));

        Change(new() { Restore = new() { Point = point } }, ResultCode.ResultOutsideWindow);
        Restore(new() { Point = new() { Bucket = "b", BeforeChange = job.Id }, Mode = RestoreMode.Exact });
        Assert.Equal("a=2 new=1", Objects());
    }

    [Fact]
    public void Versioned_undelete_and_its_undo_should_fit_a_full_quota()
    {
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Bytes = 200 } } });
        Put(bucket, "a=1 c=1");
        List<(string, string)> ids = VersionIds();
        Delete("a", "c", "c");

        RestoreRow job = Restore(Undelete);
        Assert.Equal(ids, VersionIds());
        Restore(new() { Point = new() { Bucket = "b", BeforeChange = job.Id }, Mode = RestoreMode.Exact });
        Assert.Equal("", Objects());
    }

    [Fact]
    public void Undelete_should_take_the_last_state_of_a_version_that_was_deleted_in_two_of_its_steps()
    {
        Put(Bench.Bucket(versioning: Versioning.Enabled), "a=1");
        Tag("a", "first");
        DeleteAllVersions();
        Restore(Undelete);
        for (int number = 1; number <= 1000; number++)
            Tag("a", $"{number}");
        DeleteAllVersions();

        Assert.Equal((1, "1000"), (Restore(Undelete).Counts.Versions, Bench.Get("b", "a").Version.Tags[0].Value));
    }

    [Fact]
    public void Undelete_should_find_the_last_version_after_the_first_eviction_pass_but_not_after_the_last()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "lost=1");
        Delete("lost");
        EvictAll(bucket, EvictionPass.AllRows);
        Put(bucket, "kept=1 kept=2");
        Delete("kept");
        EvictAll(bucket, EvictionPass.SupersededData);

        Restore(Undelete);
        Assert.Equal("kept=2", Objects());
        WriteGoldenLog("rewind-eviction-passes");
    }
}
