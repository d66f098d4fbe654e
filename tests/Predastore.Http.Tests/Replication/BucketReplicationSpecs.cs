using System.Text;
using Amazon.S3.Model;
using Microsoft.Extensions.Time.Testing;
using Predastore.Actors.Events;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Http.Admin.Users;
using Predastore.Http.Auth;
using Predastore.Http.Minio;
using Predastore.Http.Operations;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Minio;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Replication.Documents;

namespace Predastore.Http.Tests.Replication;

/// <summary>Put, Get and DeleteBucketReplication, with the real metadata and a target that responds as it is told.</summary>
public sealed class BucketReplicationSpecs : DoorSpecs, IReplicationTarget
{
    private const string Bucket = "photos", Secret = "connect to hidden.test failed";

    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly List<ReplicationView> _asked = [];
    private Func<CancellationToken, Task> _response = _ => Task.CompletedTask;

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(time: _time);

    private protected override async Task SetUpAsync()
    {
        _door.Gate.LinkTargets = _ => this;
        await AllowAsync(_door);
        Assert.Equal(200, (await _door.Call("PUT", $"/{Bucket}").SendAsync()).Status);
    }

    [Fact]
    public async Task Rules_should_become_streams_come_back_as_they_were_sent_and_go_with_their_streams()
    {
        Assert.Equal(200, (await PutAsync(Of(Rule("<Prefix>a/</Prefix>"), Rule("<ID>two</ID>", Copies + "-2")))).Status);

        ReplicationConfiguration shown = (await _door.AsMain().GetBucketReplicationAsync(
            new GetBucketReplicationRequest { BucketName = Bucket })).Configuration;
        Assert.Equal(("arn:aws:iam::1:role/r", 32, "two"), (shown.Role, shown.Rules[0].Id.Length, shown.Rules[1].Id));
        Assert.Equal(["copies", "copies-2"], (await LinksAsync()).Select(stream => stream.Target));
        Assert.Equal(["copies", "copies-2"], _asked.Select(view => view.Head.Target));
        Assert.Equal(200, (await PutAsync((await SendAsync("GET")).Body)).Status);
        Assert.Equal(2, _asked.Count);

        Assert.Equal(204, (await SendAsync("DELETE")).Status);
        Assert.Empty(await LinksAsync());
        Assert.Equal("ReplicationConfigurationNotFoundError", (await SendAsync("GET")).Code);
    }

    [Fact]
    public async Task Rule_should_not_be_shown_after_an_administrator_has_removed_its_stream()
    {
        await PutAsync(Of(Rule("<ID>one</ID>"), Rule("<ID>two</ID>", Copies + "-2")));
        var update = new UpdateBucket { Name = Bucket, Links = new BucketLinks { Items = { (await LinksAsync())[1] } } };
        await _door.Store.ExecuteAsync(new Command { UpdateBucket = update }, default);
        Assert.Equal("two", (await SendAsync("GET")).Element("ID"));

        update.Links.Items.Clear();
        await _door.Store.ExecuteAsync(new Command { UpdateBucket = update }, default);
        Assert.Equal(404, (await SendAsync("GET")).Status);
    }

