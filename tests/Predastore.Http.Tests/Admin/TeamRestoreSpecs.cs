using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Admin;

/// <summary>Signed rewind requests of the user ann, who may write one/team/ and has rewind:Restore on the bucket.</summary>
[Trait("Tier", "Full")]
public sealed class TeamRestoreSpecs : DoorSpecs
{
    private const string Objects = "arn:aws:s3:::one/";

    private static readonly RewindRestoreRequest Undelete = new("one", Deleted: true, Prefix: "team/");

    private AccessKey _key = null!;

    private IEnumerable<AdminAction> Admin => ActionsOf(_door.Gate);

    private protected override Task<WireDoor> StartDoorAsync()
        => WireDoor.StartAsync(change: options => options with { Admin = gate => new AdminActions(ActionsOf(gate)) });

    private protected override async Task SetUpAsync()
    {
        await _door.Store.ExecuteAsync(new Command { CountUsage = new CountUsage() }, default);
        await Admin.AskAsync(RewindActions.Set, new(Default: true, KeepSeconds: 3600));
        await SendAsync("PUT", "/one");
        await PutAndDeleteAsync("team/a", "private/b", "team/sub/c");
        _key = await KeyAsync("AddUser", "ann", "one/team/");
    }

    [Fact]
    public async Task Team_should_undo_its_part_of_an_incident_under_its_own_name()
    {
        RewindIncident incident = Assert.Single((await AskAsync(RewindActions.Incidents, new("one"))).Incidents);
        Assert.Equal(("the root user deleted 2 objects under team/", ""), (incident.Summary, incident.Address));
        RewindPlan plan = await AskAsync(RewindActions.Plan, new(incident.Undo));
        RewindRestore restore = await AskAsync(RewindActions.Restore, plan.Request);
        Assert.Equal((200, 404), (await StatusAsync("team/sub/c"), await StatusAsync("private/b")));
        Assert.EndsWith(":user/ann", restore.StartedBy);
        Assert.Equal(restore.StartedBy, (await Admin.AskAsync(IdentityActions.Audit, new())).Entries[0].Who);

        await AskAsync(RewindActions.Restore, restore.Undo!);
        Assert.StartsWith("a restore by user ann", (await AskAsync(RewindActions.Incidents, new("one"))).Incidents[0].Summary);
    }

    [Fact]
    public async Task Log_and_status_should_tell_nothing_about_other_keys_and_buckets()
    {
        await SendAsync("PUT", "/two");
        RewindLog first = await AskAsync(RewindActions.Log, new("one", Limit: 1));
        RewindLog second = await AskAsync(RewindActions.Log, new("one", Limit: 1, After: first.Next));
        Assert.Equal(["team/sub/c", "team/a"], first.Changes.Concat(second.Changes).Select(change => change.Key));
        Assert.Equal(
            await ReplyAsync(RewindActions.Log, new("one", Prefix: "private/x", Limit: 1)),
            await ReplyAsync(RewindActions.Log, new("one", Prefix: "private/b", Limit: 1)));
        Assert.Empty((await AskAsync(RewindActions.Incidents, new("one", Prefix: "private/"))).Incidents);

        RewindStatus status = await AskAsync(RewindActions.Status, new());
        Assert.Equal(("one", 0, 0), (Assert.Single(status.Buckets).Name, status.Buckets[0].Versions, status.Versions));
        Assert.StartsWith("403", await ReplyAsync(RewindActions.Purge, new("one", Prefix: "team/")));
    }

    [Fact]
    public async Task Restore_should_stay_within_the_prefix_and_the_bucket()
    {
        await DeniedAsync(Undelete with { Prefix = null }, "s3:GetObject on one/*");
        await DeniedAsync(Undelete with { Prefix = "team" }, "s3:GetObject on one/team*");
        await DeniedAsync(Undelete with { Prefix = null, Keys = ["team/a", "private/b"] }, "s3:GetObject on one/private/b");
        await PolicyAsync("Allow", "*", "*");
        await DeniedAsync(Undelete with { To = "copy" }, "Only an administrator");
    }

