using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;

namespace Predastore.Actors.Tests.Sites;

public sealed class SiteSettingsSpecs : SitePairSpecs
{
    [Fact]
    public async Task Join_should_replicate_existing_settings_under_the_keys_of_the_standby()
    {
        East.Make("a", isLocked: true);
        East.Make("b");
        string id = East.Put("a", "k", "old");
        East.SetKey("AKIA1", "secret");
        East.Must(new Command { SetAccountQuota = new() { Account = "me", Quota = new Quota { Bytes = 99 } } });
        West.Make("of-the-file");

        await _pair.JoinAsync();

        _pair.AssertEqual();
        Assert.Equal(("old", "secret"), (West.Text("a", "k", id), West.SecretOf("AKIA1")));
        Assert.NotEqual(West.Bucket("a")!.Id, West.Bucket("b")!.Id);
        West.Masters.UnwrapBucketKey(West.Bucket("a")!.Keys.Single().Blob.Span, 1).Dispose();
        Assert.Equal(99, West.Bench.Ask(new Query { ListUsage = new() { Account = "me" } }).Usage.Accounts[0].Quota.Bytes);
        Assert.Equal(_pair.NowMs, West.View.UntilMs);
    }

    [Fact]
    public async Task Store_setting_should_reach_a_standby_and_not_keep_it_from_joining()
    {
        _pair.Upgrade();
        East.Make("a");
        East.Put("a", "k", "text");
        East.Must(SettingOf("of the primary"));
        West.Must(SettingOf("of the standby"));

        await _pair.JoinAsync();

        var name = new IdentityName { Kind = IdentityType.IdentitySettings, Id = StoreSettings.Id };
        IdentityRow found = West.Bench.Ask(new Query { FindIdentities = new() { Names = { name } } }).Identities[0];
        Assert.Equal("of the primary", found.Documents["publicAccessBlock"].ToStringUtf8());
        Assert.Equal(Feature.StoreAcls, CommandLevel.Of(SettingOf("")));
        West.WriteGoldenLog("store-setting");

        static Command SettingOf(string document)
        {
            var row = new IdentityRow { Kind = IdentityType.IdentitySettings, Id = StoreSettings.Id, Folded = StoreSettings.Id };
            row.Documents.Add("publicAccessBlock", ByteString.CopyFromUtf8(document));
            return new Command { ChangeIdentities = new ChangeIdentities { Puts = { row } } };
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Setting_of_a_higher_level_should_wait_for_the_upgrade_of_the_standby(bool ofStore)
    {
        await _pair.JoinAsync();
        _pair.Upgrade(west: false);
        East.Make("a");
        await _pair.RunAsync();
        Assert.Equal(["a"], West.Buckets);

        var store = new IdentityRow { Kind = IdentityType.IdentitySettings, Id = StoreSettings.Id, Folded = StoreSettings.Id };
        ulong changed = East.Bench.Ask(new Query { FindIdentities = new() }).IdentitiesChanged;
        East.Make("b");
        East.Must(ofStore
            ? new Command { ChangeIdentities = new() { Puts = { store }, Expected = changed } }
            : new Command { UpdateBucket = new() { Name = "b", PutDocuments = { ["dropLeadingSlashes"] = ByteString.Empty } } });
        await _pair.RunAsync(withObjects: false);
        Assert.Equal(["a"], West.Buckets);

        _pair.Upgrade(east: false);
        await _pair.RunAsync(rounds: 30);
        _pair.AssertEqual();
        Assert.Equal(["a", "b"], West.Buckets);
    }

    [Theory]
    [InlineData("objects", false, "must be empty")]
    [InlineData("identities", false, "must be empty")]
    [InlineData("region", false, "differ in: region")]
    [InlineData("account root", true, "[[auth]]")]
    public async Task Join_should_refuse_a_standby_that_does_not_fit(string what, bool allowsDifferences, string expected)
    {
        if (what == "objects")
            West.Put(West.Make("b").Name, "k", "text");
        else if (what == "identities")
            West.SetKey("AKIA1", "secret");
        else
            West.Facts[what] = "other";

        SiteException error = await Assert.ThrowsAsync<SiteException>(() => _pair.BeginJoinAsync(allowsDifferences));

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
        Assert.Equal((SiteRole.SiteNone, SiteRole.SiteNone), (East.Role, West.Role));
        Assert.DoesNotContain(
            East.Bench.Ask(new Query { ListLinkKeys = new ListLinkKeys() }).Links.Keys,
            key => key.Name == SiteControl.ReturnRemoteName);
    }

    [Fact]
    public async Task Join_should_be_repeatable_after_a_lost_response()
    {
        _pair.Answers = request => request.Site.Join is null;
        await Assert.ThrowsAsync<SiteException>(() => _pair.BeginJoinAsync());
        _pair.Answers = _ => true;

        await _pair.JoinAsync();

        Assert.Equal((SiteRole.SitePrimary, SiteRole.SiteStandby), (East.Role, West.Role));
    }

    [Fact]
    public async Task Standby_should_refuse_writes_and_name_the_primary_but_record_the_use_of_keys()
    {
        East.Make("b");
        East.SetKey("AKIA1", "secret");
        await _pair.JoinAsync();

        CommandResult[] refused =
        [
            West.TryPut("b", "k", "text"),
            .. new Command[]
            {
                new() { CreateBucket = new() { Name = "c" } }, new() { UpdateBucket = new() { Name = "b", SetTags = true } },
                new() { DeleteBucket = new() { Name = "b" } }, new() { DeleteVersions = new() { Bucket = "b" } },
                new() { UpdateVersion = new() { Bucket = "b" } }, new() { CreateUpload = new() { Bucket = "b" } },
                new() { PutPart = new() { Bucket = "b" } }, new() { CompleteUpload = new() { Bucket = "b" } },
                new() { SetAccountQuota = new() { Account = "me" } },
                    new() { ChangeMove = new() { Bucket = "b", Start = "back" } },
                West.KeyCommand("AKIA1", null), West.KeyCommand("AKIA2", "new"),
            }.Select(West.Store.Run),
        ];

        Assert.All(refused, result =>
            Assert.Equal((ResultCode.ResultReadOnly, true), (result.Code, result.Message.Contains("at east"))));
        West.SetKey("AKIA1", "secret", row => row.UsedMs = 5);
    }

    [Fact]
    public async Task Key_revocation_should_overtake_a_backlog_that_holds_the_recovery_point_back()
    {
        East.Make("b");
        East.SetKey("AKIA1", "secret");
        await _pair.JoinAsync();
        long writtenMs = _pair.NowMs;
        East.Put("b", "k", "text");
        East.SetKey("AKIA1", null);

        await _pair.RunAsync(2, withObjects: false);

        Assert.Null(West.SecretOf("AKIA1"));
        Assert.Equal((writtenMs, writtenMs), (East.View.UntilMs, West.View.UntilMs));
    }

    [Fact]
    public async Task Object_should_not_overtake_earlier_settings()
    {
        East.Make("b");
        await _pair.JoinAsync();
        East.Must(new Command { UpdateBucket = new() { Name = "b", Acl = "private" } });
        East.Put("b", "k", "text");

        _pair.Carries = request => request.Site is null;
        await East.SendObjectsAsync();
        Assert.Null(West.Text("b", "k"));

        _pair.Cut(false);
        await East.SendObjectsAsync();
        Assert.Equal(("text", "private"), (West.Text("b", "k"), West.Bucket("b")!.Acl));
    }

    [Fact]
    public async Task Settings_of_many_pages_should_be_applied_atomically()
    {
        await _pair.JoinAsync();
        ByteString large = ByteString.CopyFrom(new byte[200 << 10]);
        for (int key = 0; key < 14; key++)
            East.SetKey($"AKIA{key}", "first", row => row.Document = large);

        int pages = 0;
        _pair.Answers = request =>
        {
            // A key of the first page changes while the later ones are sent, and the response to the second page is lost.
            Assert.Equal(request.Site.Settings.Last, West.SecretOf("AKIA1") is not null);
            if (++pages == 1)
                East.SetKey("AKIA0", "second");

            return pages != 2;
        };
        await East.RoundAsync();
        Assert.Null(West.SecretOf("AKIA0"));
        await East.RoundAsync();

        Assert.Equal(("second", "first"), (West.SecretOf("AKIA0"), West.SecretOf("AKIA13")));
        Assert.False(East.View.Row.HasUnconfirmed);
    }

    [Fact]
    public async Task Recreated_bucket_should_set_the_deleted_one_aside_until_its_retention_ends()
    {
        East.Make("b", isLocked: true);
        East.Put("b", "free", "text");
        var retention = new Retention { Mode = LockMode.LockCompliance, UntilMs = _pair.NowMs + 100_000 };
        East.Put("b", "held", "text", row => row.Retention = retention);
        await _pair.JoinAsync();

        // By the clock of the primary the retention is over.
        foreach (
            VersionRow row in East.Bench.Ask(new Query { ListVersions = new() { Bucket = "b", AllVersions = true, Limit = 99 } })
            .Entries.Select(one => one.Version))
        {
            var item = new DeleteItem { Key = row.Key, VersionId = VersionId.Format(row) };
            East.Bench.Execute(
                new Command { TimeMs = retention.UntilMs, DeleteVersions = new() { Bucket = "b", Items = { item } } });
        }

        East.Must(new Command { DeleteBucket = new() { Name = "b" } });
        East.Make("b");
        await _pair.RunAsync();

        _pair.AssertEqual();
        Assert.Equal((2UL, 1UL), (West.Bench.Counters().Buckets, West.Bench.Counters().Versions));
        Assert.Equal(["b"], West.Bench.Ask(new Query { ListUsage = new() }).Usage.Buckets.Select(row => row.Bucket));
        _pair.Time.Advance(TimeSpan.FromHours(1));
        await _pair.RunAsync();
        Assert.Equal((1UL, 0UL), (West.Bench.Counters().Buckets, West.Bench.Counters().Versions));
    }
}
