using Amazon.S3.Model;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;
using Predastore.Testing;

namespace Predastore.Http.Tests.Migration;

/// <summary>What the scan and the fetcher do with a source that behaves badly, and what the report says.</summary>
public sealed class MigrationJobSpecs
{
    [Fact]
    public async Task Key_with_more_versions_than_a_page_or_an_entry_holds_should_keep_their_order()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        string key = new('k', 1000);
        for (int i = 0; i < 1500; i++)
            gateway.PutInSource(key, isNull: false, i % 7 == 0 ? [] : ["x"]);
        await gateway.WalkAsync();
        List<SourceEntry> versions = gateway.Old.Of(gateway.Bucket, key);
        versions.RemoveRange(100, 50);
        gateway.PutInSource(key, isNull: false, "found late");
        (versions[0], versions[900]) = (versions[900], versions[0]);
        await gateway.CutAsync();

        Assert.Equal(versions.Select(one => one.Listed.Id), (await gateway.VersionsAsync()).Select(one => one.VersionId));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Paused_migration_should_serve_what_it_has_and_never_ask_the_source(bool isCut)
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("copied", isNull: true, "here");
        await gateway.WalkAsync();
        await gateway.FillAsync();
        gateway.PutInSource("listed", isNull: true, "there");
        await gateway.WalkAsync();
        await gateway.ChangeAsync(new ChangeMove { Cut = isCut });
        await gateway.Door.Store.ExecuteAsync(SafetyHolds.Place(SafetyHolds.JobsName, "restored"), default);
        gateway.Old.Of(gateway.Bucket, "copied").Clear();
        int calls = gateway.Calls;

