using Predastore.Actors.Metadata;
using Predastore.Actors.Tests.Metadata;
using static Predastore.Actors.Tests.Migration.MigrationDriver;

namespace Predastore.Actors.Tests.Migration;

/// <summary>What the metadata says about a version that the source still has.</summary>
public sealed class LeftoverMatchSpecs : BenchSpecs
{
    private const long LateMs = Bench.Start + 1;

    private readonly ListedVersion _null = Listed("k");

    private MigrationDriver Migration => field ??= Started(_bench);

    [Fact]
    public void Query_should_be_refused_unless_all_keys_are_reconciled_and_the_migration_runs()
    {
        Assert.Equal(ResultCode.ResultNotFound, Migration.Match(_null).Code);
        Migration.Change(new() { Cut = true });
        Assert.Equal(ResultCode.ResultNotFound, Migration.Match(_null).Code);
        Migration.CutOver();
        Assert.Equal(CopyState.CopyUnknown, Migration.StateOf(_null));
        Migration.Change(new() { Cancel = true });
        Assert.Equal(ResultCode.ResultNotFound, Migration.Match(_null).Code);
    }

    [Theory]
    [InlineData(CopyProof.Content, CopyState.CopyProven)]
    [InlineData(CopyProof.Size, CopyState.CopyUnproven)]
    [InlineData(CopyProof.Unknown, CopyState.CopyUnproven)]
    [InlineData(CopyProof.Mismatch, CopyState.CopyMismatch)]
    public void Version_should_be_pending_or_failing_until_its_copy_brings_a_proof(CopyProof proof, CopyState expected)
    {
        Migration.Reclaim(_null);
        Assert.Equal(CopyState.CopyPending, Migration.StateOf(_null));
        Migration.Fail(_null);
        Assert.Equal(CopyState.CopyFailing, Migration.StateOf(_null));

        Migration.Copy(_bench, _null, proof);
        Migration.Copy(_bench, _null, CopyProof.Content, ResultCode.ResultConflict);

        Assert.Equal(expected, Migration.StateOf(_null));
    }

    [Fact]
    public void Copy_from_before_the_cutover_should_wait_for_its_headers_and_keep_its_proof()
    {
        Migration.Merge(new() { Found = { _null } });
        Migration.Copy(_bench, _null);
        Migration.Reclaim();
        Assert.Equal(CopyState.CopyPending, Migration.StateOf(_null));

        Migration.Fill(new() { Version = _null, Headers = true, AfterCut = true });

        Assert.Equal(CopyState.CopyProven, Migration.StateOf(_null));
    }

    [Fact]
    public void Versions_without_bytes_should_need_no_proof()
    {
        ListedVersion marker = Marker("gone", "1"), empty = Listed("empty", "1", size: 0);
        Migration.Reclaim(marker, empty);
        Assert.Equal([CopyState.CopyProven, CopyState.CopyPending], Migration.Match(marker, empty).Moves.Copies);

        Migration.Copy(_bench, empty, CopyProof.Unknown);

        Assert.Equal(CopyState.CopyProven, Migration.StateOf(empty));
    }

    [Fact]
    public void Copy_should_vouch_for_no_other_key_version_or_content()
    {
        ListedVersion copied = Listed("k", "1");
        Migration.Reclaim(copied);
        Migration.Copy(_bench, copied);

        ListedVersion[] others = [Listed("l", "1"), Listed("k", "2"), _null, Listed("k", "1", 101), new(copied) { Etag = "f" }];

        Assert.All(others, other => Assert.Equal(CopyState.CopyUnknown, Migration.StateOf(other)));
    }

    [Theory]
    [InlineData(true, CopyState.CopyProven)]
    [InlineData(false, CopyState.CopyUnknown)]
    public void Copy_should_vouch_for_older_or_doubtful_remains_only_on_drives(bool hasStaleDrives, CopyState expected)
    {
        ListedVersion[] copied = [_null, Listed("l", "1")];
        Migration.Reclaim(copied);
        Array.ForEach(copied, version => Migration.Copy(_bench, version));
        var query = new MatchLeftovers { Bucket = "b", HasStaleDrives = hasStaleDrives };
        query.Versions.Add([Listed("k", size: 7, modifiedMs: WrittenMs - 1), new(copied[1]) { Size = 0, Doubt = "offline" }]);

        Assert.Equal([expected, expected], _bench.Ask(new Query { MatchLeftovers = query }).Moves.Copies);
    }

