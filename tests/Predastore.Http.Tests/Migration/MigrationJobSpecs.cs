using Amazon.S3.Model;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Tests.Wire;
using Predastore.Simulation.Tests.Store;

namespace Predastore.Http.Tests.Migration;

/// <summary>What the walk and the filler make of an old store that behaves badly, and what the report says.</summary>
public sealed class MigrationJobSpecs
{
    [Fact]
    public async Task Key_with_more_versions_than_a_page_or_an_entry_holds_should_keep_their_order()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        string key = new('k', 1000);
        for (int i = 0; i < 1500; i++)
            door.PutOld(key, isNull: false, i % 7 == 0 ? [] : ["x"]);
        await door.WalkAsync();
        List<OldEntry> versions = door.Old.Of(door.Bucket, key);
        versions.RemoveRange(100, 50);
        door.PutOld(key, isNull: false, "found late");
        (versions[0], versions[900]) = (versions[900], versions[0]);
        await door.CutAsync();

        Assert.Equal(versions.Select(one => one.Listed.Id), (await door.VersionsAsync()).Select(one => one.VersionId));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Paused_migration_should_serve_what_it_has_and_never_ask_the_source(bool isCut)
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("copied", isNull: true, "here");
        await door.WalkAsync();
        await door.FillAsync();
        door.PutOld("listed", isNull: true, "there");
        await door.WalkAsync();
        await door.ChangeAsync(new ChangeMove { Cut = isCut });
        await door.Door.Store.ExecuteAsync(SafetyHolds.Place(SafetyHolds.JobsName, "restored"), default);
        door.Old.Of(door.Bucket, "copied").Clear();
        int calls = door.Calls;

