using Google.Protobuf;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Restores at feature level 5: incidents, evicted versions, and the keys that are left out.</summary>
public sealed class RestoreReportSpecs : HistoryBench
{
    private static readonly StartRestore Undelete = new() { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete };
    private static readonly EventOrigin Script = new() { Principal = "script" };

    public RestoreReportSpecs() => Run(new() { RaiseLevel = new() { Level = Feature.UndoableRestores } });

    public static TheoryData<Versioning> Versionings => [.. Enum.GetValues<Versioning>()];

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
    [Trait("Tier", "CI")]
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

    [Theory]
    [MemberData(nameof(Versionings))]
    public void Incident_should_be_undone_without_the_changes_of_others(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "early=1 first=1 late=1 other=1 twice=1");
        ulong first = Delete("first");
        Put(bucket, "early=2 new=1");
        Bench.Delete("b", "other");
        Overwrite(bucket, "twice");
        StartRestore undo = Incident(bucket, first, Delete("early", "late", "twice"));
        Put(bucket, "late=2");

        Assert.Equal(["late Changed"], LeftOut(Restore(undo)));
        Assert.Equal("early=2 first=1 late=2 new=1 twice=1", Objects());
        Assert.Equal(["late Changed"], LeftOut(Restore(undo)));
    }

    [Fact]
    public void Incident_of_deletions_should_leave_the_overwrites_of_its_principal_however_many()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 busy=1 c=1");
        ulong first = Delete("a");
        Overwrite(bucket, "c");
        for (int write = 0; write < 1000; write++)
            Overwrite(bucket, "busy");
        StartRestore undo = Incident(bucket, first, Delete("busy"));
        undo.Incident.Causes.Add(PastCause.Deleted);

        Restore(undo);
        Assert.Equal("a=1 busy=script c=script", Objects());
    }

    [Theory]
    [MemberData(nameof(Versionings))]
    public void Renames_should_be_undone_but_never_remove_the_only_key_of_an_object(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "m=1 reused=2 x=3 y=4");
        ulong first = Rename("m", "z");
        Rename("z", "a");
        Rename("x", "y");
        StartRestore undo = Incident(bucket, first, Rename("reused", "moved"));
        undo.Incident.Causes.Add(versioning == Versioning.Enabled ? PastCause.DeleteMarker : PastCause.Renamed);
        Put(bucket, "reused=5");

        Assert.Equal(["moved Renamed", "reused Changed"], LeftOut(Restore(undo)));
        Assert.Equal("m=1 moved=2 reused=5 x=3 y=4", Objects());
    }

    [Fact]
    public void Incident_should_bring_back_a_deleted_bucket_with_its_settings_and_without_what_was_lost()
    {
        BucketRow bucket = Bench.Bucket();
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Objects = 9 } } });
        Change(new() { LimitBytes = 1 << 30 });
        Put(bucket, "a=0 a=1 c=1 earlier=1 tmp=2");
        EvictAll(bucket, EvictionPass.SupersededRows);
        Rename("tmp", "secret");
        Delete("earlier", "secret");
        Change(new() { Purge = new() { BucketId = bucket.Id, Key = "secret" } });
        ulong first = Delete("c");
        EvictAll(bucket, EvictionPass.AllData);
        StartRestore undo = Incident(bucket, first, Delete("a"));
        DeleteBucket();

        Assert.Equal(["c Evicted"], LeftOut(Restore(new(undo) { KeepSettings = true })));
        Assert.Equal(("a=1", 9), (Objects(), Bench.Get("b", "a").Bucket.Quota.Objects));
        WriteGoldenLog("rewind-incident");
    }

    [Theory]
    [MemberData(nameof(Versionings))]
    public void Incident_should_name_keys_that_others_wrote_between_its_changes(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "again=1 from=2 to=3");
        ulong first = Delete("again");
        Rename("from", "to");
        Put(bucket, "again=4 from=5");

        RestoreRow job = Restore(Incident(bucket, first, Delete("again")));
        Assert.Equal(["again Changed", "from Changed", "to Renamed"], LeftOut(job));
        Assert.Equal("from=5 to=2", Objects());
    }

    [Fact]
    public void Incident_should_not_revive_the_target_of_a_rename_that_was_deleted_afterwards()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "from=1 to=2");
        StartRestore undo = Incident(bucket, Delete("to"), Rename("from", "to"));
        Bench.Delete("b", "to");

        Assert.Equal(["to Changed"], LeftOut(Restore(undo)));
        Assert.Equal("from=1", Objects());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(150)]
    public void Renamed_object_should_keep_its_only_key_after_updates(int updates)
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "t1=1 t2=2 x=3");
        ulong first = Rename("t1", "f");
        Rename("t2", "f");
        for (int update = 0; update < updates; update++)
            SetAcl("f", update % 2 == 0 ? "public-read" : "private");
        StartRestore undo = Incident(bucket, first, Rename("x", "y"));
        undo.Incident.Causes.Add(PastCause.Renamed);
        Put(bucket, "t2=4");

        Assert.Equal(["f Renamed", "t2 Changed"], LeftOut(Restore(undo)));
        Assert.Equal("f=2 t1=1 t2=4 x=3", Objects());
    }

    [Fact]
    public void Overwrite_by_a_rename_should_be_undone_only_with_that_rename()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "from=1 to=2");
        ulong change = Rename("from", "to");
        StartRestore undo = Incident(bucket, change, change);
        undo.Incident.Causes.Add(PastCause.Overwritten);

        Assert.Equal(["to Renamed"], LeftOut(Restore(undo)));
        Assert.Equal("to=1", Objects());
        undo.Incident.Causes[0] = PastCause.Renamed;
        Assert.Empty(LeftOut(Restore(undo)));
        Assert.Equal("from=1 to=2", Objects());
    }

    [Fact]
    public void Incident_should_not_revert_a_later_restriction_of_the_hidden_version()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "closed=1 held=1 tagged=1");
        SetAcl("closed", "public-read");
        Dictionary<string, string> ids = VersionIds().ToDictionary();
        ulong change = Delete("closed", "held", "tagged");
        UpdateVersion[] updates =
        [
            new() { Key = "closed", Acl = "private" },
            new() { Key = "held", LegalHold = true },
            new() { Key = "tagged", SetTags = true, Tags = { new Pair { Value = "secret" } } },
        ];
        foreach (UpdateVersion update in updates)
            Run(new() { UpdateVersion = new(update) { Bucket = "b", VersionId = ids[update.Key] } });

        Assert.Equal(["closed Changed", "tagged Changed"], LeftOut(Restore(Incident(bucket, change, change))));
        Assert.Equal("held=1", Objects());
    }

    [Fact]
    public void Incident_should_name_versions_that_stay_public_or_unlocked()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "held=1 private=1");
        var hold = new UpdateVersion { Bucket = "b", Key = "held", LegalHold = true, Origin = Script };
        Run(new() { UpdateVersion = hold });
        ulong first = Run(new() { UpdateVersion = new(hold) { LegalHold = false } }).Index;
        SetAcl("private", "public-read");

        Assert.Equal(["held Unprotected", "private Unprotected"], LeftOut(Restore(Incident(bucket, first, Bench.Index))));
    }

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
    public void Incident_should_undo_only_the_changes_with_its_causes()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 b=1 c=1 d=1 e=1 f=1");
        ulong first = Delete("a");
        Overwrite(bucket, "b");
        Rename("c", "z");
        SetAcl("d", "public-read");
        Bench.Versions("b", Versioning.Enabled);
        Overwrite(bucket, "e");
        StartRestore undo = Incident(bucket, first, Delete("f"));

        Assert.Equal("b=script d=1 e=script z=1", Undo(PastCause.Expired));
        Assert.Equal("a=1 b=script d=1 e=script f=1 z=1", Undo(PastCause.Deleted, PastCause.DeleteMarker));
        Assert.Equal("a=1 b=1 d=1 e=1 f=1 z=1", Undo(PastCause.Overwritten, PastCause.NewVersion));
        Assert.True(ObjectAcl.IsPublic(Bench.Get("b", "d").Version));
        Assert.Equal("a=1 b=1 c=1 d=1 e=1 f=1", Undo(PastCause.Renamed, PastCause.Updated));
        Assert.False(ObjectAcl.IsPublic(Bench.Get("b", "d").Version));
        WriteGoldenLog("rewind-causes");

        string Undo(params PastCause[] causes)
        {
            Restore(new(undo) { Incident = new(undo.Incident) { Causes = { causes } } });
            return Objects();
        }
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

    private static StartRestore Incident(BucketRow bucket, ulong first, ulong last) => new()
    {
        Point = new() { BucketId = bucket.Id, BeforeChange = first },
        Mode = RestoreMode.Exact,
        Incident = new() { FirstChange = first, LastChange = last, Principal = Script.Principal },
    };

    private ulong Delete(params string[] keys) => Run(new()
    {
        DeleteVersions = new() { Bucket = "b", Origin = Script, Items = { keys.Select(key => new DeleteItem { Key = key }) } },
    }).Index;

    private ulong Rename(string from, string to)
        => Run(new() { RenameKey = new() { Bucket = "b", Source = from, Destination = to, Origin = Script } }).Index;

    private void SetAcl(string key, string acl)
        => Run(new() { UpdateVersion = new() { Bucket = "b", Key = key, Acl = acl, Origin = Script } });

    private void Overwrite(BucketRow bucket, string key)
    {
        Command put = Bench.PutCommand(bucket, key, "script");
        put.PutVersion.Origin = Script;
        Run(put);
    }

    private void EvictAll(BucketRow bucket, EvictionPass pass)
    {
        var find = new FindEvictable { BucketId = bucket.Id, Pass = pass, Until = Bench.Index, Bytes = long.MaxValue };
        Change(new() { Evict = Ask(new() { Evictable = new(find) { NowMs = Bench.NowMs } }).Rewind.Evictable });
    }

    private List<string> LeftOut(RestoreRow job, ByteString? after = null)
    {
        RewindPage page = Ask(new() { LeftOut = new() { RestoreId = job.Id, After = after ?? ByteString.Empty } }).Rewind;
        return [.. page.Keys.Select(one => $"{one.Key} {one.Result}"), .. page.Next.IsEmpty ? [] : LeftOut(job, page.Next)];
    }
}