    [Fact]
    public void Key_as_a_whole_should_wait_for_each_of_its_own_versions()
    {
        ListedVersion key = new() { Key = "k" }, older = Listed("k", "1", modifiedMs: WrittenMs - 1);
        Migration.Reclaim(_null, older, Listed("kk"));
        Migration.Copy(_bench, _null);
        Assert.Equal(CopyState.CopyPending, Migration.StateOf(key));
        Migration.Fail(older);
        Assert.Equal(CopyState.CopyFailing, Migration.StateOf(key));

        Migration.Copy(_bench, older);

        Assert.Equal(CopyState.CopyRemoved, Migration.StateOf(key));
    }

    [Theory]
    [InlineData(1, "other")]
    [InlineData(-1, "e")]
    public void Version_without_a_copy_should_give_way_only_to_a_later_write(int laterMs, string etag)
    {
        Migration.Reclaim(_null);

        ListedVersion other = Listed("k", modifiedMs: WrittenMs + laterMs);
        Migration.Import(new ListedVersion(other) { Etag = "other", Replaces = _null.Stamp });

        Assert.Equal(etag, Assert.Single(Migration.Versions()).Etag);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Version_that_a_client_has_removed_should_need_no_copy_but_a_late_write_should(bool overwrites)
    {
        Migration.Reclaim(_null);

        Assert.Equal(ResultCode.ResultOk, overwrites ? _bench.Put(Migration.Bucket, "k").Code : _bench.Delete("b", "k").Code);

        ListedVersion late = Listed("k", modifiedMs: LateMs);
        Assert.Equal([CopyState.CopyRemoved, CopyState.CopyUnknown], Migration.Match(_null, late).Moves.Copies);
        Migration.Import(late);
        Assert.Equal(overwrites ? CopyState.CopyRejected : CopyState.CopyPending, Migration.StateOf(late));
    }

    // The earlier time is that of a source whose clock is behind.
    [Theory]
    [InlineData(LateMs)]
    [InlineData(WrittenMs + 1)]
    public void Late_write_should_neither_replace_the_only_copy_nor_count_as_removed(long modifiedMs)
    {
        Migration.Reclaim(_null);
        Migration.Copy(_bench, _null);
        var late = new ListedVersion(Listed("k", modifiedMs: modifiedMs)) { Etag = "late", Replaces = _null.Stamp };

        Migration.Import(late);

        Assert.Equal("e", Assert.Single(Migration.Versions()).Etag);
        Assert.Equal([CopyState.CopyRejected, CopyState.CopyProven], Migration.Match(late, _null).Moves.Copies);
    }

    [Fact]
    public void Hidden_key_should_be_recognized_although_its_probe_had_only_whole_seconds()
    {
        Migration.Reclaim();
        ListedVersion probed = Listed("k", modifiedMs: WrittenMs / 1000 * 1000);
        Migration.Merge(new() { Mode = MergeMode.MergeProbe, Probed = "k", Found = { probed } });
        Assert.Equal(CopyState.CopyPending, Migration.StateOf(_null));
        Assert.Equal(CopyState.CopyUnknown, Migration.StateOf(new(_null) { Etag = "other" }));

        _bench.Delete("b", "k");

        Assert.Equal(CopyState.CopyRemoved, Migration.StateOf(_null));
    }

    [Fact]
    public void Deleted_key_should_not_return_with_a_write_from_before_the_cutover_that_was_hidden()
    {
        Migration.Reclaim(_null);
        _bench.Delete("b", "k");
        var hidden = new ListedVersion(Listed("k", modifiedMs: WrittenMs + 5000)) { Etag = "newer" };

        Migration.Import(hidden);

        Assert.Empty(Migration.Versions());
        Assert.Equal(CopyState.CopyRemoved, Migration.StateOf(hidden));
    }

    [Fact]
    public void Deletion_of_a_key_that_was_never_listed_should_count_once_the_key_is_seen()
    {
        Migration.Reclaim();
        _bench.Delete("b", "k");
        Assert.Equal(CopyState.CopyUnknown, Migration.StateOf(_null));

        Migration.Import(_null);

        Assert.Empty(Migration.Versions());
        Assert.Equal(CopyState.CopyRemoved, Migration.StateOf(_null));
    }
}
