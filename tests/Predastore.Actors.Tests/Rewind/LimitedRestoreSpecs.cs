using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Restores by a user who lacks some permissions.</summary>
public sealed class LimitedRestoreSpecs : RestoreBench
{
    [Theory]
    [MemberData(nameof(Versionings))]
    public void Limited_restore_should_write_no_acl_or_tag_and_keep_the_only_key_of_an_object(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "old=1 public=2 tagged=3");
        Tag("old", "secret");
        Tag("tagged", "secret");
        SetAcl("public", "public-read");
        StartRestore undo = Incident(bucket, Delete("public", "tagged"), Rename("old", "new"));

        Assert.Equal(["new Renamed", "old Denied", "tagged Denied"], LeftOut(Restore(Limited(undo))));
        Assert.Equal(("new=1 public=2", false), (Objects(), ObjectAcl.IsPublic(Bench.Get("b", "public").Version)));
    }

    [Fact]
    public void Limited_restore_should_neither_lock_a_version_nor_remove_a_marker()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Objects = 9 } } });
        Put(bucket, "locked=1 tagged=1 tagged=2");
        Tag("tagged", "secret");
        var retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = Bench.NowMs + 60_000 };
        Run(new() { UpdateVersion = new() { Bucket = "b", Key = "locked", SetRetention = retention } });
        DeleteAllVersions();
        Put(bucket, "hidden=1");
        Delete("hidden");
        List<(string Key, string Id)> before = VersionIds();

        Assert.Equal(["locked Denied", "tagged Denied"], LeftOut(Restore(Limited(Undelete))));
        Assert.Equal(("hidden=1 locked=1", null), (Objects(), Bench.Get("b", "locked").Version.Retention));
        Assert.Empty(before.Except(VersionIds()));
        WriteGoldenLog("rewind-limited");
    }

    [Fact]
    public void Limited_restore_with_every_permission_should_bring_back_tags_acls_and_locks()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Objects = 9 } } });
        Command foreign = Bench.PutCommand(bucket, "foreign", "1");
        foreign.PutVersion.Version.Owner = "other";
        Run(foreign);
        Put(bucket, "k=1");
        Tag("k", "secret");
        SetAcl("k", "public-read");
        var retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = Bench.NowMs + 60_000 };
        Run(new() { UpdateVersion = new() { Bucket = "b", Key = "k", SetRetention = retention } });
        DeleteAllVersions();
        Put(bucket, "hidden=1");
        Delete("hidden");
        StartRestore request = Limited(Undelete);
        request.Limits = new(request.Limits)
        {
            MaySetAcls = true,
            MaySetTags = true,
            MaySetLocks = true,
            MayRemoveMarkers = true,
            MayReadForeign = true,
        };

        Assert.Empty(LeftOut(Restore(request)));
        VersionRow restored = Bench.Get("b", "k").Version;
        Assert.Equal((1, true, retention), (restored.Tags.Count, ObjectAcl.IsPublic(restored), restored.Retention));
        Assert.Equal(["foreign", "hidden", "k"], VersionIds().Select(one => one.Key));
        WriteGoldenLog("rewind-permitted");
    }

    [Fact]
    public void Limited_restore_should_refuse_a_bucket_that_has_changed_since_the_permissions_were_checked()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        StartRestore request = Limited(new(Undelete) { Point = new() { BucketId = bucket.Id } });
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Objects = 9 } } });
        Change(new() { Restore = request }, ResultCode.ResultConflict);

        request = Limited(request);
        DeleteBucket();
        Change(new() { Restore = request }, ResultCode.ResultConflict);
        Bench.Bucket();
        Change(new() { Restore = request }, ResultCode.ResultConflict);
        Assert.Equal("", Objects());
    }

    private StartRestore Limited(StartRestore request)
        => new(request) { Limits = new() { BucketGeneration = Bench.Get("b", "any").Bucket.Generation } };
}