    [Fact]
    public async Task Owner_should_learn_the_class_of_a_fault_and_only_the_log_its_text()
    {
        ReplicationFaultKind[] faults = Enum.GetValues<ReplicationFaultKind>();
        Assert.Distinct(faults.Select(ReplicationFaultTexts.Advice));
        foreach (ReplicationFaultKind fault in faults)
        {
            _response = _ => throw new ReplicationException(fault, Secret);
            RawAnswer response = await PutAsync(Of(Rule()));
            Assert.Equal(
                (400, $"The bucket cannot replicate to dr/copies. {ReplicationFaultTexts.Advice(fault)}"),
                (response.Status, response.Element("Message")));
            Assert.DoesNotContain("hidden", response.Body, StringComparison.Ordinal);
        }

        Assert.Empty(await LinksAsync());
        Assert.Contains(_door.News, line => line.Contains(Secret, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Silent_target_should_refuse_only_a_new_destination()
    {
        await PutAsync(Of(Rule()));
        _response = cancel =>
        {
            _time.Advance(BucketReplication.TestTimeout);
            return Task.Delay(Timeout.Infinite, cancel);
        };

        Assert.Equal(200, (await PutAsync(Of(Rule("<Prefix>a/</Prefix>")))).Status);
        RawAnswer refused = await PutAsync(Of(Rule(to: Copies + "-2")));
        Assert.Equal(400, refused.Status);
        Assert.Contains("does not respond", refused.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Target_that_refuses_should_not_keep_the_owner_from_disabling_its_rule()
    {
        await PutAsync(Of(Rule()));
        _response = _ => throw new ReplicationException(ReplicationFaultKind.Denied, Secret);

        Assert.Equal(400, (await PutAsync(Of(Rule("<Prefix>a/</Prefix>")))).Status);
        Assert.Equal(200, (await PutAsync(Of(Rule(status: "Disabled")))).Status);
        Assert.Empty(Assert.Single(await LinksAsync()).Rules);
    }

    [Fact]
    public async Task Remote_of_another_account_should_look_like_one_that_is_not_there()
    {
        string document = Of(Rule(to: "arn:aws:s3:::far/copies"));
        RawAnswer missing = await PutAsync(document);
        await AllowAsync(_door, "far", WireDoor.Other);
        RawAnswer thirdParty = await PutAsync(document);

        Assert.Equal((400, missing.Element("Message")), (thirdParty.Status, thirdParty.Element("Message")));
        Assert.EndsWith("It may use dr/copies*.", thirdParty.Element("Message"), StringComparison.Ordinal);
        Assert.Equal(400, (await PutAsync(Of(Rule(to: "arn:aws:s3:::dr/others")))).Status);
        Assert.Empty(_asked);
    }

    [Fact]
    public async Task Rule_should_demand_deletions_only_where_an_administrator_allows_them()
    {
        string document = Of(Rule(Status("DeleteReplication", "Enabled")));
        Assert.Contains("--deletes", (await PutAsync(document)).Element("Message"), StringComparison.Ordinal);
        await AllowAsync(_door, deletes: true);
        Assert.Equal(200, (await PutAsync(document)).Status);
    }

    [Theory]
    [InlineData("s3:GetObjectVersionForReplication", "a/secret/*", "", 200)]
    [InlineData("s3:GetObject", "a/secret/*", "", 200)]
    [InlineData("s3:GetObjectVersion", "a/one", "", 200)]
    [InlineData("s3:GetObject", "*", """, "Condition": {"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}""", 403)]
    public async Task Rule_should_not_copy_what_a_policy_denies_below_it(string action, string keys, string more, int beside)
    {
        await SetPolicyAsync("Deny", action, $"{Bucket}/{keys}", more);

        Assert.Equal("AccessDenied", (await PutAsync(Of(Rule("<Prefix>b/</Prefix>"), Rule("<Prefix>a/</Prefix>")))).Code);
        Assert.Contains(_door.News, line => line.Contains("statement 1", StringComparison.Ordinal));
        Assert.Empty(_asked);
        Assert.Equal(beside, (await PutAsync(Of(Rule("<Prefix>a/open/</Prefix>")))).Status);
    }

    [Fact]
    public async Task Limited_key_should_replicate_only_the_prefix_that_it_is_allowed()
    {
        AccessKey ann = await UserAsync($$"""
            {"Version": "2012-10-17", "Statement": [
              {"Effect": "Allow", "Action": "s3:PutReplicationConfiguration", "Resource": "arn:aws:s3:::{{Bucket}}"},
              {"Effect": "Allow", "Action": "s3:GetObjectVersionForReplication", "Resource": "arn:aws:s3:::{{Bucket}}/ann/*"}]}
            """);

        Assert.Equal(403, (await SendAsync("PUT", Of(Rule()), ann)).Status);
        Assert.Equal(403, (await SendAsync("PUT", Of(Rule("<Prefix>ann</Prefix>")), ann)).Status);
        Assert.Equal(200, (await SendAsync("PUT", Of(Rule("<Prefix>ann/</Prefix>")), ann)).Status);
        Assert.Equal(403, (await SendAsync("GET", "", ann)).Status);
    }

    [Fact]
    public async Task Another_account_should_not_use_the_remotes_of_the_owner()
    {
        await SetPolicyAsync("Allow", "s3:*", $"{Bucket}\", \"arn:aws:s3:::{Bucket}/*");
        Assert.Equal(403, (await SendAsync("PUT", Of(Rule()), WireDoor.Other)).Status);
    }

    [Theory]
    [InlineData(ReplicationStatus.ReplicationNone, null)]
    [InlineData(ReplicationStatus.ReplicationPending, "PENDING")]
    [InlineData(ReplicationStatus.ReplicationFailed, "FAILED")]
    [InlineData(ReplicationStatus.ReplicationCompleted, "COMPLETED")]
    [InlineData(ReplicationStatus.ReplicationReplica, "REPLICA")]
    public async Task Get_and_head_should_say_the_status(ReplicationStatus status, string? header)
    {
        await _door.Call("PUT", $"/{Bucket}/k").SendAsync();
        _door.Store.Bend = (_, response) => response.Replication = status;
        foreach (string method in (string[])["GET", "HEAD"])
        {
            RawAnswer response = await _door.Call(method, $"/{Bucket}/k").SendAsync();
            Assert.Equal(header, response.Headers.GetValueOrDefault("x-amz-replication-status"));
        }
    }

    [Theory]
    [InlineData("s3:Replication:*")]
    [InlineData("s3:Replication:OperationFailedReplication")]
    public async Task Rules_and_their_event_should_wait_for_the_upgrade(string name)
    {
        await _door.Store.ExecuteAsync(new Command { PutTarget = new TargetRow { Name = "hook" } }, default);
        string document = "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::hook</Queue>"
            + $"<Event>{name}</Event></QueueConfiguration></NotificationConfiguration>";
        Assert.Equal(200, (await SendAsync("PUT", document, setting: "notification")).Status);

        _door.Store.FeatureLevel = Feature.Links - 1;
        Assert.Equal(501, (await SendAsync("PUT", document, setting: "notification")).Status);
        Assert.Equal((501, 404, 204), ((await PutAsync(Of(Rule()))).Status, (await SendAsync("GET")).Status,
            (await SendAsync("DELETE")).Status));
    }

    [Fact]
    public void Event_of_a_failure_should_name_the_destination_and_the_class_of_the_fault()
    {
        var row = new EventRow
        {
            Name = EventNames.ReplicationFailed,
            Destination = "dr/copies",
            Fault = (uint)ReplicationFaultKind.Quota,
        };
        Assert.Contains(
            """ "replicationEventData":{"destinationBucket":"arn:aws:s3:::dr/copies","failureReason":"Quota"}""".Trim(),
            Encoding.UTF8.GetString(EventMessage.Of(new ClusterRow(), "hook", [row]).Body), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tiering_should_be_refused_with_what_to_do_instead()
    {
        RawAnswer response = await SendAsync("PUT", "<IntelligentTieringConfiguration/>", setting: "intelligent-tiering");
        Assert.Equal((501, StorageClasses.NoTiering), (response.Status, response.Element("Message")));
    }

    [Fact]
    public async Task Import_should_say_that_the_rules_of_minio_stay_behind()
    {
        using var export = new MinioExport();
        string archive = export.Write(
            "buckets.zip", ($"{Bucket}/replication.xml", Encoding.UTF8.GetBytes(Of(Rule()))),
            ($"{Bucket}/bucket-targets.json", "<BucketTargets><Targets/></BucketTargets>"u8.ToArray()));

        IReadOnlyList<ImportResult> results = await ImportAsync(MinioImport.Read(null, archive, null, _time.GetUtcNow()).Items);

        Assert.Equal(2, results.Count(
            result => result.Reason?.EndsWith(ReplicationDocument.StaysBehind, StringComparison.Ordinal) == true));
        Assert.Empty(await LinksAsync());
    }

    Task IReplicationTarget.TestAsync(ReplicationView view, CancellationToken cancel)
    {
        lock (_asked)
            _asked.Add(view);
        return _response(cancel);
    }

    Task<PeerMark?> IReplicationTarget.HeartbeatAsync(ReplicationView view, CancellationToken cancel)
        => throw new NotSupportedException();

    Task<DeliveryResult> IReplicationTarget.DeliverAsync(
        ReplicationView view, IReadOnlyList<BacklogVersion> rows, CancellationToken cancel)
        => throw new NotSupportedException();

    Task<ComparisonResult> IReplicationTarget.CompareAsync(ReplicationView view, ReplicatedRange range, CancellationToken cancel)
        => throw new NotSupportedException();

    private Task<RawAnswer> PutAsync(string document) => SendAsync("PUT", document);

    private Task<RawAnswer> SendAsync(string method, string body = "", AccessKey? who = null, string setting = "replication")
        => (_door.Call(
            method, $"/{Bucket}", Encoding.UTF8.GetBytes(body)) with
        { Query = [setting], Key = who ?? WireDoor.Main })
            .SendAsync();

    private async Task<AccessKey> UserAsync(string policy)
    {
        ImportedItem[] items =
        [
            new ImportedPolicy { Name = "own", Text = policy },
            new ImportedUser { Name = "ann", Policies = ["own"] },
            new ImportedKey { Name = "ann-key", User = "ann", Secret = "the secret of ann" },
        ];
        await ImportAsync(items);
        return new AccessKey("ann-key", "the secret of ann", WireDoor.Main.Account);
    }

    private async Task<IReadOnlyList<ImportResult>> ImportAsync(IReadOnlyList<ImportedItem> items)
        => (await new IdentityAdmin(_door.Gate, WireDoor.Main.Account.Id).Actions()
            .AskAsync(IdentityActions.Import, new ImportRequest { Items = items })).Results;

    private async Task SetPolicyAsync(string effect, string action, string resource, string more = "")
    {
        string policy = $$"""
            {"Statement": [{"Effect": "{{effect}}", "Principal": "*", "Action": "{{action}}",
              "Resource": ["arn:aws:s3:::{{resource}}"]{{more}}}]}
            """;
        Assert.Equal(204, (await SendAsync("PUT", policy, setting: "policy")).Status);
    }

    private async Task<IList<BucketLink>> LinksAsync()
        => (await _door.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = Bucket } }, default)).Bucket.Links;
}
