using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>Reads at a point in time, and the log of changes.</summary>
public sealed class HistoryReadSpecs : HistoryBench
{
    [Theory]
    [InlineData(Versioning.Off)]
    [InlineData(Versioning.Enabled)]
    [InlineData(Versioning.Suspended)]
    public void Each_second_should_show_its_objects_and_tags_after_the_bucket_is_deleted(Versioning versioning)
    {
        BucketRow bucket = Bench.Bucket(versioning: versioning);
        Put(bucket, "a=1 d/x=1 d/y=1 e/z=1");
        Tag("a", "old");
        RewindPoint first = Now(bucket);
        Tag("a", "new");
        Put(bucket, "d/x=2 n=1");
        Bench.Delete("b", "e/z");
        RewindPoint second = Now(bucket);
        DeleteBucket();

        Assert.Equal(("a=1 d/x=1 d/y=1 e/z=1", "a=1 d/x=2 d/y=1 n=1"), (Objects(first), Objects(second)));
        Assert.Equal("a=1 d/ n=1", Show(new() { At = second, Delimiter = "/", Limit = 1 }));
        Assert.Equal("d/x=1 d/y=1", Show(new() { At = first, Prefix = "d/", Limit = 1 }));
        QueryResult found = Bench.Ask(new() { GetVersion = new() { At = first, Key = "a", WithData = true } });
        Assert.Equal(("b", "old", 100ul), (found.Bucket.Name, found.Version.Tags[0].Value, found.Data.Size));
        Assert.Empty(Bench.Garbage());
    }

    [Fact]
    public void Second_should_be_readable_only_once_a_slow_clock_can_no_longer_change_it()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1");
        RewindPoint point = Now(bucket);
        Assert.Equal(ResultCode.ResultUnmarked, Ask(new() { Resolve = point }).Code);
        Change(new() { Mark = true });
        Bench.NowMs -= 5000;
        Put(bucket, "a=2");
        Assert.Equal("a=1", Objects(point));
    }

    [Fact]
    public void New_bucket_of_the_same_name_should_inherit_nothing()
    {
        BucketRow old = Bench.Bucket();
        Put(old, "a=1");
        long second = Now(old).Second;
        DeleteBucket();
        BucketRow next = Bench.Bucket();
        Bench.Bucket("e");

        QueryResult refused = Ask(new() { Resolve = new() { Bucket = "b", Second = second } });
        Assert.Equal(ResultCode.ResultOutsideWindow, refused.Code);
        Assert.EndsWith("The earliest time is 2023-11-14T22:13:22Z.", refused.Message);
        Assert.Equal(["b", "e"], Bench.Ask(new() { ListBuckets = new() }).Buckets.Select(row => row.Name));
        Assert.Equal(ResultCode.ResultNoSuchBucket, Bench.Get($"deleted/b/{old.Id}", "a").Code);
        Assert.Equal(
            [next.Id, old.Id], Ask(new() { Buckets = new() { Name = "b" } }).Rewind.Buckets.Select(one => one.Row.BucketId));
    }

    [Fact]
    public void Log_should_name_each_change_and_its_caller_newest_first()
    {
        BucketRow bucket = Bench.Bucket();
        Put(bucket, "a=1 a=2 c=1");
        Tag("c", "x");
        Tag("c", "x");
        Bench.Versions("b", Versioning.Enabled);
        var delete = new DeleteVersions { Bucket = "b", Items = { new DeleteItem { Key = "a" } } };
        Run(new() { DeleteVersions = new(delete) { Origin = new() { Principal = "deploy" } } });

        RewindPage page = Ask(new() { Log = new() { BucketId = bucket.Id, Limit = 2 } }).Rewind;
        RewindPage rest = Ask(new() { Log = new() { BucketId = bucket.Id, After = page.Next } }).Rewind;
        Assert.Equal(
            [PastCause.DeleteMarker, PastCause.Updated, PastCause.Overwritten],
            page.Log.Concat(rest.Log).Select(row => row.Cause));
        PastRow deleted = Assert.Single(Ask(new() { Log = new() { BucketId = bucket.Id, StillDeleted = true } }).Rewind.Log);
        Assert.Equal(("a", "deploy", 100ul), (deleted.Version.Key, deleted.Principal, deleted.Version.Size));
        Assert.Equal("a=1", Objects(new RewindPoint { Bucket = "b", BeforeChange = rest.Log[0].Until }));
    }

    [Fact]
    public void Alias_should_be_a_valid_bucket_name_and_parse_back()
    {
        Assert.Equal("photos-20231114t221320z-s3alias", RewindAlias.Format("photos", 9, isDeleted: false, 1_700_000_000));
        var random = new Random(1);
        for (int length = 3; length <= 63; length++)
        {
            string name = random.GetString("abid-0tz", length);
            (ulong id, long second) = ((ulong)random.NextInt64(1, long.MaxValue), random.Next());
            string alias = RewindAlias.Format(name, id, isDeleted: false, second);
            Assert.True(RewindAlias.TryParse(alias, out RewindPoint? point) && alias.Length <= 63, alias);
            Assert.Equal(length <= 38 ? (name, 0, second) : ("", id, second), (point.Bucket, point.BucketId, point.Second));
            Assert.False(RewindAlias.TryParse(alias.Remove(alias.Length - random.Next(1, 25), 1), out _), alias);
        }
    }
}
