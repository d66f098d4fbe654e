using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Tests.Metadata;

namespace Predastore.Actors.Tests.Sites;

public sealed class SiteRejoinSpecs : SitePairSpecs
{
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(9)]
    public async Task Rejoin_should_account_for_every_write_whichever_response_is_lost(int lost)
    {
        await DivergeAsync(_pair);
        int calls = 0;
        _pair.Answers = request => request.Site is { CallCase: SiteCall.CallOneofCase.None } || ++calls != lost;

        IList<SiteNote> notes = await _pair.RejoinAsync();

        Assert.Equal(
            [
                "RevokedKey /access key AKIA1 of account me", "Setting gone/", "Setting late/", "LostAndFound late/k",
                "LostAndFound plain/both", "Undone plain/deleted", "Merged plain/east", "Undone versions/erased",
                "Undone versions/marked", "Merged versions/new",
            ],
            notes.Select(note => $"{note.Kind.ToString()["SiteNote".Length..]} {note.Bucket}/{note.Key}"));
        Assert.Equal([1, 2, 2, 0, 2, 3, 0, 0], West.View.Row.Noted);
        Assert.Equal((SiteRole.SiteStandby, RejoinPhase.RejoinNone), (East.Role, West.View.Row.Rejoin));
        _pair.AssertEqual();
        string found = Assert.Single(East.Buckets, name => name.StartsWith("lost-found-plain-", StringComparison.Ordinal));
        Assert.Equal(("west", "east", "root"), (East.Text("plain", "both"), East.Text(found, "both"), East.Bucket(found)!.Owner));
        Assert.Equal(
            ("east", "east", "secret"), (West.Text("plain", "east"), West.Text("versions", "new"), East.SecretOf("AKIA1")));
        string?[] back = [East.Text("plain", "deleted"), East.Text("versions", "erased"), East.Text("versions", "marked"),
            East.Text("gone", "k")];
        Assert.All(back, text => Assert.Equal("old", text));
    }

    [Fact]
    public async Task Site_key_should_write_into_a_primary_only_during_a_rejoin_and_never_delete()
    {
        await DivergeAsync(_pair);
        VersionRow row = West.Bench.Get("plain", "deleted").Version;
        var head = new ReplicationHeader
        {
            Target = "plain",
            Source = "plain",
            Site = true,
            Era = 2,
            ClusterId = Bench.Bytes("east"),
            Origin = 1
        };
        var deletion = new LinkOffer { Head = head, Items = { new OfferedVersion { Key = row.Key, Removed = row.Name() } } };

        Assert.Equal(ReplicationFaultKind.Role,
            (await West.CallAsync(new ReplicationRequest { Test = head }, null, default)).Error?.Fault);
        await West.Control.RejoinAsync(false, default);
        Assert.Null((await West.CallAsync(new ReplicationRequest { Test = head }, null, default)).Error);
        await West.CallAsync(new ReplicationRequest { Offer = deletion }, null, default);
        Assert.Equal("old", West.Text("plain", "deleted"));
    }

    [Fact]
    public async Task Version_that_one_site_has_locked_and_the_other_deleted_should_go_to_lost_and_found()
    {
        string id = East.Put(East.Make("b", isLocked: true).Name, "k", "text");
        await _pair.JoinAsync();
        await West.Control.PromoteAsync(default);
        West.Delete("b", "k", id);
        East.Must(new Command { UpdateVersion = new() { Bucket = "b", Key = "k", LegalHold = true } });

        Assert.Equal(SiteNoteKind.SiteNoteLostAndFound, Assert.Single(await _pair.RejoinAsync()).Kind);
        Assert.True(West.Bench.Get(West.Buckets[^1], "k", id).Version.LegalHold);
        _pair.AssertEqual();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Version_under_a_key_that_the_primary_lacks_should_wait_for_a_key_or_be_given_up(bool givesUp)
    {
        East.Make("b");
        await _pair.JoinAsync();
        _pair.Cut();
        var seal = new InnerSeal { Kind = InnerSealKind.InnerSealKms, Key = ByteString.CopyFromUtf8("east's"), KeyId = "k" };
        East.Put("b", "k", new string('x', 40), row => row.InnerSeal = seal);
        await West.Control.PromoteAsync(default);
        (West.Store.Keyring, West.Store.UnknownKey) = (null, "east's");
        _pair.Cut(false);

        Assert.Empty(await _pair.RejoinAsync());
        Assert.Contains("b/k", West.View.Row.Problem, StringComparison.Ordinal);

        West.Store.Keyring = givesUp ? null : "west's";
        Assert.Equal(givesUp
            ? SiteNoteKind.SiteNoteGivenUp
            : SiteNoteKind.SiteNoteMerged, Assert.Single(await _pair.RejoinAsync(givesUp)).Kind);
        Assert.Equal(West.Store.Keyring, East.Bench.Get("b", "k").Version?.InnerSeal.Key.ToStringUtf8());
        _pair.AssertEqual();
    }

    /// <summary>With GOLDEN_LOGS=FOLDER it writes the golden logs of both sites.</summary>
    [Fact]
    public async Task Every_step_should_give_the_same_rows_however_the_log_is_cut_into_batches()
    {
        East.Must(new Command { SetAccountQuota = new() { Account = "me", Quota = new Quota { Bytes = 9999 } } });
        _pair.Cut();
        await Assert.ThrowsAnyAsync<Exception>(() => _pair.BeginJoinAsync());
        _pair.Cut(false);
        await DivergeAsync(_pair);
        await _pair.RejoinAsync();
        await West.Control.SwitchAsync(new(), default);
        await West.Control.CancelSwitchAsync(default);
        await West.Control.SwitchAsync(new(), default);
        await _pair.RunAsync();
        await West.Control.LeaveAsync(default);
        East.SetKey("AKIA2", "waits");
        await _pair.RunAsync();

        // SiteRollbackSpecs has the step of level 4, and SiteTaskSpecs that of level 7.
        ChangeSite.StepOneofCase[] later = [ChangeSite.StepOneofCase.Resign, ChangeSite.StepOneofCase.Resume];
        Assert.Equal(later, Enum.GetValues<ChangeSite.StepOneofCase>().Except(
            East.Bench.Log.Concat(West.Bench.Log)
                .Select(entry => Command.Parser.ParseFrom(entry.Data.Span).ChangeSite?.StepCase ?? 0)));
        East.WriteGoldenLog("level-3");
        West.WriteGoldenLog("level-3");
    }

    [Fact]
    public async Task Steps_that_come_damaged_or_in_any_order_should_never_stop_a_replica()
    {
        await DivergeAsync(_pair);
        await _pair.RejoinAsync();
        await West.Control.SwitchAsync(new(), default);
        await _pair.RunAsync();
        ChangeSite[] steps =
        [
            .. East.Bench.Log.Concat(West.Bench.Log).Select(entry => Command.Parser.ParseFrom(entry.Data.Span).ChangeSite)
                .OfType<ChangeSite>(),
        ];

        for (int seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            List<MetadataEntry> log = (seed % 2 == 0 ? East : West).Bench.Log;
            using var bench = new Bench(initialise: false);
            bench.Store.Apply(log[..random.Next(4, log.Count)]);
            for (int step = 0; step < 60; step++)
            {
                ChangeSite change = Damaged(steps[random.Next(steps.Length)], random);
                change.Era = bench.Ask(new Query { GetSite = new() { Progress = true, Needs = true, Settings = true } })
                    .Site.Row?.Era ?? 0;
                Exception? thrown = Record.Exception(() => bench.Execute(new Command { FeatureLevel = 3, ChangeSite = change }));
                Assert.True(thrown is null, $"seed {seed}, {change}: {thrown}");
            }
        }
    }

    private static ChangeSite Damaged(ChangeSite step, Random random)
    {
        byte[] bytes = step.ToByteArray();
        bytes[random.Next(bytes.Length)] ^= (byte)(random.Next(2) << random.Next(8));
        try
        {
            return ChangeSite.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return step.Clone();
        }
    }

    // West is promoted during a network partition, and clients write at both sites.
    internal static async Task DivergeAsync(SitePair pair)
    {
        (TestSite east, TestSite west) = (pair.East, pair.West);
        east.Make("plain");
        east.Make("gone");
        east.Make("versions", isLocked: true);
        east.SetKey("AKIA1", "secret");
        string erased = east.Put("versions", "erased", "old");
        foreach ((string bucket, string key) in new[] { ("plain", "both"), ("plain", "deleted"), ("versions", "marked"),
            ("gone", "k") })
            east.Put(bucket, key, "old");

        await pair.JoinAsync();
        pair.Cut();
        await west.Control.PromoteAsync(default);
        west.Put("plain", "both", "west");
        await pair.RunAsync(1);

        foreach ((string bucket, string key) in new[] { ("plain", "both"), ("plain", "east"), ("versions", "new"),
            (east.Make("late").Name, "k") })
            east.Put(bucket, key, "east");

        east.Delete("plain", "deleted");
        east.Delete("versions", "marked");
        east.Delete("versions", "erased", erased);
        east.Delete("gone", "k");
        east.Must(new Command { DeleteBucket = new() { Name = "gone" } });
        east.SetKey("AKIA1", null);
        pair.Cut(false);
        await pair.RunAsync(2);
        Assert.Equal((SiteRole.SiteFormer, null), (east.Role, west.Text("plain", "east")));
    }
}
