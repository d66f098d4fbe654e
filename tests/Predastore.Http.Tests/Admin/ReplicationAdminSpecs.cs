using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Admin.Replication.ReplicationActions;

namespace Predastore.Http.Tests.Admin;

/// <summary>The actions on real rows. Bucket one goes to dr and far, and bucket two to dr. The tests play the sender.</summary>
public sealed class ReplicationAdminSpecs : DoorSpecs
{
    private static readonly ReplicationChoice All = new(), OneToDr = new("one", "dr");

    private string _owner = "";

    private IEnumerable<AdminAction> Admin => new ReplicationAdmin(_door.Gate).Actions();

    private protected override async Task SetUpAsync()
    {
        await SendAsync("PUT", "/one");
        await SendAsync("PUT", "/two");
        _owner = (await BucketAsync()).Owner;
        await RunAsync(new Command { PutRemote = Remote("dr") });
        await RunAsync(new Command { PutRemote = Remote("far") });
        await ReplicateAsync("one", "dr/first", "far/first");
        await ReplicateAsync("two", "dr/second");
        foreach (ReplicationStreamRow stream in await LinksAsync())
            await RunAsync(new Command { ChangeLink = new ChangeLink { Link = stream.Id, ScanLimit = 100 } });
    }

    [Fact]
    public async Task Status_should_hold_its_recovery_point_at_the_oldest_change_and_name_a_bounded_number_of_failures()
    {
        long firstMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - 60_000;
        _door.Store.NowMs = () => firstMs;
        for (int i = 0; i < 103; i++)
            await SendAsync("PUT", $"/one/k{i:000}", "12345");
        await FailAsync(102);

        IReadOnlyList<OutgoingReplication> all = (await Admin.AskAsync(Status, All)).Outgoing;

        Assert.Equal(
            ["one dr failing 103", "one far sending 103", "two dr current 0"],
            all.Select(one => $"{one.Bucket} {one.Remote} {one.State} {one.Waiting}"));
        Assert.InRange(all[0].CompleteUntil!.Value.ToUnixTimeMilliseconds(), 0, firstMs);
        Assert.Equal((515, 102, 100), (all[0].WaitingBytes, all[0].Failed, all[0].Failures.Count));
        Assert.All(
            all[0].Failures,
            one => Assert.Equal(("null", "quota", "It is full."), (one.VersionId, one.Error!.Class, one.Error.Text)));
    }

    [Fact]
    public async Task Status_should_name_the_buckets_that_no_rule_replicates_as_a_whole()
    {
        Assert.Null((await Admin.AskAsync(Status, All)).Unreplicated);
        await SendAsync(
            "PUT", "/two", Documents.Of(Documents.Rule("<Prefix>logs/</Prefix>", "arn:aws:s3:::dr/second")), "replication");
        for (int number = 0; number < 21; number++)
            await SendAsync("PUT", $"/unsent{number:00}");

        UnreplicatedBuckets left = (await Admin.AskAsync(Status, All)).Unreplicated!;

        Assert.Equal((22, 20, "two", "unsent00"), (left.Count, left.Names.Count, left.Names[0], left.Names[1]));
        Assert.Null((await Admin.AskAsync(Status, OneToDr)).Unreplicated);
    }

    [Fact]
    public async Task Changes_should_reach_only_what_is_chosen_and_leave_rows_in_the_audit()
    {
        await Admin.AskAsync(Pause, new ReplicationChoice(Remote: "dr"));
        await Admin.AskAsync(Resume, new ReplicationChoice("two"));
        await Admin.AskAsync(Verify, new ReplicationCheck("two", Deep: true));
        await Admin.AskAsync(Resend, new ReplicationChoice("one", "far"));

        Assert.Equal(
            [("paused", null), ("listing", null), ("current", (bool?)true)],
            (await Admin.AskAsync(Status, All)).Outgoing.Select(one => (one.State, one.Comparing?.Deep)));
        await Admin.AskAsync(Remove, OneToDr);
        QueryResult audit = await _door.Store.QueryAsync(new Query { ListAudit = new ListAudit { Limit = 7 } }, default);
        Assert.Equal(
            "RemoveRules Remove Resend Verify Resume Pause Pause",
            string.Join(' ', audit.Audit.Select(row => row.Action.Replace("Replication", "", StringComparison.Ordinal))));
    }

    [Fact]
    public async Task Remove_should_name_what_is_unsent_and_take_only_its_rules_out_of_the_document()
    {
        await SendAsync("PUT", "/one/failed", "x");
        await FailAsync(1);
        await SendAsync("PUT", "/one/waits", "x");

        ReplicationRemoved removed = await Admin.AskAsync(Remove, OneToDr);

        Assert.Equal([("failed", "quota"), ("waits", null)], removed.Unsent.Select(one => (one.Key, one.Error?.Class)));
        Assert.Equal(
            [("far", 2L), ("dr", 0L)], (await Admin.AskAsync(Status, All)).Outgoing.Select(one => (one.Remote, one.Waiting)));
        Assert.Matches("^(?!.*dr/first).*far/first", (await DocumentAsync())!.ReplaceLineEndings(""));
        await Admin.AskAsync(Remove, new ReplicationChoice(Remote: "far"));
        Assert.Null(await DocumentAsync());
        Assert.Equal("two", Assert.Single((await Admin.AskAsync(Status, All)).Outgoing).Bucket);
    }

