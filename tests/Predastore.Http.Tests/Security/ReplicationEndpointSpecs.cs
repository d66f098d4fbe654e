using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Replication;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Security;

/// <summary>Only a replication key opens the replication endpoint, and it opens nothing else.</summary>
public sealed class ReplicationEndpointSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    [Fact]
    public async Task Caller_without_a_replication_key_should_get_the_same_refusal_before_sending_the_body()
    {
        await using ReplicationGateway linked = await ReplicationGateway.StartAsync();
        S3Call sound = linked.Call();
        Assert.Equal(200, (await sound.SendAsync()).Status);
        var revoke = new Command { RemoveLinkKey = new RemoveLinkKey { Id = ReplicationGateway.Buckets.Id } };
        await linked.Door.Store.ExecuteAsync(revoke, default);
        S3Call[] refused =
        [
            sound with { Key = null },
            sound with { Key = WireDoor.Main },
            sound with { Key = ReplicationGateway.Buckets },
            sound with { Key = ReplicationGateway.Site with { Secret = "another" } },
            sound with { Key = ReplicationGateway.Site with { Id = "LINK-UNKNOWNAAAAAAAAAAAAA" } },
            sound with { Proof = Proof.Query },
            sound with { Method = "PUT" },
            sound with { Service = "iam" },
            .. RouteCases.Payloads.OfType<string>().Select(payload => sound with { Payload = payload }),
        ];
        foreach (S3Call call in refused)
        {
            // The body never comes, so a endpoint that reads first would not respond.
            RawAnswer response = await (call with { Body = [], Length = sound.Body.Length }).SendAsync();
            Assert.Equal(
                (403, "AccessDenied", "Access Denied"),
                (response.Status, response.Code, response.Element("Message").TrimEnd('.')));
        }

        linked.Door.Store.FeatureLevel = Feature.Links - 1;
        Assert.Equal(403, (await sound.SendAsync()).Status);
        Assert.Equal(1, linked.Calls);
    }

    [Fact]
    public async Task Root_key_with_the_id_of_a_replication_key_should_not_open_it()
    {
        AccessKey root = ReplicationGateway.Site;
        await using WireDoor gateway = await WireDoor.StartAsync(change: options => options with
        {
            Identities = new Identities(new FixedAccounts([root]), options.Store, options.Masters, options.Time),
        });
        Assert.Equal(200, (await (gateway.Call("GET", "/") with { Key = root }).SendAsync()).Status);
        Assert.Equal(
            403, (await (gateway.Call("POST", ReplicationEndpoint.Path, new byte[4]) with { Key = root }).SendAsync()).Status);
    }

    [Fact]
    public async Task Replication_key_should_open_no_other_route()
    {
        await using ReplicationGateway linked = await ReplicationGateway.StartAsync();
        var find = new Query { ListLinkKeys = new ListLinkKeys { Id = ReplicationGateway.Site.Id } };
        var put = new Command { PutLinkKey = (await linked.Door.Store.QueryAsync(find, default)).Links.Keys[0] };
        Assert.Equal(ResultCode.ResultOk, (await fixture.Door.Store.ExecuteAsync(put, default)).Code);
        int commands = fixture.Door.Store.Commands;
        foreach (Route route in Routes.All)
        {
            RawAnswer response = await (RouteCases.Call(fixture, route, null) with { Key = ReplicationGateway.Site }).SendAsync();
            Assert.Equal(RouteCases.Expected(route, Claim.UnknownKey, null).Status, response.Status);
        }

        foreach (string path in (string[])["/_/status", "/_/admin/remote/list"])
            Assert.Equal(403, (await (fixture.Door.Call("GET", path) with { Key = ReplicationGateway.Site }).SendAsync()).Status);
        Assert.Equal(commands, fixture.Door.Store.Commands);
    }

    [Fact]
    public async Task Request_that_is_not_the_signed_one_or_is_too_long_should_not_pass()
    {
        await using ReplicationGateway linked = await ReplicationGateway.StartAsync();
        S3Call sound = linked.Call();
        S3Call[] damaged =
        [
            sound with { Payload = SigV4.EmptySha256 },
            sound with { Body = [.. sound.Body, 0] },
            sound with { Body = [1, 0, 0, 1], Length = 1 << 25 },
            sound with { Length = 7L << 30 },
            sound with { Body = [0, 0] },
        ];
        foreach (S3Call call in damaged)
            Assert.Equal(400, (await call.SendAsync()).Status);
        Assert.Equal(0, linked.Calls);
    }
}
