using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using static Predastore.Actors.Tests.Migration.MigrationDriver;

namespace Predastore.Actors.Tests.Migration;

/// <summary>The sizes of what is left to copy, and the versions that the source cannot vouch for.</summary>
public sealed class ImportedVersionSpecs : BenchSpecs
{
    private const long Tiny = 4 << 10, Small = 128 << 10;

    private readonly ListedVersion _doubtful = new(Listed("k", "1")) { Doubt = "It is undecided." };

    private MigrationDriver Migration => field ??= Started(_bench);

    [Fact]
    public void Sizes_should_follow_what_is_left_to_copy_and_keep_the_largest_key()
    {
        ListedVersion tiny = Listed("a", size: Tiny), small = Listed("b", size: Tiny + 1), older = Listed("c", "1", Small);
        var large = new ListedVersion(Listed("c", "2", Small + 1, WrittenMs + 1)) { StoredSize = 7 };
        Migration.CutOver(new(tiny) { StoredSize = 2 * Tiny }, small, older, large);
        var all = new RemoteSizes
        {
            StoredBytes = Tiny + Tiny + 1 + Small + 7,
            TinyBytes = Tiny,
            SmallVersions = 2,
            SmallBytes = Tiny + 1 + Small,
            LargestKey = Small + Small + 1,
        };
        Assert.Equal(all, Migration.Row.Sizes);

        Migration.Fail(small);
        Migration.Fill(new() { Version = large, Headers = true, AfterCut = true });
        Assert.Equal(all, Migration.Row.Sizes);

        Array.ForEach([small, older, large], version => Migration.Copy(_bench, version));
        _bench.Delete("b", "a", VersionId.Null);
        Assert.Equal(new RemoteSizes { LargestKey = all.LargestKey }, Migration.Row.Sizes);
    }

    [Fact]
    public void Migration_from_below_level_7_should_have_no_sizes_and_still_take_a_consent()
    {
        MigrationDriver migration = Started(_bench, Feature.Reclaim - 1);
        migration.CutOver(Listed("k"));
        migration.Verify();
        migration.Copy(_bench, Listed("k"), CopyProof.Unknown);
        Assert.NotEqual(ResultCode.ResultOk, migration.Change(new() { Consent = new() }, expected: null).Code);

        _bench.Must(new() { RaiseLevel = new() { Level = Feature.Reclaim } });
        migration.Agree();
        migration.Import(Listed("late"));

        Assert.Equal((null, CopyState.CopyUnproven), (migration.Row.Sizes, migration.StateOf(Listed("k"))));
    }

    [Fact]
    public void Doubtful_version_should_be_reported_until_the_source_gives_its_headers()
    {
        Migration.Reclaim(_doubtful);
        Assert.Equal(_doubtful.Doubt, Assert.Single(Migration.Report.Notes).Text);
        Assert.Equal((1, CopyState.CopyFailing), (Migration.Row.Sizes.Doubtful, Migration.StateOf(_doubtful)));

        Migration.Fill(new() { Version = Listed("k", "1"), Headers = true, AfterCut = true });

        Assert.Empty(Migration.Report.Notes);
        Assert.Equal((0, CopyState.CopyPending), (Migration.Row.Sizes.Doubtful, Migration.StateOf(_doubtful)));
    }

    [Fact]
    public void Listing_should_remove_a_version_of_a_reconciled_key_only_while_it_is_in_doubt()
    {
        Migration.Reclaim(_doubtful, Listed("sure", "1"));

        Migration.Merge(new() { Mode = MergeMode.MergeVerify, Gone = { Listed("k", "1"), Listed("sure", "1") } });

        Assert.Equal("sure", Assert.Single(Migration.Versions()).Key);
        Assert.Equal((0, 0, 0), (Migration.Row.Sizes.Doubtful, Migration.Row.Failing, Migration.Row.Notes));
    }

    [Fact]
    public void Listing_should_not_replace_a_version_whose_doubt_was_cleared_meanwhile()
    {
        Migration.CutOver(_doubtful);
        Migration.Copy(_bench, Listed("k", "1"));

        Migration.Import(new ListedVersion(Listed("k", "1")) { Stamp = _doubtful.Stamp + 1, Replaces = _doubtful.Stamp });

        Assert.Equal(CopyState.CopyProven, Migration.StateOf(_doubtful));
    }

    [Fact]
    public void Deleted_doubtful_version_should_not_return_when_it_turns_out_to_differ()
    {
        Migration.CutOver(_doubtful);
        _bench.Delete("b", "k", "1");

        Migration.Import(Marker("k", "1"));

        Assert.Empty(Migration.Versions());
        Assert.Equal(CopyState.CopyRemoved, Migration.StateOf(Marker("k", "1")));
    }
}