    [Fact]
    public async Task Remove_should_keep_a_rule_that_the_owner_adds_meanwhile()
    {
        // The second command is the one that writes the document.
        _door.Store.BeforeCommand = () =>
        {
            _door.Store.BeforeCommand = () => ReplicateAsync("one", "far/other");
            return Task.CompletedTask;
        };

        await Admin.AskAsync(Remove, OneToDr);

        Assert.Contains("far/other", await DocumentAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Remove_should_end_the_deletions_of_a_deleted_bucket_and_spare_a_new_one_of_its_name()
    {
        await RunAsync(new Command { PutRemote = new RemoteRow(Remote("dr")) { Deletes = true } });
        await SendAsync("PUT", "/two/k", "x");
        await RunAsync(new Command { ChangeLink = new ChangeLink { Link = (await LinksAsync())[2].Id, Take = true } });
        await SendAsync("DELETE", "/two/k");
        await SendAsync("DELETE", "/two");
        await SendAsync("PUT", "/two");
        await ReplicateAsync("two", "far/second");

        ReplicationRemoved removed = await Admin.AskAsync(Remove, new ReplicationChoice("two", "dr"));

        Assert.Equal((1, true), (removed.Removed[0].Deleted, Assert.Single(removed.Unsent).Deletion));
        Assert.Equal("far", Assert.Single((await Admin.AskAsync(Status, new ReplicationChoice("two"))).Outgoing).Remote);
    }

    [Fact]
    public async Task Findings_should_come_in_pages_across_buckets()
    {
        await Admin.AskAsync(Verify, new ReplicationCheck());
        foreach (ReplicationStreamRow stream in await LinksAsync())
        {
            var range = new ComparedRange { StartedMs = stream.Check.StartedMs };
            range.Findings.AddRange(
                Enumerable.Range(0, 400).Select(i => new Finding { Kind = FindingKind.FindingExtra, Key = $"{i}" }));
            await RunAsync(new Command { ChangeLink = new ChangeLink { Link = stream.Id, Compared = range } });
        }

        FindingList first = await Admin.AskAsync(Findings, new FindingsRequest());
        FindingList last = await Admin.AskAsync(Findings, new FindingsRequest(After: first.Next));

        Assert.Equal((1000, 1200, null), (first.Findings.Count, first.Counted, last.Next));
        Assert.Equal(1200, first.Findings.Concat(last.Findings).Distinct().Count(one => one.Kind == "extra"));
    }

    [Fact]
    public async Task Choice_that_fits_nothing_or_may_be_a_mistake_should_be_refused()
    {
        Assert.Equal(AdminFault.NotFound, await RefusalAsync(Pause, new ReplicationChoice("two", "far")));
        Assert.Equal(AdminFault.NotFound, await RefusalAsync(Status, new ReplicationChoice("none")));
        Assert.Equal(AdminFault.Invalid, await RefusalAsync(Pause, new ReplicationChoice("")));
        Assert.Equal(AdminFault.Invalid, await RefusalAsync(Remove, All));
        Assert.Equal(AdminFault.Invalid, await RefusalAsync(Findings, new FindingsRequest(After: "1:x")));
        Assert.All((await Admin.AskAsync(Status, All)).Outgoing, one => Assert.Equal("current", one.State));
        _door.Store.FeatureLevel = 2;
        Assert.Equal(AdminFault.Refused, await RefusalAsync(Status, All));
    }

    [Fact]
    public async Task Second_source_should_be_refused_until_it_is_shared_and_the_consent_should_be_audited()
    {
        byte[] document = Encoding.UTF8.GetBytes(Documents.Of(Documents.Rule(to: "arn:aws:s3:::dr/first")));
        Assert.Equal(400, (await (_door.Call("PUT", "/two", document) with { Query = ["replication"] }).SendAsync()).Status);
        Assert.Equal(AdminFault.Refused, await RefusalAsync(Share, new ReplicationShare("two", "none", "first")));
        Assert.Equal(AdminFault.NotFound, await RefusalAsync(Share, new ReplicationShare("none", "dr", "first")));

        await Admin.AskAsync(Share, new ReplicationShare("two", "dr", "first"));

        QueryResult audit = await _door.Store.QueryAsync(new Query { ListAudit = new ListAudit { Limit = 1 } }, default);
        Assert.Equal("ShareReplicationTarget", audit.Audit[0].Action);
        await ReplicateAsync("two", "dr/first");
        Assert.Empty((await Admin.AskAsync(Status, All)).Warnings);
    }

    [Fact]
    public async Task Status_should_warn_of_sources_that_share_a_target_without_consent()
    {
        // Rules for two stores, until an administrator points both remotes at one.
        await ReplicateAsync("one", "dr/first");
        await RunAsync(new Command { PutRemote = Remote("third") });
        await ReplicateAsync("two", "third/first");
        foreach (string name in (string[])["dr", "third"])
            await RunAsync(new Command { PutRemote = new RemoteRow(Remote(name)) { Address = "https://same" } });

        Assert.StartsWith(
            "The buckets one, two replicate to dr/first", Assert.Single((await Admin.AskAsync(Status, OneToDr)).Warnings),
            StringComparison.Ordinal);
        await Admin.AskAsync(Share, new ReplicationShare("two", "third", "first"));
        Assert.Empty((await Admin.AskAsync(Status, All)).Warnings);
    }

    [Fact]
    public async Task Comparison_of_no_version_should_count_as_unverified_unless_the_bucket_is_empty()
    {
        await Admin.AskAsync(Verify, new ReplicationCheck(Remote: "dr"));
        foreach (ReplicationStreamRow stream in (await LinksAsync()).Where(stream => stream.Check is not null))
        {
            var range = new ComparedRange { StartedMs = stream.Check.StartedMs, Skipped = new SkipCounts() };
            range.Skipped.Add(stream.Bucket == "one" ? SkipReason.SkipOlderThanRule : SkipReason.SkipTargetClients, 3);
            await RunAsync(new Command { ChangeLink = new ChangeLink { Link = stream.Id, Compared = range } });
        }

        ReplicationReport report = await Admin.AskAsync(Status, new ReplicationChoice(Remote: "dr"));

        Assert.Equal([1, 0], report.Outgoing.Select(one => one.Compared!.Unverified));
        Assert.Equal(
            new SkippedVersions(0, 3, 0, 3, 0, 0, 0),
            (await Admin.AskAsync(Findings, new FindingsRequest())).Comparison!.Skipped);
    }

    [Fact]
    public async Task Status_should_say_that_all_rules_are_disabled_and_count_the_deletions_that_it_holds()
    {
        await RunAsync(new Command { PutRemote = new RemoteRow(Remote("dr")) { Deletes = true } });
        await SendAsync("PUT", "/two/k", "x");
        await RunAsync(new Command { ChangeLink = new ChangeLink { Link = (await LinksAsync())[2].Id, Take = true } });

        await SendAsync(
            "PUT", "/two", Documents.Of(Documents.Rule(to: "arn:aws:s3:::dr/second", status: "Disabled")), "replication");
        await SendAsync("DELETE", "/two/k");

        Assert.Equal(
            [(0, 0), (0, 0), (1, 1L)], (await Admin.AskAsync(Status, All)).Outgoing.Select(one => (one.Disabled, one.Held)));
    }

    private RemoteRow Remote(string name)
        => new() { Name = name, Allows = { new RemoteAllowance { Account = _owner, Pattern = "*" } } };

    private async Task<AdminFault> RefusalAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
        => (await Assert.ThrowsAsync<AdminException>(() => Admin.AskAsync(action, request))).Fault;

    private async Task SendAsync(string method, string path, string body = "", params string[] query)
    {
        S3Call call = _door.Call(method, path, Encoding.UTF8.GetBytes(body)) with { Query = query };
        Assert.InRange((await call.SendAsync()).Status, 200, 204);
    }

    private Task<CommandResult> RunAsync(Command command) => _door.Store.MustAsync(command);

    private Task ReplicateAsync(string bucket, params string[] destinations) => SendAsync(
        "PUT", $"/{bucket}", Documents.Of([.. destinations.Select(to => Documents.Rule(to: $"arn:aws:s3:::{to}"))]),
        "replication");

    private async Task<IList<ReplicationStreamRow>> LinksAsync()
        => (await _door.Store.QueryAsync(new Query { ListLinks = new ListLinks() }, default)).Links.Links;

    private async Task<BucketRow> BucketAsync()
        => (await _door.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = "one" } }, default)).Bucket;

    private async Task<string?> DocumentAsync()
        => (await BucketAsync()).Documents.GetValueOrDefault("replication")?.ToStringUtf8();

    // The oldest versions of the first stream fail.
    private async Task FailAsync(uint count)
    {
        ulong stream = (await LinksAsync())[0].Id;
        QueryResult entry = await _door.Store.QueryAsync(
            new Query { ListBacklog = new() { Link = stream, Limit = count } }, default);
        IEnumerable<AcknowledgedEntry> failed = entry.Links.Versions.Select(one => new AcknowledgedEntry
        {
            Key = one.Backlog.Key,
            Last = one.Backlog.Last,
            Error = ReplicationError.Of(ReplicationFaultKind.Quota, "It is full."),
        });
        await RunAsync(new Command { ChangeLink = new ChangeLink { Link = stream, Acknowledged = { failed } } });
    }
}
