using System.Text;
using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Http.Sites;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Replication.S3;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Sites;

/// <summary>What the S3 gateway of a site that takes no writes does with a body.</summary>
public sealed class StandbyGatewaySpecs : DoorSpecs
{
    private const string Other = "http://127.0.0.1:1";

    private string _bucket = "";

    private S3Call Put => _door.Call("PUT", $"/{_bucket}/k", [1, 2, 3]);

    private protected override Task<WireDoor> StartDoorAsync() => WireDoor.StartAsync(change: options => options with
    {
        Site = new SiteOptions(new SendingStore((ModelStore)options.Store), () => new Dictionary<string, string>(), ""),
    });

    private protected override async Task SetUpAsync()
    {
        _bucket = await _door.BucketAsync();
        ByteString secret = ByteString.CopyFrom(_door.Gate.Masters.Wrap(KeyPurpose.StoredSecret, "secret"u8));
        await RunAsync(new Command { PutRemote = new() { Name = "main", Address = Other, KeyId = "k", Secret = secret } });
    }

    [Fact]
    public async Task Standby_should_refuse_before_the_body_and_take_writes_as_soon_as_it_is_promoted()
    {
        await FollowAsync();
        await WatchAsync();
        foreach (S3Call call in (S3Call[])[Put, Unsent(Put, 10), Unsent(Put, 1 << 30)])
            await RequireRefusedAsync(call, $"The primary site at {Other} takes writes.");

        RawAnswer stranger = await (Put with { Key = null }).SendAsync();
        Assert.Equal((403, "Access Denied"), (stranger.Status, stranger.Element("Message")));

        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });
        Assert.Equal(200, (await Put.SendAsync()).Status);
    }

    [Fact]
    public async Task Standby_that_is_promoted_just_after_its_start_should_not_wait_for_the_failed_site()
    {
        await FollowAsync();
        var options = new SiteOptions(new SendingStore(_door.Store), () => new Dictionary<string, string>(), "");

        await new SiteAdmin(_door.Gate, options).PromoteAsync(default);

        Assert.Equal(200, (await Put.SendAsync()).Status);
    }

    [Fact]
    public async Task Standby_should_refuse_a_forced_delete_even_of_a_key_that_has_not_arrived()
    {
        await FollowAsync();
        await RequireRefusedAsync(
            Put with { Method = "DELETE", Body = [], Headers = [("x-minio-force-delete", "true")] }, "site");
    }

    [Fact]
    public async Task Site_in_a_switchover_should_refuse_a_rename()
    {
        await FollowAsync();
        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });
        await Put.SendAsync();
        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 2, DrainSeconds = 60 } });

        RawAnswer answer = await (_door.Call("PUT", $"/{_bucket}/new") with
        {
            Query = ["renameObject"],
            Headers = [("x-amz-rename-source", "k")],
        }).SendAsync();
        Assert.Equal("503 ServiceUnavailable", answer.ToString());
    }

    [Fact]
    public async Task Standby_should_refuse_a_form_before_its_file()
    {
        const string Form = "--b\r\nContent-Disposition: form-data; name=\"key\"\r\n\r\nk\r\n"
            + "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\n\r\ntext\r\n--b--\r\n";
        S3Call post = _door.Call("POST", $"/{_bucket}", Encoding.ASCII.GetBytes(Form)) with
        {
            Key = null,
            Payload = "UNSIGNED-PAYLOAD",
            Headers = [("Content-Type", "multipart/form-data; boundary=b")],
        };
        S3Call open = _door.Call("PUT", $"/{_bucket}") with { Query = ["acl"], Headers = [("x-amz-acl", "public-read-write")] };
        Assert.Equal(200, (await open.SendAsync()).Status);
        await FollowAsync();
        await WatchAsync();

        await RequireRefusedAsync(post, "This site is read-only.");
    }

    [Fact]
    public async Task Site_in_a_switchover_should_refuse_a_part_before_its_body()
    {
        await FollowAsync();
        await WatchAsync();
        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });
        RawAnswer upload = await (_door.Call("POST", $"/{_bucket}/k") with { Query = ["uploads"] }).SendAsync();
        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 2, DrainSeconds = 60 } });
        await WatchAsync();

        S3Call part = Put with { Query = ["partNumber=1", $"uploadId={upload.Element("UploadId")}"] };
        await RequireRefusedAsync(part, "is handing over");
    }

    [Fact]
    public async Task Gateway_that_last_saw_no_standby_should_not_check_again_and_the_commit_should_still_refuse()
    {
        await WatchAsync();
        await FollowAsync();
        int questions = 0;
        _door.Store.Bend = (query, _) => questions += query.GetSite is null ? 0 : 1;

        Assert.Equal((503, 0), ((await Put.SendAsync()).Status, questions));
    }

    [Fact]
    public async Task Restored_primary_should_not_draw_the_clients_of_a_load_balancer()
    {
        S3Call health = _door.Call("GET", "/_/health/primary") with { Key = null };
        await FollowAsync();
        await WatchAsync();
        Assert.Equal(503, (await health.SendAsync()).Status);
        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 1, Promote = true } });
        Assert.Equal(200, (await health.SendAsync()).Status);

        // A restore gives the cluster another origin.
        _door.Store.Bend = (query, result) =>
        {
            if (query.GetSite is not null)
                result.Counters = new Counters(result.Counters) { Origin = result.Counters.Origin + 1 };
        };
        Assert.Equal(503, (await health.SendAsync()).Status);

        await RunAsync(new Command { ChangeSite = new ChangeSite { Era = 2, Leave = true } });
        Assert.Equal(200, (await health.SendAsync()).Status);
    }

    [Fact]
    public async Task Health_check_with_site_ids_should_fail_at_another_cluster_and_at_a_test_copy()
    {
        QueryResult own = await _door.Store.QueryAsync(new Query { GetCluster = new GetCluster() }, default);
        string both = $"site=00ff,{Convert.ToHexStringLower(own.Cluster.ClusterId.Span)}";
        await WatchAsync();
        Assert.Equal((200, 503, 503), (await StatusAsync(both), await StatusAsync("site=00ff"), await StatusAsync("site=")));

        await RunAsync(SafetyHolds.Place(SafetyHolds.JobsName, "restored"));
        Assert.Equal((200, 503), (await StatusAsync(), await StatusAsync(both)));

        async Task<int> StatusAsync(params string[] query)
            => (await (_door.Call("GET", "/_/health/primary") with { Key = null, Query = query }).SendAsync()).Status;
    }

    private static S3Call Unsent(S3Call call, long bytes)
        => call with { Body = [], Length = bytes, Payload = "UNSIGNED-PAYLOAD", Unsigned = [("Expect", "100-continue")] };

    private async Task RequireRefusedAsync(S3Call call, string words)
    {
        RawAnswer answer = await call.SendAsync();
        Assert.Equal((503, "ServiceUnavailable", 0), (answer.Status, answer.Code, _door.Store.Bodies));
        Assert.Contains(words, answer.Element("Message"), StringComparison.Ordinal);
    }

    private Task FollowAsync()
    {
        var primary = new SiteState { ClusterId = ByteString.CopyFromUtf8("main") };
        return RunAsync(new Command { ChangeSite = new() { Follow = new JoinSite { Remote = "main", Peer = primary } } });
    }

    private Task WatchAsync() => _door.Site!.WatchJob(() => true).Round(new JobRound(CancellationToken.None));

    private Task<CommandResult> RunAsync(Command command) => _door.Store.MustAsync(command);
}
