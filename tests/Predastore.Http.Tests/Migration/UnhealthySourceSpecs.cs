using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Remotes;
using Predastore.Http.Tests.Wire;
using static Predastore.Http.Tests.Remotes.RemoteStoreSpecs;
using static Predastore.Http.Tests.Remotes.ScriptedStore;

namespace Predastore.Http.Tests.Migration;

/// <summary>A migration reports nothing as absent, or as complete, that it has not seen a healthy source confirm.</summary>
public sealed class UnhealthySourceSpecs
{
    private const string Minio = "Server: MinIO";

    private static readonly string Missing = Answer(404, "", Minio), Offline = Answer(503, "", Minio);

    [Fact]
    public async Task Key_of_an_offline_pool_should_get_503_until_the_pool_is_back()
    {
        bool isOffline = true;
        Func<string, string?> objects = Usual(_ => Answer(200, "", "ETag: e", "Content-Length: 1"));
        using var store =
            new ScriptedStore(head => Asks(head, "versions") ? Answer(200, isOffline ? Page() : Page("k")) : objects(head));
        store.AnswerProbe = _ => isOffline ? Offline : Missing;
        await using MigratingGateway gateway = await MigratingGateway.StartAsync();
        gateway.Source = store.Client;
        await gateway.CutAsync();
        S3Call get = gateway.Door.Call("GET", $"/{gateway.Bucket}/k"), list = get with { Path = $"/{gateway.Bucket}" };
        S3Call create = get with { Method = "PUT", Body = [1], Headers = [("If-None-Match", "*")] };

        await gateway.WalkAsync();
        RawAnswer[] responses = await Task.WhenAll(get.SendAsync(), list.SendAsync(), create.SendAsync());
        Assert.All(responses, one => Assert.Equal(503, one.Status));
        Assert.Contains("is unhealthy", (await gateway.RowAsync()).Error);

        isOffline = false;
        Assert.Equal("k", (await list.SendAsync()).Element("Key"));
        Assert.Equal(412, (await create.SendAsync()).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_listing_should_be_refused_if_an_outage_ends_or_begins_meanwhile(bool wasOffline)
    {
        Func<IMigrationSource, Task>[] listings =
        [
            source => source.ListAsync("b", "", "", null, 10, default),
            source => source.CurrentOnly().ListAsync("b", "", "", null, 10, default),
            source => source.CurrentOnly().ListForVerificationAsync("b", history: false, "", default),
        ];
        foreach (Func<IMigrationSource, Task> list in listings)
        {
            bool isOffline = wasOffline;
            using var store = new ScriptedStore(_ =>
            {
                isOffline = !wasOffline;
                return Answer(200, Page());
            });
            store.AnswerProbe = _ => isOffline ? Offline : Missing;

            Assert.Contains("is unhealthy", (await FaultAsync(list(store.Client))).Message);
        }
    }

    // With one drive of a set left, MinIO lists without an error, and only the keys of that set get 503.
    // A proxy may hide the quorum check.
    [Theory]
    [InlineData(503, true)]
    [InlineData(503, false)]
    [InlineData(403, true)]
    [InlineData(404, false)]
    public async Task Lost_read_quorum_should_count_if_a_key_confirms_it(int quorumStatus, bool isSetOffline)
    {
        int heads = 0;
        using var store = new ScriptedStore(_ => Answer(200, Page("k")));
        store.AnswerProbe = head =>
            head.Contains("/minio/health/cluster/read", StringComparison.Ordinal) ? Answer(quorumStatus)
            : isSetOffline && head.StartsWith("HEAD", StringComparison.Ordinal) && Interlocked.Increment(ref heads) > 20 ? Offline
            : Missing;

        Exception? error = await Record.ExceptionAsync(() => store.Client.ListAsync("b", "", "", null, 10, default));

        Assert.Equal(isSetOffline ? RemoteStoreFault.Unusable : null, (error as RemoteStoreException)?.Fault);
        Assert.Equal(isSetOffline, error is not null);
    }

    // Otherwise --drop-unreadable would give the version up.
    [Theory]
    [InlineData(true, RemoteStoreFault.Unusable)]
    [InlineData(false, RemoteStoreFault.Unreadable)]
    public async Task Version_should_count_as_unreadable_only_in_a_healthy_source(bool isOffline, RemoteStoreFault fault)
    {
        using var store = new ScriptedStore(Usual(_ => Answer(503, "", Minio, "x-minio-error-code: SlowDownRead")));
        store.AnswerProbe = _ => isOffline ? Offline : Missing;

        Assert.Equal(fault, (await FaultAsync(store.Client.FindAsync("b", "k", default))).Fault);
    }

    [Fact]
    public async Task Finish_and_report_should_name_a_bucket_that_was_created_after_the_cutover()
    {
        string? buckets = "<Bucket><Name>photos</Name></Bucket>";
        using var store = new ScriptedStore(head =>
            head.StartsWith("GET / ", StringComparison.Ordinal)
                ? buckets is null
                    ? Error(403, "AccessDenied")
                    : Answer(200, $"<ListAllMyBucketsResult><Buckets>{buckets}</Buckets></ListAllMyBucketsResult>")
            : Asks(head, "max-keys") ? Answer(200, Page())
            : Error(501, "NotImplemented"));
        await using WireDoor gateway = await WireDoor.StartAsync();
        var peers = new ReplicationPeers(gateway.Gate.Masters, gateway.Gate.Time);
        AdminAction[] actions =
        [
            .. new RemoteAdmin(gateway.Gate, peers.TestKeyAsync).Actions(),
            .. MigrationAdmins.Of(gateway.Gate, WireDoor.Main.Account.Id),
        ];
        await actions.AskAsync(
            RemoteActions.Set, new RemoteChange("old", store.Address, "key", "secret") { PlainHttp = true, SkipTest = true });
        await actions.AskAsync(MigrationActions.Start, new MigrationStart("old", null) { NoUsers = true });
        await actions.AskAsync(MigrationActions.Cut, new MigrationCutover("old"));
        Assert.Equal(("", ""), await WarningsAsync());

        buckets += "<Bucket><Name>invoices</Name></Bucket>";
        Assert.Matches("not being migrated: invoices.*not being migrated: invoices", $"{await WarningsAsync()}");

        buckets = null;
        Assert.Matches("may have buckets.*may have buckets", $"{await WarningsAsync()}");

        async Task<(string Finish, string Report)> WarningsAsync() => (
            string.Concat((await actions.AskAsync(MigrationActions.Finish, new MigrationFinish("old", null))).Warnings),
            string.Concat((await actions.AskAsync(MigrationActions.Report, new ReportRequest("old", null))).Warnings!));
    }
}