        await gateway.WalkAsync();
        await gateway.FillAsync();
        Assert.Equal(("here", 2), (await gateway.GetAsync("copied"), (await gateway.VersionsAsync()).Count));
        Assert.Contains("is paused", (await Assert.ThrowsAnyAsync<Exception>(() => gateway.GetAsync("listed"))).Message);
        Assert.Equal(calls, gateway.Calls);
    }

    [Fact]
    public async Task Late_writes_should_be_reported_and_be_older_than_local_writes()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("replaced", isNull: true, "early");
        gateway.PutInSource("unchanged", isNull: true, "early");
        await gateway.CutAsync();
        await gateway.WalkAsync();
        await gateway.PutAsync("mine", "mine");
        foreach (string key in (string[])["mine", "new", "replaced"])
            gateway.PutInSource(key, isNull: true, "late");

        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync()).Move.Phase);
        Assert.Equal(
            [("mine", NoteKind.NoteLateWriteLost), ("new", NoteKind.NoteLateWrite), ("replaced", NoteKind.NoteLateWrite)],
            (await gateway.ReportAsync()).Notes.Select(note => (note.Key, note.Kind)));
        Assert.Equal(
            ("mine", "late", "late"), (await gateway.GetAsync("mine"), await gateway.GetAsync("new"),
                await gateway.GetAsync("replaced")));
    }

    [Theory]
    [InlineData("short", "announced 4 bytes, but sent 3")]
    [InlineData("long", "announced 4 bytes, but sent more")]
    [InlineData("headers", "lists it with 4 bytes, but its headers say 9")]
    [InlineData("denied", "denied")]
    [InlineData("gone", "no longer has it")]
    public async Task Unreadable_version_should_block_the_end_until_it_is_dropped(string fault, string told)
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry bad = gateway.PutInSource("bad", isNull: true, "four");
        gateway.PutInSource("good", isNull: true, "good");
        await gateway.CutAsync();
        await gateway.WalkAsync();
        bad.Body = new byte[fault == "short" ? 3 : fault == "long" ? 5 : 4];
        bad.Headers.Size = fault == "headers" ? 9ul : 4;
        bad.Fault = fault == "denied" ? new RemoteStoreException(RemoteStoreFault.Unreadable, "denied") : null;
        gateway.Old.Of(gateway.Bucket, "bad").RemoveAll(_ => fault == "gone");

        MigrationRow row = await gateway.FinishAsync();
        Assert.Equal(
            (MigrationPhase.CutOver, 1, 1, true), (row.Move.Phase, row.RemoteVersions, row.Failing, row.CleanChecks > 0));
        Assert.Equal(NoteKind.NoteUnreadable, Assert.Single((await gateway.ReportAsync()).Notes).Kind);

        row = await gateway.FinishAsync(drop: true);
        MigrationNote note = Assert.Single((await gateway.ReportAsync()).Notes);
        Assert.Equal((MigrationPhase.Done, 0, 1, NoteKind.NoteDropped), (row.Move.Phase, row.Failing, row.Notes, note.Kind));
        Assert.Contains(told, note.Text, StringComparison.Ordinal);
        Assert.Equal(["good"], (await gateway.VersionsAsync()).Select(version => version.Key));
    }

    [Theory]
    [InlineData(1, 1, "right", 0)]
    [InlineData(2, 1, "rightright", 0)]
    [InlineData(1, 2, "\0ight", 1)]
    [InlineData(2, 4, "\0ight\0ight", 1)]
    public async Task Mismatching_data_should_be_read_again_and_be_reported_if_it_is_unchanged(
        int parts, int damaged, string stored, int notes)
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("k", isNull: true, [.. Enumerable.Repeat("right", parts)]);
        gateway.Way.Damage = bytes => damaged-- > 0 ? [0, .. bytes[1..]] : bytes;

        Assert.Equal(
            (MigrationPhase.Done, notes), await gateway.FinishAsync() is var row ? (row.Move.Phase, (int)row.Notes) : default);
        Assert.Equal(stored, (await gateway.Door.Call("GET", $"/{gateway.Bucket}/k").SendAsync()).Body);
    }

    [Fact]
    public async Task Data_that_differs_from_read_to_read_should_be_stored_only_once_it_is_correct()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry entry = gateway.PutInSource("k", isNull: true, "right");
        entry.Listed.Etag = "abcd";
        entry.Headers.Checksum = new Actors.Metadata.Checksum
        {
            Algorithm = Actors.Metadata.ChecksumAlgorithm.ChecksumSha256,
            Value = ByteString.CopyFrom(System.Security.Cryptography.SHA256.HashData(entry.Body)),
        };
        gateway.PutInSource("opaque", isNull: true, "x").Listed.Etag = "abcd";
        byte noise = 0;
        gateway.Way.Damage = bytes => bytes.Length > 1 ? [noise++, .. bytes[1..]] : bytes;
        Assert.Equal(1, (await gateway.FinishAsync()).Failing);

        gateway.Way.Damage = bytes => bytes;
        gateway.Pass(TimeSpan.FromHours(1));
        Assert.Equal((MigrationPhase.Done, 0, 1), await gateway.FinishAsync() is var row
            ? (row.Move.Phase, row.Notes, row.SizeOnly)
            : default);
        Assert.Equal("right", (await gateway.Door.Call("GET", $"/{gateway.Bucket}/k").SendAsync()).Body);
    }

    [Fact]
    public async Task Repaired_version_should_be_retried_before_it_is_dropped()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        SourceEntry entry = gateway.PutInSource("k", isNull: true, "x");
        entry.Fault = new RemoteStoreException(RemoteStoreFault.Unreadable, "denied");
        for (int i = 0; i < 3; i++)
            Assert.Equal(1, (await gateway.FinishAsync()).Failing);
        entry.Fault = null;

        Assert.Equal(MigrationPhase.Done, (await gateway.FinishAsync(drop: true)).Move.Phase);
        Assert.Equal("x", await gateway.GetAsync("k"));
    }

    [Fact]
    public async Task Multipart_version_should_resume_at_the_interrupted_part()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("k", isNull: true, "a", "b", "c", "d");
        int reads = 0;
        gateway.Way.Damage = bytes =>
            ++reads == 3 ? throw new RemoteStoreException(RemoteStoreFault.Unusable, "It is away.") : bytes;
        await gateway.WalkAsync();
        await gateway.FillAsync();
        Assert.Equal("The copy failed. It is away.", (await gateway.RowAsync()).Error);
        await gateway.FillAsync();

        Assert.Equal((5, 0, ""), await gateway.RowAsync() is var row ? (reads, row.RemoteVersions, row.Error) : default);
        Assert.Equal("abcd", await gateway.GetAsync("k"));
    }

    [Fact]
    public async Task Bandwidth_limit_should_throttle_the_copy_until_it_is_raised()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        for (int i = 0; i < 10; i++)
            gateway.PutInSource($"k{i}", isNull: true, [.. Enumerable.Repeat(new string('x', 1000), i + 1)]);
        await gateway.ChangeAsync(new ChangeMove { BytesPerSecond = 100 });
        await gateway.WalkAsync();
        Task filling = gateway.FillAsync();
        Assert.Equal((false, 9), (filling.IsCompleted, (await gateway.RowAsync()).RemoteVersions));

        await gateway.ChangeAsync(new ChangeMove { BytesPerSecond = 0 });
        gateway.Pass(TimeSpan.FromSeconds(1));
        await filling.WaitAsync(WaitLimit.Seconds(60));
        Assert.Equal(0, (await gateway.RowAsync()).RemoteVersions);
    }

    [Fact]
    public async Task Listing_that_repeats_a_version_should_be_refused_and_not_be_believed()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("a", isNull: true, "x").Listed.Key = "b";
        gateway.PutInSource("b", isNull: true, "x");

        MigrationRow row = await gateway.FinishAsync();
        Assert.Equal((MigrationPhase.CutOver, 0), (row.Move.Phase, row.Versions));
        Assert.Contains("repeats versions", row.Error, StringComparison.Ordinal);
        Assert.Equal("SlowDown", (await WireDoor.RefusedAsync(gateway.VersionsAsync)).Code);
    }

    [Fact]
    public async Task Cancelled_migration_should_keep_what_was_copied_and_free_the_bucket()
    {
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.PutInSource("come", isNull: true, "x");
        await gateway.WalkAsync();
        await gateway.FillAsync();
        gateway.PutInSource("not yet", isNull: true, "x");
        await gateway.WalkAsync();
        gateway.IsAway = true;
        await gateway.ChangeAsync(new ChangeMove { Cancel = true });
        await gateway.WalkAsync();
        await gateway.WalkAsync();
        await gateway.PutAsync("mine", "x");

        Assert.Equal(["come", "mine"], (await gateway.VersionsAsync()).Select((S3ObjectVersion version) => version.Key));
        Assert.Equal("not yet", Assert.Single((await gateway.ReportAsync()).Notes).Key);
        Assert.Equal(ResultCode.ResultBucketNotEmpty, (await gateway.ChangeAsync(new ChangeMove { Start = "old" })).Code);
    }
}
