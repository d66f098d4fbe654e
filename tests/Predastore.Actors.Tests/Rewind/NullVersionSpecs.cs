using Predastore.Actors.Metadata;

namespace Predastore.Actors.Tests.Rewind;

/// <summary>A null version that a newer one has succeeded.</summary>
public sealed class NullVersionSpecs : RestoreBench
{
    private readonly BucketRow _bucket;

    public NullVersionSpecs()
    {
        Run(new() { RaiseLevel = new() { Level = Feature.Losses } });
        Run(new() { RaiseLevel = new() { Level = Feature.RenamedNullVersions } });
        _bucket = Bench.Bucket();
        Put(_bucket, "k=original");
        Bench.Versions("b", Versioning.Enabled);
    }

    /// <summary>With <c>GOLDEN_LOGS</c> it writes a golden log.</summary>
    [Theory]
    [InlineData(RestoreMode.Exact, 1)]
    [InlineData(RestoreMode.KeepNew, 1)]
    [InlineData(RestoreMode.Exact, 1100)]
    public void Erased_noncurrent_version_should_come_back_once_with_an_id_and_its_time(RestoreMode mode, int overwrites)
    {
        long modifiedMs = Bench.Get("b", "k").Version.ModifiedMs;
        Put(_bucket, "k=second");
        Bench.Versions("b", Versioning.Suspended);
        var request = new StartRestore { Point = Now(_bucket), Mode = mode };
        Put(_bucket, string.Join(' ', Enumerable.Repeat("k=garbage", overwrites)));

        Assert.Equal(1, Restore(request).Counts.Versions);
        if (overwrites == 1 && mode == RestoreMode.Exact)
            WriteGoldenLog("null-versions");
        Assert.Equal(0, Restore(request).Counts.Versions);

        Assert.Equal("k=second k=second k=original", Versions());
        VersionRow back = Bench.Get("b", "k", VersionIds()[2].Id).Version;
        Assert.Equal((false, "original", modifiedMs), (back.IsNull, back.Etag, back.ModifiedMs));
    }

    [Fact]
    public void Undelete_should_bring_back_the_version_that_a_delete_marker_has_erased()
    {
        Put(_bucket, "k=second");
        Bench.Versions("b", Versioning.Suspended);
        Now(_bucket);
        Delete("k");

        Restore(Undelete);
        Assert.Equal("k=second k=second k=original", Versions());
        Bench.Delete("b", "k", VersionIds()[2].Id);
        Assert.Equal(1, Restore(Undelete).Counts.Versions);
        Assert.Equal("k=second k=second k=original", Versions());
    }

    // A replication target may have kept the deleted version, and takes no null version that is older.
    [Fact]
    public void Restored_null_version_should_be_newer_than_one_that_was_deleted_since()
    {
        Bench.Versions("b", Versioning.Suspended);
        var request = new StartRestore { Point = Now(_bucket), Mode = RestoreMode.Exact };
        Put(_bucket, "k=garbage");
        Position garbage = Bench.Get("b", "k").Version.Position;
        Bench.Delete("b", "k", VersionId.Null);

        Restore(request);

        Assert.Equal("k=original", Versions());
        Assert.True(Stamp.IsBelow(garbage, Bench.Get("b", "k", VersionId.Null).Version.Position));
    }

    [Fact]
    public void Version_without_a_successor_should_come_back_as_the_null_version()
    {
        Put(_bucket, "k=second");
        List<(string, string)> before = VersionIds();
        var request = new StartRestore { Point = Now(_bucket), Mode = RestoreMode.Exact };
        Bench.Delete("b", "k", VersionId.Null);

        Restore(request);

        Assert.Equal(before, VersionIds());
    }

    private string Versions() => Show(new() { Bucket = "b", AllVersions = true, Limit = 1000 });
}
