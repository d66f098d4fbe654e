using Predastore.Actors.Metadata;
using Predastore.Http.Auth;
using Predastore.Http.Identity;
using Predastore.Http.Protocol;
using Predastore.Http.Replication;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Replication;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Security;

/// <summary>Only a link key opens the link door, and it opens nothing else.</summary>
public sealed class LinkDoorSpecs(DoorFixture fixture) : IClassFixture<DoorFixture>
{
    [Fact]
    public async Task Everybody_without_a_link_key_should_get_the_same_refusal_before_he_sends_his_body()
    {
        await using LinkedDoor linked = await LinkedDoor.StartAsync();
        S3Call sound = linked.Call();
        Assert.Equal(200, (await sound.SendAsync()).Status);
        var revoke = new Command { RemoveLinkKey = new RemoveLinkKey { Id = LinkedDoor.Buckets.Id } };
        await linked.Door.Store.ExecuteAsync(revoke, default);
        S3Call[] refused =
        [
            sound with { Key = null },
            sound with { Key = WireDoor.Main },
            sound with { Key = LinkedDoor.Buckets },
            sound with { Key = LinkedDoor.Site with { Secret = "another" } },
            sound with { Key = LinkedDoor.Site with { Id = "LINK-UNKNOWNAAAAAAAAAAAAA" } },
            sound with { Proof = Proof.Query },
            sound with { Method = "PUT" },
            sound with { Service = "iam" },
            .. RouteCases.Payloads.OfType<string>().Select(payload => sound with { Payload = payload }),
        ];
        foreach (S3Call call in refused)
        {
            // The body never comes, so a door that reads first would not answer.
            RawAnswer answer = await (call with { Body = [], Length = sound.Body.Length }).SendAsync();
            Assert.Equal(
                (403, "AccessDenied", "Access Denied"), (answer.Status, answer.Code, answer.Element("Message").TrimEnd('.')));
        }

        linked.Door.Store.FeatureLevel = Feature.Links - 1;
        Assert.Equal(403, (await sound.SendAsync()).Status);
        Assert.Equal(1, linked.Calls);
    }

    [Fact]
    public async Task Root_key_with_the_id_of_a_link_key_should_not_open_it()
    {
        AccessKey root = LinkedDoor.Site;
        await using WireDoor door = await WireDoor.StartAsync(change: options => options with
        {
            Identities = new Identities(new FixedAccounts([root]), options.Store, options.Masters, options.Time),
        });
        Assert.Equal(200, (await (door.Call("GET", "/") with { Key = root }).SendAsync()).Status);
        Assert.Equal(403, (await (door.Call("POST", ReplicationEndpoint.Path, new byte[4]) with { Key = root }).SendAsync()).Status);
    }

    [Fact]
    public async Task Link_key_should_open_no_other_route()
    {
        await using LinkedDoor linked = await LinkedDoor.StartAsync();
        var find = new Query { ListLinkKeys = new ListLinkKeys { Id = LinkedDoor.Site.Id } };
        var put = new Command { PutLinkKey = (await linked.Door.Store.QueryAsync(find, default)).Links.Keys[0] };
        Assert.Equal(ResultCode.ResultOk, (await fixture.Door.Store.ExecuteAsync(put, default)).Code);
        int commands = fixture.Door.Store.Commands;
        foreach (Route route in Routes.All)
        {
            RawAnswer answer = await (RouteCases.Call(fixture, route, null) with { Key = LinkedDoor.Site }).SendAsync();
            Assert.Equal(RouteCases.Expected(route, Claim.UnknownKey, null).Status, answer.Status);
        }

        foreach (string path in (string[])["/_/status", "/_/admin/remote/list"])
            Assert.Equal(403, (await (fixture.Door.Call("GET", path) with { Key = LinkedDoor.Site }).SendAsync()).Status);
        Assert.Equal(commands, fixture.Door.Store.Commands);
    }

    [Fact]
    public async Task Request_that_is_not_the_signed_one_or_is_too_long_should_not_pass()
    {
        await using LinkedDoor linked = await LinkedDoor.StartAsync();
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
