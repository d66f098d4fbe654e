using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Sites;
using Predastore.Actors.Tests.Metadata;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Sites;

/// <summary>A standby gets more changed settings than one command may write.</summary>
public sealed class StagedSettingsSpecs : SitePairSpecs
{
    private const int Keys = 1200;

    private SiteRow Standby => West.View.Row;

    [Fact]
    public async Task Queries_should_show_all_old_settings_or_all_new_ones()
    {
        await JoinAtAsync(FeatureLevels.Max);
        East.Make("data");
        await _pair.RunAsync();
        int joined = West.Bench.Log.Count;
        AddKeys();
        East.Must(new Command { UpdateBucket = new UpdateBucket { Name = "data", Acl = "public-read" } });
        Resend();
        await _pair.RunAsync();

        using var replay = new Bench(initialise: false);
        replay.Store.Apply([.. West.Bench.Log.Take(joined)]);
        List<string> seen = [];
        foreach (MetadataEntry entry in West.Bench.Log.Skip(joined))
        {
            replay.Store.Apply([entry]);
            var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = "key-0000" } } };
            QueryResult key = replay.Ask(new Query { FindIdentities = find }), read = replay.Get("data", "none");
            QueryResult sessions = replay.Ask(new Query { GetSite = new GetSite { SessionKey = true } });
            Assert.NotEqual(ByteString.Empty, sessions.Site?.SessionKey);
            seen.Add($"{key.Identities.FirstOrDefault()?.Id ?? $"{key.Code}"}/{read.Bucket?.Acl ?? $"{read.Code}"}");
        }

        Assert.Equal(["/", "ResultSettingsChanging/ResultSettingsChanging", "key-0000/public-read"], seen.Distinct());
        Assert.Equal(("secret", 0, false), (West.SecretOf($"key-{Keys - 1}"), StagedRows(), East.View.Row.HasUnconfirmed));
        West.WriteGoldenLog("staged-settings");
    }

    [Fact]
    public async Task New_series_should_forget_the_pages_of_the_one_before()
    {
        await JoinAtAsync(FeatureLevels.Max);
        var stale = new IdentityRow { Kind = IdentityType.IdentityKey, Id = "stale", Secret = West.Wrap("secret") };
        SendPage(isLast: false, new Setting { Identity = stale });
        Assert.Equal(1, StagedRows());
        East.SetKey("kept", "secret");
        Resend();

        await _pair.RunAsync();

        Assert.Equal((null, "secret", 0), (West.SecretOf("stale"), West.SecretOf("kept"), StagedRows()));
    }

    [Fact]
    public async Task Retiring_a_master_key_should_discard_the_settings_that_are_staged_under_it()
    {
        await JoinAtAsync(FeatureLevels.Max);
        AddKeys();
        await StageWithoutLastPageAsync();

        Assert.Equal(ResultCode.ResultOk, RetireMasterKey());

        SendPage(isLast: true);
        await West.RoundAsync();
        Assert.Equal((null, false), (West.SecretOf("key-0000"), Standby.IsBusy));
    }

    [Fact]
    public async Task Master_key_should_stay_while_settings_are_put_in_force()
    {
        await JoinAtAsync(FeatureLevels.Max);
        AddKeys();
        await StageWithoutLastPageAsync();
        SettingsMark staged = Standby.Inbox.Staged;
        SendPage(isLast: true);

        Assert.Equal(ResultCode.ResultConflict, RetireMasterKey());

        await West.RoundAsync();
        Assert.Equal((staged, "secret"), (Standby.Settings, West.SecretOf("key-0000")));
    }

    [Fact]
    public async Task Revoked_key_should_not_wait_for_the_background_tasks_of_the_standby()
    {
        await JoinAtAsync(Feature.StoreTasks - 1);
        AddKeys();
        await _pair.RunAsync();
        West.Must(new Command { RaiseLevel = new RaiseLevel { Level = Feature.StoreTasks } });

        var revoked = new IdentityRow { Kind = IdentityType.IdentityKey, Id = "key-0000" };
        SendPage(isLast: true, new Setting { Identity = revoked, Gone = true });

        Assert.Equal((null, false, true), (West.SecretOf("key-0000"), Standby.IsBusy, Standby.Tasks.Count > 0));
    }

    [Theory]
    [InlineData(Feature.StoreTasks - 1, 1)]
    [InlineData(Feature.StoreTasks, 0)]
    public async Task Needs_should_name_a_rule_behind_many_that_this_site_can_run(uint level, int onFirstPage)
    {
        await JoinAtAsync(level);
        foreach (TestSite site in (TestSite[])[East, West])
        {
            var allowed = new RemoteAllowance { Account = "me", Pattern = site == East ? "*" : "bucket-*" };
            site.Must(new Command { PutRemote = new() { Name = "copy", Allows = { allowed } } });
        }

        foreach (string name in Enumerable.Range(0, Keys).Select(number => $"bucket-{number:0000}").Append("other"))
        {
            var link = new BucketLink { Remote = "copy", Target = name, Rules = { new ReplicationFilter() } };
            East.Make(name);
            East.Must(new Command
            {
                UpdateBucket = new() { Name = name, Versioning = Versioning.Enabled, Links = new() { Items = { link } } },
            });
        }

        await _pair.RunAsync(withObjects: false);

        Assert.Equal(onFirstPage, West.View.Page.Needs.Count);
        SiteView view = await West.Parts.ReadAsync(new GetSite { Needs = true }, default);
        Assert.StartsWith("The bucket other replicates to copy/other", Assert.Single(view.Page.Needs));
    }

    private Task JoinAtAsync(uint level)
    {
        _pair.Upgrade(level);
        return _pair.JoinAsync();
    }

    private void Resend()
        => East.Must(new Command { ChangeSite = new() { Era = 1, Resend = new ResendSite { Peer = West.View.State } } });

    private void SendPage(bool isLast, params Setting[] settings)
    {
        SettingsMark staged = Standby.Inbox.Staged;
        var page = new SettingsPage { Series = staged.Series, After = staged.Number, Until = staged.Number, Last = isLast };
        ByteString part = new SettingList { Items = { settings } }.ToByteString();
        West.Must(new Command { ChangeSite = new() { Era = 1, Piece = new() { Page = page, Part = part, Ends = true } } });
    }

    private void AddKeys()
    {
        for (int number = 0; number < Keys; number++)
            East.SetKey($"key-{number:0000}", "secret");
    }

    private async Task StageWithoutLastPageAsync()
    {
        _pair.Carries = request => request.Site?.Settings is not { Last: true };
        await _pair.RunAsync(1);
        _pair.Cut(false);
        Assert.Equal((1000, null), (StagedRows(), West.SecretOf("key-0000")));
    }

    private ResultCode RetireMasterKey()
    {
        Assert.True(KeyWrap.TryKeyIdOf(West.Wrap("any").Span, out ulong id));
        ByteString current = West.View.Result.Cluster.KeyFingerprint;
        West.Must(new Command
        {
            UseMasterKey = new()
            {
                Current = new() { Fingerprint = current, SecretsId = id },
                Next = new() { Fingerprint = Bench.Bytes("next"), Id = 1 },
            },
        });
        return West.Store.Run(new Command { RetireMasterKeys = new() { Checked = West.Bench.Index } }).Code;
    }

    private int StagedRows()
    {
        using IKvView view = West.Bench.Store.View();
        return new MetadataReader(view).Walk([KeySchema.StagedTable]).Count();
    }
}
