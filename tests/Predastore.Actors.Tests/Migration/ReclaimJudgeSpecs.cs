using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Actors.Tests.Migration;

/// <summary>
/// Each condition on a key keeps it at the source alone. The key "k" has a second version, which is in order, and the key "other"
/// shows that the deletion runs.
/// </summary>
public sealed class ReclaimJudgeSpecs : IAsyncLifetime, IAsyncDisposable
{
    private static readonly RemoteStoreException Denied = new(RemoteStoreFault.Unreadable, "It is denied.");

    private readonly ReclaimFixture _fixture = new();
    private readonly SourceEntry _version;

    public ReclaimJudgeSpecs()
    {
        _fixture.Put("k");
        _version = _fixture.Put("k", parts: 2);
        _fixture.Put("other");
    }

    private MigrationDriver Migration => _fixture.Migration;

    public Task InitializeAsync() => Task.CompletedTask;

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    [Fact]
    public async Task Keys_should_wait_for_their_copies()
    {
        await _fixture.ScanAsync();
        Migration.Agree();
        await _fixture.DeleteAsync();
        Assert.Equal(("k k other", false), (_fixture.Left, Migration.Row.Reclaim.HasKept));

        await _fixture.CopyAsync();

        await AssertDeletedAsync();
        Assert.Equal((2, 4 * ReclaimFixture.PartBytes), (Migration.Row.Reclaim.Keys, Migration.Row.Reclaim.Bytes));
        Assert.Equal(_version.Body, await _fixture.Store.ReadAsync("k"));
    }

    [Fact]
    public async Task Unreadable_version_should_keep_its_key_until_a_client_deletes_it()
    {
        _version.Fault = Denied;
        await _fixture.ScanCopyAndAgreeAsync();
        await AssertKeptAsync(NoteKind.NoteUnreadable, "It is denied.");

        var delete = new DeleteItem { Key = "k", VersionId = _version.Listed.Id };
        Migration.Run(new() { DeleteVersions = new() { Bucket = _fixture.Bucket, Items = { delete } } });

        await AssertDeletedAsync();
    }

    [Fact]
    public async Task Undecided_version_should_keep_its_key_although_it_was_never_imported()
    {
        _fixture.Source.Of(_fixture.Bucket, "k").Remove(_version);
        await _fixture.ScanCopyAndAgreeAsync();
        _fixture.Source.Of(_fixture.Bucket, "k").Insert(0, _version);
        _version.IsDoubtful = true;
        await AssertKeptAsync(NoteKind.NoteKept, "is not in this cluster. It is undecided.");

        _version.IsDoubtful = false;
        await _fixture.DeleteAsync();
        Assert.Equal("k k", _fixture.Left);
        await _fixture.CopyAsync();

        await AssertDeletedAsync();
    }

    [Fact]
    public async Task Objection_of_the_source_should_keep_a_key()
    {
        await _fixture.ScanCopyAndAgreeAsync();
        _fixture.Way.Amend = key => key with { Objection = key.Key == "k" ? "It has changed." : null };

        await AssertKeptAsync(NoteKind.NoteKept, "It has changed.");
    }

    [Fact]
    public async Task Copy_that_two_equal_reads_have_excused_should_keep_its_key()
    {
        _version.Body[0] ^= 1;
        await _fixture.ScanCopyAndAgreeAsync();

        await AssertKeptAsync(NoteKind.NoteKept, "its data does not match its ETag or checksum");
    }

    [Fact]
    public async Task Two_equal_reads_should_excuse_no_mismatch_after_the_consent()
    {
        _version.Body[0] ^= 1;
        await _fixture.ScanAsync();
        Migration.Agree();
        await _fixture.CopyAsync();

        await AssertKeptAsync(NoteKind.NoteUnreadable, "The data does not match its ETag, so it stays in the source.");
    }

    [Fact]
    public async Task Copy_without_a_proof_should_keep_its_key_until_it_equals_a_confirmed_read()
    {
        _version.HasOpaqueEtag = true;
        await _fixture.ScanCopyAndAgreeAsync();
        _version.Fault = Denied;
        await AssertKeptAsync(NoteKind.NoteKept, "the source cannot confirm it");

        _version.Fault = null;
        _version.Body[^1] ^= 1;
        await AssertKeptAsync(NoteKind.NoteKept, "its copy differs from a second read of the source");

        _version.Body[^1] ^= 1;
        await AssertDeletedAsync();
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(2u)]
    public async Task Lost_data_or_parity_shard_should_keep_its_key_until_it_is_healed(uint shard)
    {
        await _fixture.ScanCopyAndAgreeAsync();
        var get = new GetVersion { Bucket = _fixture.Bucket, Key = "k", WithData = true };
        _fixture.Store.Lose(_fixture.Store.Metadata.Ask(new Query { GetVersion = get }).Parts[1].Data, shard);
        await AssertKeptAsync(NoteKind.NoteKept, "a shard of its copy is missing");

        await _fixture.Store.RoundAsync();

        await AssertDeletedAsync();
    }

    [Fact]
    public async Task Offline_disk_should_keep_all_keys_until_it_returns()
    {
        await _fixture.ScanCopyAndAgreeAsync();
        _fixture.Store.Stores.Down[2] = true;
        await _fixture.DeleteAsync();
        Assert.Equal(("k k other", 2), (_fixture.Left, Migration.Row.Reclaim.Kept));

        _fixture.Store.Stores.Down.Clear();

        await AssertDeletedAsync();
    }

    private async Task AssertKeptAsync(NoteKind kind, string reason)
    {
        await _fixture.DeleteAsync();
        Assert.Equal(("k k", MigrationPhase.CutOver), (_fixture.Left, Migration.Row.Move.Phase));
        Assert.Contains(reason, Assert.Single(Migration.Report.Notes, note => note.Kind == kind && note.Key == "k").Text);
    }

    private async Task AssertDeletedAsync()
    {
        await _fixture.DeleteAsync();
        Assert.Equal(("", MigrationPhase.Dropping), (_fixture.Left, Migration.Row.Move.Phase));
        Assert.Empty(Migration.Report.Notes);
    }
}
