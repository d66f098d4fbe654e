using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Quotas;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Admin.Users;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Admin;

/// <summary>The rewind actions on the real state machine. Each S3 request takes ten seconds of a fake clock.</summary>
public sealed class RewindAdminSpecs : DoorSpecs
{
    private static readonly RewindRestoreRequest Undelete = new("one", Deleted: true);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);

    private IEnumerable<AdminAction> Admin =>
    [
        .. new RewindAdmin(_door.Gate) { TimeBudget = TimeSpan.Zero }.Actions(), .. new QuotaAdmin(_door.Gate).Actions(),
        .. new IdentityAdmin(_door.Gate, WireDoor.Main.Account.Id).Actions(),
    ];

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(time: _time);

    private protected override async Task SetUpAsync()
    {
        _door.Store.NowMs = () => _time.GetUtcNow().ToUnixTimeMilliseconds();
        await ExecuteAsync(new Command { CountUsage = new CountUsage() });
        await Admin.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: 3600));
        await SendAsync("PUT /one", "PUT /one/a first", "PUT /one/b second");
    }

    [Fact]
    public async Task Plan_should_change_nothing_and_pin_its_time()
    {
        await SendAsync("PUT /one/a wrong", "PUT /one/c new");
        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(new("one", At: "25s", Exact: true)));
        Assert.Equal((1, 1, 1), (plan.Counts.Restored, plan.Counts.Overwritten, plan.Counts.Deleted));
        Assert.Equal("wrong", await ReadAsync("/one/a"));

        _time.Advance(TimeSpan.FromMinutes(1));
        await SendAsync("PUT /one/d unplanned");
        RewindRestore restore = await Admin.AskAsync(RewindActions.Restore, plan.Request);
        Assert.Equal(("first", "NoSuchKey"), (await ReadAsync("/one/a"), await ReadAsync("/one/c")));
        Assert.Equal(("unplanned", "d"), (await ReadAsync("/one/d"), Assert.Single(restore.Counts.SkippedKeys)));
        Assert.Equal(plan.Request with { PlannedChange = null }, restore.Request);

        await Admin.AskAsync(RewindActions.Restore, new("one", BeforeChange: restore.Id, Exact: true));
        Assert.Equal(("wrong", "new"), (await ReadAsync("/one/a"), await ReadAsync("/one/c")));
    }

    [Theory]
    [InlineData("10m", "did not exist yet.*earliest time is")]
    [InlineData("5s", "no longer existed")]
    public async Task Time_outside_the_window_should_name_the_command_that_works(string at, string why)
    {
        await DeleteBucketAsync();
        await RefusedAsync($"{why}.*rewind restore --bucket one --deleted$", RewindActions.Restore, new("one", At: at));
        Assert.Equal(2, (await Admin.AskAsync(RewindActions.Restore, Undelete with { At = "10m" })).Counts.Restored);
    }

    [Fact]
    public async Task Reused_name_should_select_the_bucket_of_that_time()
    {
        await DeleteBucketAsync();
        ulong change = (await Admin.AskAsync(RewindActions.Log, new("one"))).Changes[^1].Change;
        await SendAsync("PUT /one", "PUT /one/a other");
        foreach (RewindRestoreRequest request in new[] { Undelete, new("one", At: "55s"), new("one", BeforeChange: change) })
            await RefusedAsync("name is taken.*--to NEW-NAME", RewindActions.Plan, new(request));
        await RefusedAsync("is taken", RewindActions.Restore, Undelete with { To = "one" });

        await SendAsync("DELETE /one/a");
        await RefusedAsync("--bucket-id", RewindActions.Restore, Undelete);
        await RefusedAsync("--bucket-id", RewindActions.Purge, new("one"));
        await Admin.AskAsync(RewindActions.Restore, new("one", At: "15s"));
        await Admin.AskAsync(RewindActions.Restore, new("one", At: "65s", To: "old"));
        Assert.Equal(("other", "first"), (await ReadAsync("/one/a"), await ReadAsync("/old/a")));
    }

    [Fact]
    public async Task Time_at_which_two_buckets_of_one_name_existed_should_need_an_id()
    {
        await SendAsync("PUT /two", "PUT /two/a other", "DELETE /two/a", "DELETE /two");
        await DeleteBucketAsync();
        await Admin.AskAsync(RewindActions.Restore, new("two", Deleted: true, To: "one"));

        await RefusedAsync("--bucket-id", RewindActions.Plan, new(new("one", At: "55s", To: "clone")));
    }

    [Fact]
    public async Task Setting_should_name_a_deleted_bucket_of_the_same_name_that_it_leaves_alone()
    {
        await DeleteBucketAsync();
        await SendAsync("PUT /one");

        RewindStatus status = await Admin.AskAsync(RewindActions.Set, new("one", KeepSeconds: 9000));
        Assert.Matches("deleted bucket.*1 hour.*--bucket-id", Assert.Single(status.Notes));
    }

    [Fact]
    public async Task Undelete_should_warn_of_an_earlier_restore_of_older_objects()
    {
        await SendAsync("PUT /one/a final", "DELETE /one/a");
        RewindRestore wrong = await Admin.AskAsync(RewindActions.Restore, new("one", At: "25s"));
        await Admin.AskAsync(RewindActions.Restore, new("one", BeforeChange: wrong.Id, Exact: true));

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(Undelete));
        Assert.Matches($"^Restore {wrong.Id} .*--at", plan.Warnings[^1]);
    }

    [Fact]
    public async Task Purge_should_tell_that_a_key_still_has_versions()
    {
        await SendAsync("DELETE /one/a");
        await ExecuteAsync(new Command { UpdateBucket = new() { Name = "one", Versioning = Versioning.Enabled } });
        await SendAsync("PUT /one/ab other", "DELETE /one/b");

        Assert.False((await Admin.AskAsync(RewindActions.Purge, new("one", Key: "a"))).HasVersionsLeft);
        Assert.True((await Admin.AskAsync(RewindActions.Purge, new("one", Key: "b"))).HasVersionsLeft);
    }

    [Fact]
    public void Copies_of_one_bucket_at_a_former_standby_should_be_told_apart_by_their_deletion()
    {
        RewindBucket live = new() { Row = new() }, deleted = new() { Row = new() { Deleted = new() { WallMs = 9000 } } };
        Assert.Same(deleted, BucketChoice.ForRestore([live, deleted], new() { Point = new() { Second = 9 } }));
        Assert.Same(live, BucketChoice.ForRestore([live, deleted], new() { Point = new() { Second = 10 } }));
    }

    [Fact]
    public async Task Plan_should_refuse_what_exceeds_a_quota_and_usage_should_show_the_history()
    {
        await SendAsync("DELETE /one/a", "DELETE /one/b");
        await Admin.AskAsync(QuotaActions.Set, new("one", Bytes: 10));
        await RefusedAsync("nothing was changed.*quota", RewindActions.Plan, new(Undelete));
        UsageList usage = await Admin.AskAsync(QuotaActions.Usage, new());
        Assert.Equal((0, 11, 11), (usage.Buckets[0].Used.Bytes, usage.Buckets[0].RewindBytes, usage.Accounts[0].RewindBytes));
    }

    [Fact]
    public async Task Plan_should_warn_of_a_default_retention_a_policy_on_tags_and_purged_keys()
    {
        await SendAsync("PUT /one/a other");
        await Admin.AskAsync(RewindActions.Purge, new("one", Key: "a"));
        await PutDocumentAsync("policy", ByteString.CopyFromUtf8("s3:ExistingObjectTag/public"));
        var update = new UpdateBucket { Name = "one", Versioning = Versioning.Enabled, ObjectLock = true };
        (update.SetDefaultRetention, update.DefaultRetention) = (true, new() { Mode = LockMode.LockCompliance, Years = 99 });
        await ExecuteAsync(new Command { UpdateBucket = update });

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(new("one", At: "15s", Exact: true)));
        Assert.Matches("99 years in compliance.*object tags.*purged.*may delete", string.Join(' ', plan.Warnings));
    }

    [Fact]
    public async Task Full_metadata_disk_should_be_a_refusal_and_not_an_outage()
    {
        _door.Store.BeforeCommand = () => throw new StoreException(StoreFailure.Full, "no space");
        await RefusedAsync("^Refused No space. Free space", RewindActions.Restore, Undelete);
    }

    [Theory]
    [InlineData(false, "arn:aws:s3:::one/a*", "second")]
    [InlineData(true, "arn:aws:s3:::one/a*", "second")]
    [InlineData(false, "arn:aws:s3:::*/a", "second")]
    [InlineData(false, "arn:aws:s3:::o*/a", "AccessDenied")]
    public async Task New_bucket_should_keep_only_the_settings_that_restrict(bool isDeleted, string denied, string other)
    {
        await PutDocumentAsync("policy", ByteString.CopyFromUtf8($$"""
            {"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "*"},
              {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "{{denied}}"}]}
            """));
        foreach (string name in new[] { "cors", "encryption", "ownershipControls", BucketRow.SlashesDocument })
            await PutDocumentAsync(name, ByteString.CopyFromUtf8("<x/>"));
        if (isDeleted)
            await DeleteBucketAsync();

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(Undelete with { To = "two" }));
        await Admin.AskAsync(RewindActions.Restore, plan.Request);

        Assert.EndsWith("the Allow statements of the policy, cors.", plan.Warnings[0], StringComparison.Ordinal);
        Assert.Equal(
            [BucketRow.SlashesDocument, "encryption", "ownershipControls", "policy"], (await BucketAsync("two")).Documents.Keys);
        Assert.Equal(("AccessDenied", other), (await ReadAsync("/two/a"), await ReadAsync("/two/b")));
        Assert.Equal(403, (await (_door.Call("GET", "/two/b") with { Key = null }).SendAsync()).Status);
    }

    [Fact]
    public async Task Plan_of_a_clone_should_warn_of_conditions_that_deny_less_in_it()
    {
        await PutDocumentAsync("policy", ByteString.CopyFromUtf8("""
            {"Statement": [
              {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::one/*",
                "Condition": {"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}},
              {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::one/*",
                "Condition": {"StringLike": {"s3:x-amz-copy-source": "one/secret/*"}}}]}
            """));

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(new("one", At: "5s", To: "two")));
        Assert.Matches("conditions still name one.*depends on object tags", string.Join(' ', plan.Warnings));
    }

    [Fact]
    public void Suggested_command_should_not_let_a_shell_expand_a_key() => Assert.Equal(
        "s3d admin rewind restore --bucket one --deleted --key 'a!#;b' --key=$'-\\012'",
        (Undelete with { Keys = ["a!#;b", "-\n"] }).ToCommand());

    [Fact]
    public async Task Plan_should_warn_of_the_lifecycle_rules_that_cover_its_keys()
    {
        var rule = new LifecycleRule { Id = "tidy", Enabled = true, Prefix = "a", ExpireDays = 3 };
        await PutDocumentAsync(LifecycleOf.RulesDocument, new LifecycleRules { Rules = { rule } }.ToByteString());
        Assert.Matches("'tidy'.*3 days", Assert.Single((await Admin.AskAsync(RewindActions.Plan, new(Undelete))).Warnings));
        Assert.Empty((await Admin.AskAsync(RewindActions.Plan, new(Undelete with { Prefix = "b" }))).Warnings);
    }

    [Fact]
    public async Task Lock_should_end_only_on_request_and_at_once_only_with_the_start_flag()
    {
        await Admin.AskAsync(RewindActions.Set, new("one", Locked: true));
        RewindBucketStatus bucket = (await Admin.AskAsync(RewindActions.Set, new("one", KeepSeconds: 60))).Buckets[0];
        Assert.Equal("1 hour (locked) to 1 minute (locked)", $"{bucket.Window} to {bucket.Pending}");
        await RefusedAsync("add --unlock", RewindActions.Set, new("one", KeepSeconds: 0));
        await RefusedAsync("is locked", RewindActions.Purge, new("one"));

        var unlock = new RewindChange("one", Locked: false, OverrideLock: true);
        await RefusedAsync(RewindLockGuard.Flag, RewindActions.Set, unlock);
        RewindStatus status = await new RewindAdmin(_door.Gate, true).Actions().AskAsync(RewindActions.Set, unlock);
        Assert.Equal(new RewindWindow(3600, false), status.Buckets[0].Window);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Large_history_should_be_planned_and_purged_in_pages_and_its_restore_be_cancelled()
    {
        const int Keys = 5100;
        ulong id = (await BucketAsync("one")).Id;
        for (int write = 0; write < 2 * Keys; write++)
        {
            _time.Advance(TimeSpan.FromSeconds(write == Keys ? 10 : 0));
            var version = new VersionRow { Key = $"k{write % Keys}", Etag = $"{write:x32}" };
            await ExecuteAsync(new Command { PutVersion = new PutVersion { Bucket = "one", BucketId = id, Version = version } });
        }

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(new("one", At: "5s")));
        Assert.NotNull(plan.Next);
        plan = await Admin.AskAsync(RewindActions.Plan, new(plan.Request, plan.Next));
        Assert.Equal((Keys, null), (plan.Counts.Restored, plan.Next));

        RewindRestore restore = await Admin.AskAsync(RewindActions.Restore, plan.Request);
        Assert.Equal(RewindRestore.Failed, (await Admin.AskAsync(RewindActions.Cancel, new(restore.Id))).State);
        Assert.Equal("CancelRewindRestore", (await Admin.AskAsync(IdentityActions.Audit, new())).Entries[0].Action);

        RewindPurged page = await Admin.AskAsync(RewindActions.Purge, new("one", Prefix: "k"));
        Assert.NotNull(page.Next);
        List<bool> audited = [];
        _door.Store.BeforeCommand = NoteAsync;
        await new RewindAdmin(_door.Gate) { TimeBudget = TimeSpan.MaxValue }.Actions()
            .AskAsync(RewindActions.Purge, new("one", Prefix: "k", After: page.Next));
        Assert.Equal([true, false, false], audited[..3]);
        Assert.Equal(0, (await Admin.AskAsync(RewindActions.Status, new())).Versions);

        Task NoteAsync()
        {
            audited.Add(ChangeScope.Current is not null);
            _door.Store.BeforeCommand = NoteAsync;
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task Account_should_stay_while_it_has_a_deleted_bucket()
    {
        IdentityAnswer created = await Admin.AskAsync(IdentityActions.Change, Call("CreateAccount", "AccountName", "red"));
        string account = $"{created.Result["Account"]!["AccountId"]}";
        await ExecuteAsync(new Command { CreateBucket = new CreateBucket { Name = "red", Owner = account } });
        await ExecuteAsync(new Command { DeleteBucket = new DeleteBucket { Name = "red" } });

        await RefusedAsync("deleted bucket red", IdentityActions.Change, Call("DeleteAccount", "AccountId", account));
        await Admin.AskAsync(RewindActions.Purge, new("red"));
        await Admin.AskAsync(IdentityActions.Change, Call("DeleteAccount", "AccountId", account));

        static IdentityCall Call(string action, string name, string value)
            => new() { Action = action, Parameters = new Dictionary<string, string> { [name] = value } };
    }

    [Fact]
    public async Task Standby_should_mention_the_other_site_and_refuse_a_restore()
    {
        _door.Store.Bend = (_, result) => result.Site?.Row = new SiteRow { Role = SiteRole.SiteStandby };
        Assert.Matches("other site", Assert.Single((await Admin.AskAsync(RewindActions.Set, new("one", Inherit: true))).Notes));
        await RefusedAsync("primary site", RewindActions.Plan, new(Undelete));
    }

    [Fact]
    public async Task Bad_request_should_be_refused_without_a_command()
    {
        int commands = _door.Store.Commands;
        RewindRestoreRequest[] restores =
        [
            new("one"), new(Deleted: true), new("one", At: "10"), new("one", At: "2999-01-01"), new("one", BeforeChange: 0),
            new("one", At: "1s", BeforeChange: 9), Undelete with { Exact = true }, Undelete with { Keys = [] },
            Undelete with { Keys = [null!] }, Undelete with { Keys = ["a"], Prefix = "a" }, Undelete with { To = "a-s3alias" },
            Undelete with { To = "" }, Undelete with { BucketId = "xyz" }, Undelete with { Prefix = new string('a', 1025) },
        ];
        foreach (RewindRestoreRequest restore in restores)
            await RefusedAsync("^Invalid", RewindActions.Restore, restore);
        RewindChange[] changes =
        [
            new("one"), new(KeepSeconds: 1), new("one", Default: true, KeepSeconds: 1), new("one", KeepSeconds: -1),
            new("one", KeepSeconds: 1L << 32), new(Default: true, Inherit: true), new("one", KeepSeconds: 1, Inherit: true),
        ];
        foreach (RewindChange change in changes)
            await RefusedAsync("^Invalid", RewindActions.Set, change);
        await RefusedAsync("^Invalid", RewindActions.Purge, new("one", Key: ""));
        await RefusedAsync("^Invalid", RewindActions.Log, new("one", After: "!"));
        await RefusedAsync("^Invalid", RewindActions.Plan, new(Undelete, "AAAA"));
        await RefusedAsync("^NotFound", RewindActions.Log, new("none"));
        _door.Store.FeatureLevel = 3;
        await RefusedAsync("upgrade finish", RewindActions.Set, new(Default: true, KeepSeconds: 1));
        Assert.Equal(commands, _door.Store.Commands);
    }

    private async Task RefusedAsync<T, TAnswer>(string pattern, AdminContract<T, TAnswer> action, T request)
    {
        AdminException error = await Assert.ThrowsAsync<AdminException>(() => Admin.AskAsync(action, request));
        Assert.Matches(pattern, $"{error.Fault} {error.Message}");
    }

    private Task DeleteBucketAsync() => SendAsync("DELETE /one/a", "DELETE /one/b", "DELETE /one");

    private async Task SendAsync(params string[] requests)
    {
        foreach (string[] words in requests.Select(request => request.Split(' ')))
        {
            byte[] body = Encoding.UTF8.GetBytes(words.ElementAtOrDefault(2) ?? "");
            Assert.Equal("", (await _door.Call(words[0], words[1], body).SendAsync()).Code);
            _time.Advance(TimeSpan.FromSeconds(10));
        }
    }

    private async Task<string> ReadAsync(string path)
    {
        RawAnswer answer = await _door.Call("GET", path).SendAsync();
        return answer.Status == 200 ? answer.Body : answer.Code;
    }

    private async Task<BucketRow> BucketAsync(string name)
        => (await _door.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, default)).Bucket;

    private Task PutDocumentAsync(string name, ByteString content)
        => ExecuteAsync(new Command { UpdateBucket = new UpdateBucket { Name = "one", PutDocuments = { [name] = content } } });

    private Task<CommandResult> ExecuteAsync(Command command) => _door.Store.MustAsync(command);
}
