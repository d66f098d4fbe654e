using System.Text;
using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Admin;

/// <summary>What the plan of a rewind restore tells beforehand, on the real state machine.</summary>
public sealed class RestorePlanSpecs : DoorSpecs
{
    private const string Policy =
        """{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::one/*"}]}""";

    private static readonly RewindRestoreRequest Undelete = new("one", Deleted: true);

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private long _aheadMs;

    private IEnumerable<AdminAction> Admin => new RewindAdmin(_door.Gate).Actions();

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(time: _time);

    private protected override async Task SetUpAsync()
    {
        _door.Store.NowMs = () => _time.GetUtcNow().ToUnixTimeMilliseconds() + _aheadMs;
        await ExecuteAsync(new() { CountUsage = new() });
        await Admin.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: 86_400));
        Assert.Equal(200, (await _door.Call("PUT", "/one").SendAsync()).Status);
        await PutAsync("a");
    }

    [Theory]
    [InlineData(5, 86_400, false, -1, 3600, "^It can be undone for 1 hour .* for 24 hours while")]
    [InlineData(5, 90, false, -1, 90, "cannot be undone.*90 seconds after.*--keep 24h$")]
    [InlineData(4, 86_400, false, -1, 0, "cannot be undone.*upgrade")]
    [InlineData(4, 86_400, true, -1, 86_400, "^It can be undone for 24 hours after its start.$")]
    [InlineData(5, 86_400, true, 0, 60, "cannot be undone.*1 minute after.*--lock$")]
    [InlineData(5, 86_400, true, 7200, 3600, "for 1 hour .* for 2 hours while")]
    public void Undo_should_be_promised_only_for_as_long_as_the_history_is_safe(
        uint level, uint window, bool isLocked, int windowInOneMinute, long seconds, string text)
    {
        var state = new RewindRow { Setting = new() { KeepSeconds = window, Locked = isLocked }, PendingSince = new() };
        state.Pending = windowInOneMinute < 0 ? null : new() { KeepSeconds = (uint)windowInOneMinute };
        var undo = UndoForecast.Of(new() { Counts = new() { Deleted = 1 } }, new(), state, level, (window - 60) * 1000L);
        Assert.Equal(seconds, undo.Seconds);
        Assert.Matches(text, undo.Note + undo.Warning);
    }

    [Fact]
    public async Task Plan_should_list_its_keys_and_warn_if_a_quota_or_the_disk_may_stop_the_undo()
    {
        var request = new RewindRestoreRequest("one", BeforeChange: await PutAsync("a"), Exact: true);
        await PutAsync("new");
        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(request, ListKeys: true));
        Assert.Equal([new("a", "replaced", null), new RewindKey("new", "deleted", null)], plan.Keys);
        Assert.Equal("1 object will get a new modification time.", Assert.Single(plan.Warnings));

        await ExecuteAsync(new() { UpdateBucket = new() { Name = "one", Quota = new() { Objects = 1 } } });
        Assert.Matches("cannot be undone.*higher quota", await WarningsAsync(request));
        _door.Store.Bend = (_, result) => result.Rewind?.Findings?.RoomBytes = 10;
        Assert.Matches("cannot be undone.*metadata disk.*It stops", await WarningsAsync(request));
    }

    [Fact]
    public async Task Result_should_name_a_recreated_key_and_the_request_that_undoes_it()
    {
        await PutAsync("b");
        await DeleteAsync("a");
        await DeleteAsync("b");
        await PutAsync("a");

        RewindRestore done = await Admin.AskAsync(RewindActions.Restore, Undelete);
        Assert.Equal([("a", "recreated")], done.LeftOut!.Select(key => (key.Key, key.Outcome)));
        Assert.Equal(1, (await Admin.AskAsync(RewindActions.Restore, done.Undo!)).Counts.Deleted);
    }

    [Fact]
    public async Task Clone_of_now_should_have_all_writes_although_a_clock_is_ahead()
    {
        _time.Advance(TimeSpan.FromSeconds(10));
        _aheadMs = 45_000;
        await PutAsync("fast");
        _aheadMs = 0;
        await PutAsync("acknowledged");

        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(new("one", At: "0s", To: "two")));
        await PutAsync("unplanned");
        Assert.Equal(3, (await Admin.AskAsync(RewindActions.Restore, plan.Request)).Counts.Restored);
        Assert.Matches("45 seconds ahead", await WarningsAsync(new("one", At: "1s")));
    }

    [Fact]
    public async Task Deleted_bucket_should_show_its_settings_and_keep_them_on_request()
    {
        await PublishAsync();
        await DeleteAsync("a");
        await ExecuteAsync(new() { DeleteBucket = new() { Name = "one" } });
        RewindPlan plan = await Admin.AskAsync(RewindActions.Plan, new(Undelete));
        Assert.Equal(new("policy", Policy, false), Assert.Single(plan.Settings!));
        Assert.DoesNotMatch("is public", await WarningsAsync(Undelete));

        RewindRestoreRequest keep = Undelete with { KeepSettings = true };
        await RefusedAsync("policy names one", keep with { To = "two" });
        Assert.Matches("is public", await WarningsAsync(keep));
        await Admin.AskAsync(RewindActions.Restore, (await Admin.AskAsync(RewindActions.Plan, new(keep))).Request);
        Assert.Equal(200, (await (_door.Call("GET", "/one/a") with { Key = null }).SendAsync()).Status);
        await RefusedAsync("only to the restore of a deleted bucket", keep);
    }

    [Fact]
    public async Task Deleted_bucket_should_keep_settings_that_exceed_a_log_entry_together()
    {
        string Padded(string root, string rule) => $"<{root}>{rule}{new string(' ', 200_000)}</{root}>";
        Dictionary<string, string> settings = new()
        {
            ["website"] = Padded("WebsiteConfiguration", "<IndexDocument><Suffix>i</Suffix></IndexDocument>"),
            ["encryption"] = Padded("ServerSideEncryptionConfiguration", "<Rule><ApplyServerSideEncryptionByDefault>"
                + "<SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>"),
        };
        foreach ((string name, string text) in settings)
        {
            S3Call put = _door.Call("PUT", "/one", Encoding.UTF8.GetBytes(text)) with { Query = [name] };
            Assert.Equal(200, (await put.SendAsync()).Status);
        }

        await DeleteAsync("a");
        await ExecuteAsync(new() { DeleteBucket = new() { Name = "one" } });
        RewindRestoreRequest keep = Undelete with { KeepSettings = true };
        _door.Store.FeatureLevel = Feature.KeptDocuments - 1;
        AdminException early = await Assert.ThrowsAsync<AdminException>(() => Admin.AskAsync(RewindActions.Restore, keep));
        Assert.Contains("upgrade finish", early.Message, StringComparison.Ordinal);

        _door.Store.FeatureLevel = Feature.KeptDocuments;
        await Admin.AskAsync(RewindActions.Restore, keep);
        foreach ((string name, string text) in settings)
            Assert.Equal(text, (await (_door.Call("GET", "/one") with { Query = [name] }).SendAsync()).Body);
    }

    [Fact]
    public async Task Plan_should_warn_of_unwanted_objects_only_if_it_has_some()
    {
        await DeleteAsync("a");
        Assert.Matches("^1 object will get a new modification time.$", await WarningsAsync(Undelete));
        _time.Advance(TimeSpan.FromHours(1));
        await PutAsync("state.tflock");
        await DeleteAsync("state.tflock", EventCause.Lifecycle);
        await PublishAsync();
        Assert.Matches("1 object that a lifecycle.*state.tflock.*deliberate.*is public", await WarningsAsync(Undelete));

        await ExecuteAsync(new() { DeleteBucket = new() { Name = "one" } });
        await ExecuteAsync(new() { CreateBucket = new() { Name = "one", Owner = WireDoor.Main.Account.Id } });
        Assert.Matches("A new bucket has the name one", await WarningsAsync(Undelete with { To = "two" }));
    }

    [Fact]
    public async Task Plan_should_warn_that_it_undoes_the_rotation_of_a_customer_key()
    {
        var seal = new InnerSeal { Kind = InnerSealKind.InnerSealCustomer };
        await PutAsync("a", seal);
        ulong rotation = await PutAsync("a", new(seal) { Key = ByteString.CopyFromUtf8("new") });
        Assert.Matches("1 object will need the SSE-C key", await WarningsAsync(new("one", BeforeChange: rotation)));
    }

    [Fact]
    public async Task Incident_should_be_refused_if_it_is_malformed_or_the_cluster_is_not_upgraded()
    {
        ulong change = await DeleteAsync("a");
        var scope = new RewindIncidentScope(change, change, "", "deleted");
        var undo = new RewindRestoreRequest("one", Incident: scope);
        Assert.Equal(scope, (await Admin.AskAsync(RewindActions.Plan, new(undo))).Request.Incident);
        await RefusedAsync("cannot be combined", undo with { Exact = true });
        await RefusedAsync("its own bucket", undo with { To = "two" });
        await RefusedAsync("one of: deleted", undo with { Incident = scope with { Kind = "lost" } });
        await RefusedAsync("its principal", undo with { Incident = scope with { Principal = null! } });
        await RefusedAsync("does not exist", undo with { Incident = scope with { LastChange = change + 99 } });
        _door.Store.FeatureLevel = 4;
        await RefusedAsync("upgrade finish", undo);
    }

    private async Task RefusedAsync(string pattern, RewindRestoreRequest request) => Assert.Matches(
        pattern, (await Assert.ThrowsAsync<AdminException>(() => Admin.AskAsync(RewindActions.Restore, request))).Message);

    private async Task<string> WarningsAsync(RewindRestoreRequest request)
        => string.Join(' ', (await Admin.AskAsync(RewindActions.Plan, new(request))).Warnings);

    private Task<ulong> PublishAsync() => ExecuteAsync(
        new() { UpdateBucket = new() { Name = "one", PutDocuments = { ["policy"] = ByteString.CopyFromUtf8(Policy) } } });

    private Task<ulong> PutAsync(string key, InnerSeal? seal = null)
    {
        var row = new VersionRow { Key = key, Etag = $"{Guid.NewGuid():N}", InnerSeal = seal, Owner = WireDoor.Main.Account.Id };
        return ExecuteAsync(new() { PutVersion = new() { Bucket = "one", Version = row } });
    }

    private Task<ulong> DeleteAsync(string key, EventCause cause = EventCause.Plain) => ExecuteAsync(new()
    {
        DeleteVersions = new() { Bucket = "one", Origin = new() { Cause = cause }, Items = { new DeleteItem { Key = key } } },
    });

    private async Task<ulong> ExecuteAsync(Command command) => (await _door.Store.MustAsync(command)).Index;
}