    [Theory]
    [InlineData("s3:GetObject", "")]
    [InlineData("s3:PutObject", "")]
    [InlineData("s3:DeleteObject", "")]
    [InlineData("s3:GetObjectVersion", "")]
    [InlineData("rewind:Read", "")]
    [InlineData("s3:GetObject", """ "StringEquals": {"s3:ExistingObjectTag/class": "secret"} """)]
    [InlineData("s3:PutObject", """ "StringEquals": {"s3:x-amz-server-side-encryption": "aws:kms"} """)]
    [InlineData("s3:PutObject", """ "Null": {"s3:if-none-match": "true"} """)]
    [InlineData("s3:PutObject", """ "IpAddress": {"aws:SourceIp": "127.0.0.0/8"} """)]
    public async Task Deny_below_the_prefix_should_refuse_what_it_may_cover(string action, string condition)
    {
        await SendAsync(
            "PUT", "/one?versioning=", "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
        var exact = new RewindRestoreRequest("one", At: "0s", Exact: true);
        await SendAsync("PUT", "/one?policy=", Policy("Deny", action, Objects + "team/sub/*", condition, "\"Principal\":\"*\","));
        await CheckAsync();
        await SendAsync("DELETE", "/one?policy=");
        await PolicyAsync("Deny", action, Objects + "team/sub/*", condition);
        await CheckAsync();

        async Task CheckAsync()
        {
            await DeniedAsync(exact with { Prefix = "team/" }, action);
            await DeniedAsync(exact with { Keys = ["team/sub/c"] }, action);
            await AskAsync(RewindActions.Restore, exact with { Keys = ["team/a"] });
        }
    }

    [Fact]
    public async Task Foreign_deleted_and_missing_buckets_should_get_the_same_error()
    {
        await PolicyAsync("Allow", "rewind:Restore", "*");
        S3Call create = _door.Call("PUT", "/foreign") with { Key = WireDoor.Other, Headers = [("x-amz-acl", "public-read")] };
        Assert.Equal(200, (await create.SendAsync()).Status);
        string id = (await AskAsync(RewindActions.Status, new("one"))).Buckets[0].Id;
        await SendAsync("DELETE", "/one");
        string missing = await ReplyAsync(RewindActions.Status, new("missing"));
        Assert.StartsWith("403", missing);
        await HiddenAsync("foreign", null);
        await HiddenAsync("one", null);

        await SendAsync("PUT", "/one");
        await HiddenAsync(null, id);
        await HiddenAsync("wrong", id);
        Assert.NotEqual(id, Assert.Single((await AskAsync(RewindActions.Status, new())).Buckets).Id);
        Assert.Equal(0, (await AskAsync(RewindActions.Restore, Undelete)).Counts.Restored);

        async Task HiddenAsync(string? name, string? bucketId) => Assert.All(
            [
                await ReplyAsync(RewindActions.Status, new(name, bucketId)),
                await ReplyAsync(RewindActions.Log, new(name, bucketId)),
                await ReplyAsync(RewindActions.Incidents, new(name, bucketId)),
                await ReplyAsync(RewindActions.Restore, Undelete with { Bucket = name, BucketId = bucketId }),
            ],
            reply => Assert.Equal(missing, reply));
    }

    [Fact]
    public async Task Restore_should_be_visible_only_to_keys_of_its_user_that_could_start_it()
    {
        await PutAndDeleteAsync([.. Enumerable.Range(0, 200).Select(number => $"team/{number}")]);
        (AccessKey own, RewindRestore running) = (_key, await AskAsync(RewindActions.Restore, Undelete));
        AccessKey[] others = [await KeyAsync("AddUser", "bob", "one"), await KeyAsync("AddKey", "ann", "one/team/sub/")];
        foreach (AccessKey other in others)
        {
            _key = other;
            Assert.StartsWith("404", await ReplyAsync(RewindActions.Progress, new(running.Id)));
            Assert.StartsWith("404", await ReplyAsync(RewindActions.Cancel, new(running.Id)));
            Assert.Empty((await AskAsync(RewindActions.Status, new("one"))).Restores);
        }

        await DeniedAsync(Undelete, "s3:GetObject");
        _key = own;
        Assert.Equal(RewindRestore.Failed, (await AskAsync(RewindActions.Cancel, new(running.Id))).State);
    }

    [Theory]
    [InlineData("Allow", "s3:GetBucketLocation", 403)]
    [InlineData("Allow", "s3:PutObjectAcl", 200)]
    [InlineData("Deny", "s3:PutObjectTagging", 403)]
    public async Task Acl_and_tags_should_come_back_only_with_their_permissions(string effect, string action, int anonymous)
    {
        await SendAsync("PUT", "/one/team/d", "text", ("x-amz-acl", "public-read"), ("x-amz-tagging", "a=b"));
        await SendAsync("DELETE", "/one/team/d");
        await PolicyAsync(effect, action, "*");

        RewindRestore restore = await AskAsync(RewindActions.Restore, Undelete);
        Assert.Equal(effect == "Deny" ? "denied" : null, restore.LeftOut!.SingleOrDefault()?.Outcome);
        Assert.Equal(anonymous, (await (_door.Call("GET", "/one/team/d") with { Proof = Proof.None }).SendAsync()).Status);
    }

    [Fact]
    public async Task Object_that_only_another_account_may_read_should_be_left_out()
    {
        await SendAsync("PUT", "/one?ownershipControls=",
            "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>");
        await SendAsync("PUT", "/one?acl=", "", ("x-amz-acl", "public-read-write"));
        Assert.Equal(200, (await (_door.Call("PUT", "/one/team/d") with { Key = WireDoor.Other }).SendAsync()).Status);
        await SendAsync("DELETE", "/one/team/d");

        Assert.Equal(["team/d"], (await AskAsync(RewindActions.Restore, Undelete)).Counts.SkippedKeys);
    }

    [Fact]
    public async Task Plan_should_continue_only_with_its_own_cursor()
    {
        await PutAndDeleteAsync([.. Enumerable.Range(0, 600).Select(number => $"team/{number}")]);
        RewindPlan first = await AskAsync(RewindActions.Plan, new(Undelete, ListKeys: true));
        Assert.Equal(2, (await AskAsync(RewindActions.Plan, new(first.Request, first.Next, ListKeys: true))).Keys!.Count);

        string outside = new PlanRestore { Cursor = new() { Key = "private/b", Open = new() } }.ToByteString().ToBase64();
        Assert.StartsWith("400", await ReplyAsync(RewindActions.Plan, new(Undelete, outside)));
        Assert.StartsWith("400", await ReplyAsync(RewindActions.Plan, new(Undelete with { Prefix = "team/sub/" }, first.Next)));
    }

    [Theory]
    [InlineData("rewind:Restore", "")]
    [InlineData("s3:PutObject", "")]
    [InlineData("s3:PutObjectTagging", "")]
    [InlineData("s3:GetObject", """ "IpAddress": {"aws:SourceIp": "127.0.0.0/8"} """)]
    public async Task Running_restore_should_be_denied_once_its_user_loses_a_permission(string action, string condition)
    {
        RestoreRow running = await StartLongRestoreAsync();
        await PolicyAsync("Deny", "s3:*", "*", """ "NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"} """);
        Assert.Null(await DenialAsync(running));

        await PolicyAsync("Deny", action, "*", condition);
        Assert.Contains("no longer has", await DenialAsync(running));
    }

    [Fact]
    public async Task Running_restore_of_an_administrator_should_be_denied_once_the_key_is_removed()
    {
        await PolicyAsync("Allow", "admin:RewindRestore", "*");
        RestoreRow running = await StartLongRestoreAsync();
        Assert.Equal((null, null), (running.Request.Limits, await DenialAsync(running)));

        await ChangeAsync("DeleteAccessKey", "ann", ("AccessKeyId", _key.Id));
        Assert.Contains("revoked", await DenialAsync(running));
        await ChangeAsync("AddKey", "ann", ("AccessKeyId", _key.Id), ("SecretAccessKey", "another-secret"));
        Assert.Contains("revoked", await DenialAsync(running));
    }

    [Fact]
    public async Task Restore_of_a_session_should_outlast_its_master_key_but_not_its_access_key()
    {
        (AccessKey ann, MasterKeys masters) = ((await _door.Gate.Identities.ReadAsync(_key.Id, default))!, _door.Gate.Masters);
        byte[] kept = new byte[MasterKey.SizeBytes], retired = [.. kept.Select(_ => (byte)1)];
        masters.Renew(new MasterKeys(new MasterKey(kept), new MasterKey(retired)));
        var find = new FindIdentities { Names = { new IdentityName { Kind = IdentityType.IdentityKey, Id = ann.Id } } };
        SessionKey maker = SessionGrounds.Of(ann, new PrincipalBuilder(await _door.Store.FindIdentitiesAsync(find, default)));
        using var old = new MasterKeys(new MasterKey(retired));
        Session session = SessionTokens.Seal(old, FeatureLevels.Max, new()
        {
            Id = "ASIA",
            Secret = "of-the-session",
            Account = ann.Account.Id,
            Kind = IdentityType.IdentityUser,
            Principal = ann.Principal.UniqueId!,
            IssuedMs = 1,
            ExpiresMs = VersionRules.TimeMaxMs,
            Key = maker,
        });
        _key = (await _door.Gate.Identities.FindCallerAsync(session.Id, session.Token, default))!;
        RestoreRow running = await StartLongRestoreAsync();

        masters.Renew(new MasterKeys(new MasterKey(kept)));
        Assert.Null(await DenialAsync(running));
        Assert.All([session.Secret, maker.Mark[..6]], secret => Assert.DoesNotContain(secret, $"{running}"));
        await Assert.ThrowsAsync<S3Exception>(async () => await _door.Gate.Identities.FindCallerAsync("ASIA", "", default));

        await ChangeAsync("UpdateAccessKey", "ann", ("AccessKeyId", ann.Id), ("Status", "Inactive"));
        await ChangeAsync("UpdateAccessKey", "ann", ("AccessKeyId", ann.Id), ("Status", "Active"));
        Assert.Contains("revoked", await DenialAsync(running));
    }

    [Fact]
    public async Task Restore_should_record_its_user_only_from_its_feature_level_on_and_while_it_runs()
    {
        RestoreRow running = await StartLongRestoreAsync();
        await AskAsync(RewindActions.Cancel, new(running.Id));
        Assert.Equal((_key.Id, null), (running.Request.Starter.KeyId, (await NewestRestoreAsync()).Request.Starter));

        _door.Store.FeatureLevel = Feature.RestoreStarters - 1;
        Assert.Null((await StartLongRestoreAsync()).Request.Starter);
    }

    [Fact]
    public async Task Standby_should_show_the_log_and_refuse_a_restore()
    {
        _door.Store.Bend = (_, result) => result.Site?.Row = new SiteRow { Role = SiteRole.SiteStandby };
        Assert.Equal(2, (await AskAsync(RewindActions.Log, new("one"))).Changes.Count);
        Assert.Contains("read-only", await ReplyAsync(RewindActions.Restore, Undelete));
    }

    private static IEnumerable<AdminAction> ActionsOf(Gate gate) => new RewindAdmin(gate) { TimeBudget = TimeSpan.Zero }.Actions()
        .Concat(new IdentityAdmin(gate, WireDoor.Main.Account.Id).Actions());

    private static string Policy(string effect, string action, string resource, string condition, string principal = "") => $$"""
        {"Version": "2012-10-17", "Statement": [{ {{principal}} "Effect": "{{effect}}", "Action": "{{action}}",
         "Resource": "{{resource}}" {{(condition == "" ? "" : ", \"Condition\": {" + condition + "}")}} }]}
        """;

    private Task<IdentityAnswer> PolicyAsync(string effect, string action, string resource, string condition = "") => ChangeAsync(
        "PutUserPolicy", "ann", ("PolicyName", "more"), ("PolicyDocument", Policy(effect, action, resource, condition)));

    private async Task<AccessKey> KeyAsync(string action, string user, string place)
    {
        IdentityAnswer made = await ChangeAsync(action, user, ("MayWrite.member.1", place), ("MayRestore.member.1", "one"));
        return new AccessKey($"{made.Result["AccessKeyId"]}", $"{made.Result["SecretAccessKey"]}", WireDoor.Main.Account);
    }

    private Task<IdentityAnswer> ChangeAsync(string action, string user, params (string, string)[] more) => Admin.AskAsync(
        IdentityActions.Change, new() { Action = action, Parameters = more.Append(("UserName", user)).ToDictionary() });

    private async Task<RestoreRow> StartLongRestoreAsync()
    {
        await PutAndDeleteAsync([.. Enumerable.Range(0, 600).Select(number => $"team/{number}")]);
        Assert.Equal(RewindRestore.Running, (await AskAsync(RewindActions.Restore, Undelete)).State);
        return await NewestRestoreAsync();
    }

    private async Task<RestoreRow> NewestRestoreAsync()
        => (await _door.Store.QueryAsync(new Query { Rewind = new() { Restores = true } }, default)).Rewind.Restores[^1];

    private Task<string?> DenialAsync(RestoreRow restore) => new RestoreStarters(_door.Gate).FindDenialAsync(restore, default);

    private async Task DeniedAsync(RewindRestoreRequest request, string words)
    {
        string reply = await ReplyAsync(RewindActions.Restore, request);
        Assert.StartsWith("403", reply);
        Assert.Contains(words, reply);
        Assert.Equal(reply, await ReplyAsync(RewindActions.Plan, new(request)));
    }

    private async Task<TAnswer> AskAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
    {
        string[] reply = (await ReplyAsync(action, request)).Split(' ', 2);
        Assert.True(reply[0] == "200", reply[1]);
        return JsonSerializer.Deserialize(reply[1], action.Answer)!;
    }

    private async Task<string> ReplyAsync<T, TAnswer>(AdminContract<T, TAnswer> action, T request)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, action.Request);
        S3Call call = _door.Call("POST", $"/_/admin/{action.Name}", body) with { Key = _key };
        if (_key.Session is { } session)
            call = call with { Headers = [("x-amz-security-token", session.Token)] };
        RawAnswer answer = await call.SendAsync();
        return $"{answer.Status} {answer.Body}";
    }

    private async Task PutAndDeleteAsync(params string[] keys)
    {
        foreach (string key in keys)
            await SendAsync("PUT", $"/one/{key}", key);
        foreach (string key in keys)
            await SendAsync("DELETE", $"/one/{key}");
    }

    private async Task SendAsync(string method, string target, string body = "", params (string, string)[] headers)
    {
        string[] parts = target.Split('?');
        S3Call call = _door.Call(method, parts[0], Encoding.UTF8.GetBytes(body)) with { Query = parts[1..], Headers = headers };
        RawAnswer answer = await call.SendAsync();
        Assert.True(answer.Status < 300, answer.Body);
    }

    private async Task<int> StatusAsync(string key) => (await _door.Call("GET", $"/one/{key}").SendAsync()).Status;
}
