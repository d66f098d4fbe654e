using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Restores that undo the changes of one principal.</summary>
public sealed class IncidentRestoreSpecs : RestoreBench
{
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

    [Theory]
    [InlineData("a", "z")]
    [InlineData("z", "a")]
    public void Renamed_object_should_keep_its_new_key_if_the_undo_takes_it_from_the_old_one(string from, string to)
    {
        Run(new() { RaiseLevel = new() { Level = Feature.KeptRenames } });
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        Put(bucket, $"{from}=1");
        Overwrite(bucket, from);
        ulong first = Bench.Index;
        var rename = new RenameKey { Bucket = "b", Source = from, Destination = to, Origin = Script };
        var marker = new DeleteItem { Key = from, VersionId = Run(new() { RenameKey = rename }).Deletes[0].MarkerVersionId };
        Run(new() { DeleteVersions = new() { Bucket = "b", Origin = Script, Items = { marker } } });

        Assert.Equal([$"{to} Renamed"], LeftOut(Restore(Incident(bucket, first, Bench.Index))));
        Assert.Equal(new[] { $"{from}=1", $"{to}=script" }.Order(StringComparer.Ordinal), Objects().Split(' '));
        WriteGoldenLog($"rewind-kept-rename-{to}");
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
}
