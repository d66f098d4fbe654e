using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A restore under the other rules of a bucket: Object Lock, quotas, ACLs and events.</summary>
public sealed class RestoreRuleSpecs : HistoryBench
{
    private const long Day = TimeSpan.MillisecondsPerDay;

    [Fact]
    public void Exact_restore_should_keep_locked_versions_and_give_new_ones_the_default_retention()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "a=1 held=1");
        RewindPoint point = Now(bucket);
        var rule = new DefaultRetention { Mode = LockMode.LockCompliance, Days = 2 };
        Run(new() { UpdateBucket = new() { Name = "b", SetDefaultRetention = true, DefaultRetention = rule } });
        Run(new() { UpdateVersion = new() { Bucket = "b", Key = "held", LegalHold = true } });
        Put(bucket, "a=2 new=1");
        List<VersionRow> before = VersionIds().ConvertAll(one => Bench.Get("b", one.Key, one.Id).Version);

        Restore(new() { Point = point, Mode = RestoreMode.Exact });
        Assert.Equal(("a=1 held=1", true), (Objects(), Bench.Get("b", "held").Version.LegalHold));
        Assert.All(before, row => Assert.Equal(row, Bench.Get("b", row.Key, VersionId.Format(row)).Version));
        Assert.Equal(Bench.NowMs + (2 * Day), Bench.Get("b", "a").Version.Retention.UntilMs);
    }

    [Fact]
    public void Version_should_come_back_with_the_retention_that_it_got_after_the_restored_time()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        var retention = new Retention { Mode = LockMode.LockGovernance, UntilMs = Bench.NowMs + Day };
        Run(new() { UpdateVersion = new() { Bucket = "b", Key = "a", SetRetention = retention } });
        DeleteAllVersions();
        Restore(new() { Point = point });
        Assert.Equal(retention, Bench.Get("b", "a").Version.Retention);
    }

    [Theory]
    [InlineData(300, 0)]
    [InlineData(0, 3)]
    public void Quota_should_ignore_the_history_and_stop_a_restore_until_it_is_raised(long bytes, long objects)
    {
        BucketRow bucket = Bench.Bucket();
        Run(new() { SetAccountQuota = new() { Account = "me", Quota = new() { Bytes = bytes, Objects = objects } } });
        Put(bucket, "a=1 b=1");
        var request = new StartRestore { Point = Now(bucket) };
        DeleteAllVersions();
        Put(bucket, "c=1 d=1");

        Assert.Contains("quota", Restore(request, RestoreState.Failed).Error);
        Run(new() { SetAccountQuota = new() { Account = "me" } });
        Assert.Equal((1, "a=1 b=1 c=1 d=1"), (Restore(request).Counts.Restored, Objects()));
    }

    [Fact]
    public void Restore_should_not_publish_what_was_made_private_since()
    {
        BucketRow bucket = Bench.Bucket();
        string[] keys = ["closed", "closed-and-deleted", "deleted", "redacted", "copied-private", "opened"];
        Array.ForEach(keys, key => Put(bucket, key + "=1"));
        Array.ForEach(keys[..5], key => SetAcl(key, "public-read"));
        RewindPoint point = Now(bucket);
        Array.ForEach(keys[..2], key => SetAcl(key, ""));
        Array.ForEach(keys[1..3], key => Bench.Delete("b", key));
        SetAcl("redacted", "");
        Put(bucket, "redacted=2 copied-private=1");
        SetAcl("redacted", "public-read");
        Bench.Delete("b", "copied-private");
        SetAcl("opened", "public-read");

        Restore(new() { Point = point });
        Assert.Equal(["deleted"], keys.Where(key => ObjectAcl.IsPublic(Bench.Get("b", key).Version)));
    }

    [Theory]
    [InlineData(Versioning.Off, false)]
    [InlineData(Versioning.Enabled, false)]
    [InlineData(Versioning.Enabled, true)]
    public void Restore_should_not_publish_a_deleted_key_whose_last_object_was_private(Versioning versioning, bool isPermanent)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        string[] keys = ["deleted", "copied-private", "uploaded-again"];
        Array.ForEach(keys, key => Put(bucket, key + "=1"));
        Array.ForEach(keys, key => SetAcl(key, "public-read"));
        RewindPoint point = Now(bucket);
        Bench.Delete("b", "uploaded-again");
        Put(bucket, "copied-private=1 uploaded-again=2");
        Array.ForEach(keys, key => Bench.Delete("b", key));
        if (isPermanent)
            DeleteAllVersions();

        Restore(new() { Point = point });
        Assert.Equal(["deleted"], keys.Where(key => ObjectAcl.IsPublic(Bench.Get("b", key).Version)));
        if (isPermanent)
            WriteGoldenLog("rewind-private-successor");
    }

    [Fact]
    public void Deleted_bucket_should_come_back_private_also_in_a_second_restore()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 c=1");
        SetAcl("c", "public-read");
        var open = new UpdateBucket { Name = "b", Acl = "public-read" };
        open.PutDocuments.Add("lifecycle", Google.Protobuf.ByteString.Empty);
        Run(new() { UpdateBucket = open });
        RewindPoint point = Now(bucket);
        DeleteBucket();

        Restore(new() { Point = point, Keys = { "a" } });
        Assert.Equal(1, Restore(new() { Point = point }).Counts.MadePrivate);
        QueryResult found = Bench.Get("b", "c");
        Assert.Equal(("", 0, false), (found.Bucket.Acl, found.Bucket.Documents.Count, ObjectAcl.IsPublic(found.Version)));
    }

    [Fact]
    public void Last_settings_of_a_deleted_bucket_should_neither_block_its_restore_nor_lock_its_objects()
    {
        BucketRow bucket = Bench.Bucket(objectLock: true);
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        var rule = new DefaultRetention { Mode = LockMode.LockCompliance, Years = 99 };
        Run(new() { UpdateBucket = new() { Name = "b", SetDefaultRetention = true, DefaultRetention = rule } });
        Run(new() { UpdateBucket = new() { Name = "b", Quota = new() { Bytes = 1 } } });
        DeleteBucket();
        Restore(new() { Point = point });
        Assert.Null(Bench.Get("b", "a").Version.Retention);
    }

    [Fact]
    public void Migrating_bucket_should_be_cloned_only_from_before_the_migration()
    {
        BucketRow bucket = Bench.Bucket();
        PutMany(bucket, 201, "1");
        RewindPoint before = Now(bucket);
        DeleteAllVersions();
        var undelete = new StartRestore { Point = new() { Bucket = "b" }, Mode = RestoreMode.Undelete, To = "c" };
        RestoreRow running = Start(undelete);
        Run(new() { PutRemote = new() { Name = "old", Address = "http://127.0.0.1:1" } });
        Run(new() { ChangeMove = new() { Bucket = "b", Start = "old" } });

        Assert.Contains("is being migrated", Finish(running).Error);
        Change(new() { Restore = new(undelete) { To = "d" } }, ResultCode.ResultInvalidState);
        Assert.Equal(201, Restore(new() { Point = before, To = "e" }).Counts.Restored);
    }

    [Fact]
    public void Restore_should_emit_ordinary_events_and_expiry_none()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        Put(bucket, "a=2 new=1");
        Run(new() { PutTarget = new() { Name = "hook", BytesMax = 1 << 20 } });
        var rule = new NotificationRule { Target = "hook", Events = { "ObjectCreated:*", "ObjectRemoved:*" } };
        Run(new() { UpdateBucket = new() { Name = "b", Notifications = new() { Rules = { rule } } } });

        Restore(new() { Point = point, Mode = RestoreMode.Exact, Origin = new() { Principal = "admin" } });
        Wait(61);
        Assert.Equal(
            [(EventNames.Put, "a", "admin"), (EventNames.Delete, "new", "admin")],
            Bench.Ask(new() { ListEvents = new() { Target = "hook", Limit = 10 } }).Events
                .Select(row => (row.Name, row.Key, row.Origin.Principal)));
    }

    [Fact]
    public void Rollback_should_stop_a_restore_and_require_consent_for_the_history_before_it()
    {
        BucketRow bucket = Bench.Bucket(versioning: Versioning.Enabled);
        PutMany(bucket, 201, "1");
        var request = new StartRestore { Point = Now(bucket), Mode = RestoreMode.Exact };
        Change(new() { Mark = true });
        Tag("k0000", "x");
        Change(new() { Stop = new() { Id = Start(new(request) { To = "c" }).Id } });
        DeleteBucket();
        RestoreRow job = Start(request);
        Run(new() { MarkRollback = new() { Reason = "a disk says so", IfOrigin = 7, Origin = 8 } });

        Assert.Equal(RestoreState.Failed, Finish(job).State);
        Assert.Contains("--allow-unverified", Restore(request, RestoreState.Failed).Error);
        Assert.Equal(1, Restore(new(request) { AllowUnverified = true }).Counts.Unverified);
        Change(new() { Purge = new() { BucketId = bucket.Id, Prefix = "k01" } });
        Evict(bucket, 1);
        SetWindow(0, 60, locked: true);
        SetWindow(0, 30);
        Wait(1);
        Bench.Delete("b", "k0000");
        WriteGoldenLog("rewind");
    }

    private void SetAcl(string key, string acl) => Run(new() { UpdateVersion = new() { Bucket = "b", Key = key, Acl = acl } });
}