        await door.WalkAsync();
        await door.FillAsync();
        Assert.Equal(("here", 2), (await door.GetAsync("copied"), (await door.VersionsAsync()).Count));
        Assert.Contains("is paused", (await Assert.ThrowsAnyAsync<Exception>(() => door.GetAsync("listed"))).Message);
        Assert.Equal(calls, door.Calls);
    }

    [Fact]
    public async Task Late_writes_should_be_named_and_lie_below_what_was_written_here()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("replaced", isNull: true, "early");
        await door.CutAsync();
        await door.WalkAsync();
        await door.PutAsync("mine", "mine");
        foreach (string key in (string[])["mine", "new", "replaced"])
            door.PutOld(key, isNull: true, "late");

        Assert.Equal(MigrationPhase.Done, (await door.FinishAsync()).Move.Phase);
        Assert.Equal(
            [("mine", NoteKind.NoteLateWriteLost), ("new", NoteKind.NoteLateWrite), ("replaced", NoteKind.NoteLateWrite)],
            (await door.ReportAsync()).Notes.Select(note => (note.Key, note.Kind)));
        Assert.Equal(
            ("mine", "late", "late"), (await door.GetAsync("mine"), await door.GetAsync("new"), await door.GetAsync("replaced")));
    }

    [Theory]
    [InlineData("short", "promised 4 bytes, and sent 3")]
    [InlineData("long", "promised 4 bytes, and sent more")]
    [InlineData("headers", "lists 4 bytes for it, but its headers say 9")]
    [InlineData("denied", "denied")]
    [InlineData("gone", "no longer has it")]
    public async Task Unreadable_version_should_hold_the_end_back_until_it_is_given_up(string fault, string told)
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        OldEntry bad = door.PutOld("bad", isNull: true, "four");
        door.PutOld("good", isNull: true, "good");
        await door.CutAsync();
        await door.WalkAsync();
        bad.Body = new byte[fault == "short" ? 3 : fault == "long" ? 5 : 4];
        bad.Headers.Size = fault == "headers" ? 9ul : 4;
        bad.Fault = fault == "denied" ? new RemoteStoreException(RemoteStoreFault.Unreadable, "denied") : null;
        door.Old.Of(door.Bucket, "bad").RemoveAll(_ => fault == "gone");

        MigrationRow row = await door.FinishAsync();
        Assert.Equal((MigrationPhase.CutOver, 1, 1, true), (row.Move.Phase, row.RemoteVersions, row.Failing, row.CleanChecks > 0));
        Assert.Equal(NoteKind.NoteUnreadable, Assert.Single((await door.ReportAsync()).Notes).Kind);

        row = await door.FinishAsync(drop: true);
        MigrationNote note = Assert.Single((await door.ReportAsync()).Notes);
        Assert.Equal((MigrationPhase.Done, 0, 1, NoteKind.NoteDropped), (row.Move.Phase, row.Failing, row.Notes, note.Kind));
        Assert.Contains(told, note.Text, StringComparison.Ordinal);
        Assert.Equal(["good"], (await door.VersionsAsync()).Select(version => version.Key));
    }

    [Theory]
    [InlineData(1, 1, "right", 0)]
    [InlineData(2, 1, "rightright", 0)]
    [InlineData(1, 2, "\0ight", 1)]
    [InlineData(2, 4, "\0ight\0ight", 1)]
    public async Task Bytes_that_do_not_match_should_be_read_again_and_be_named_if_they_stay(
        int parts, int damaged, string stored, int notes)
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("k", isNull: true, [.. Enumerable.Repeat("right", parts)]);
        door.Way.Damage = bytes => damaged-- > 0 ? [0, .. bytes[1..]] : bytes;

        Assert.Equal(
            (MigrationPhase.Done, notes), await door.FinishAsync() is var row ? (row.Move.Phase, (int)row.Notes) : default);
        Assert.Equal(stored, (await door.Door.Call("GET", $"/{door.Bucket}/k").SendAsync()).Body);
    }

    [Fact]
    public async Task Bytes_that_differ_from_read_to_read_should_never_be_stored_and_come_once_they_are_right()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        OldEntry entry = door.PutOld("k", isNull: true, "right");
        entry.Listed.Etag = "abcd";
        entry.Headers.Checksum = new Actors.Metadata.Checksum
        {
            Algorithm = Actors.Metadata.ChecksumAlgorithm.ChecksumSha256,
            Value = ByteString.CopyFrom(System.Security.Cryptography.SHA256.HashData(entry.Body)),
        };
        door.PutOld("opaque", isNull: true, "x").Listed.Etag = "abcd";
        byte noise = 0;
        door.Way.Damage = bytes => bytes.Length > 1 ? [noise++, .. bytes[1..]] : bytes;
        Assert.Equal(1, (await door.FinishAsync()).Failing);

        door.Way.Damage = bytes => bytes;
        door.Pass(TimeSpan.FromHours(1));
        Assert.Equal((MigrationPhase.Done, 0, 1), await door.FinishAsync() is var row
            ? (row.Move.Phase, row.Notes, row.SizeOnly)
            : default);
        Assert.Equal("right", (await door.Door.Call("GET", $"/{door.Bucket}/k").SendAsync()).Body);
    }

    [Fact]
    public async Task Version_that_was_mended_should_be_tried_again_before_it_is_given_up()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        OldEntry entry = door.PutOld("k", isNull: true, "x");
        entry.Fault = new RemoteStoreException(RemoteStoreFault.Unreadable, "denied");
        for (int i = 0; i < 3; i++)
            Assert.Equal(1, (await door.FinishAsync()).Failing);
        entry.Fault = null;

        Assert.Equal(MigrationPhase.Done, (await door.FinishAsync(drop: true)).Move.Phase);
        Assert.Equal("x", await door.GetAsync("k"));
    }

    [Fact]
    public async Task Large_version_should_go_on_at_the_part_where_it_was_cut_short()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("k", isNull: true, "a", "b", "c", "d");
        int reads = 0;
        door.Way.Damage = bytes => ++reads == 3 ? throw new RemoteStoreException(RemoteStoreFault.Unusable, "It is away.") : bytes;
        await door.WalkAsync();
        await door.FillAsync();
        Assert.Equal("The copy failed. It is away.", (await door.RowAsync()).Error);
        await door.FillAsync();

        Assert.Equal((5, 0, ""), await door.RowAsync() is var row ? (reads, row.RemoteVersions, row.Error) : default);
        Assert.Equal("abcd", await door.GetAsync("k"));
    }

    [Fact]
    public async Task Byte_limit_should_hold_the_filler_back_until_it_is_raised()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        for (int i = 0; i < 10; i++)
            door.PutOld($"k{i}", isNull: true, new string('x', 1000));
        await door.ChangeAsync(new ChangeMove { BytesPerSecond = 100 });
        await door.WalkAsync();
        Task filling = door.FillAsync();
        Assert.Equal((false, 9), (filling.IsCompleted, (await door.RowAsync()).RemoteVersions));

        await door.ChangeAsync(new ChangeMove { BytesPerSecond = 0 });
        door.Pass(TimeSpan.FromSeconds(1));
        await filling.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(0, (await door.RowAsync()).RemoteVersions);
    }

    [Fact]
    public async Task Listing_that_repeats_a_version_should_be_refused_and_not_be_believed()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("a", isNull: true, "x").Listed.Key = "b";
        door.PutOld("b", isNull: true, "x");

        MigrationRow row = await door.FinishAsync();
        Assert.Equal((MigrationPhase.CutOver, 0), (row.Move.Phase, row.Versions));
        Assert.Contains("repeats versions", row.Error, StringComparison.Ordinal);
        Assert.Equal("SlowDown", (await WireDoor.RefusedAsync(door.VersionsAsync)).Code);
    }

    [Fact]
    public async Task Cancelled_move_should_keep_what_has_come_and_free_the_bucket()
    {
        await using MigratingGateway door = await MigratingGateway.StartAsync();
        door.PutOld("come", isNull: true, "x");
        await door.WalkAsync();
        await door.FillAsync();
        door.PutOld("not yet", isNull: true, "x");
        await door.WalkAsync();
        door.IsAway = true;
        await door.ChangeAsync(new ChangeMove { Cancel = true });
        await door.WalkAsync();
        await door.WalkAsync();
        await door.PutAsync("mine", "x");

        Assert.Equal(["come", "mine"], (await door.VersionsAsync()).Select((S3ObjectVersion version) => version.Key));
        Assert.Equal("not yet", Assert.Single((await door.ReportAsync()).Notes).Key);
        Assert.Equal(ResultCode.ResultBucketNotEmpty, (await door.ChangeAsync(new ChangeMove { Start = "old" })).Code);
    }
}
