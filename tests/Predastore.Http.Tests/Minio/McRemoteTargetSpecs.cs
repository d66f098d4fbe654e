using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;
using Predastore.Http.Requests;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Minio;

/// <summary>A remote target is a remote, which an administrator may have changed. The gateway is its own remote.</summary>
[Trait("Tier", "Full")]
public sealed class McRemoteTargetSpecs : DoorSpecs
{
    private const string Add = "PUT set-remote-target?bucket=photos";

    private static readonly Allowance[] Shared = [new(WireDoor.Main.Account.Id, "copies"), new(WireDoor.Other.Account.Id, "b*")];

    private string Target => $$$"""
        {'endpoint': '{{{_door.Plain}}}', 'targetbucket': 'copies', 'region': '{{{WireDoor.Region}}}',
         'credentials': {'accessKey': '{{{WireDoor.Main.Id}}}', 'secretKey': '{{{WireDoor.Main.Secret}}}'}}
        """;

    private protected override Task<WireDoor> StartDoorAsync()
        => WireDoor.StartAsync(change: options => options with { Admin = gate => new AdminActions(ActionsOf(gate)) });

    private protected override async Task SetUpAsync()
    {
        await _door.Call("PUT", "/photos").SendAsync();
        await _door.Call("PUT", "/copies").SendAsync();
        await _door.McAsync(Add, Target);
    }

    [Fact]
    public async Task Repeated_add_should_keep_what_an_administrator_allows()
    {
        await ChangeAsync(new RemoteChange { Allow = Shared, Deletes = false });

        await _door.McAsync(Add, Target);

        RemoteRow remote = Assert.Single(await RemotesAsync());
        Assert.Equal((false, 2), (remote.Deletes, remote.Allows.Count));
    }

    [Fact]
    public async Task Add_should_not_redirect_a_target_that_has_moved()
    {
        const string Moved = "https://127.0.0.2";
        await ChangeAsync(new RemoteChange(null, Moved, "key", "secret") { SkipTest = true });

        RawAnswer answer = await _door.Mc(Add, Target).SendAsync();

        Assert.Equal((400, Moved), (answer.Status, Assert.Single(await RemotesAsync()).Address));
    }

    [Fact]
    public async Task Deleting_the_rules_should_keep_a_shared_remote()
    {
        await ChangeAsync(new RemoteChange { Allow = Shared });

        await DeleteRulesAsync(WireDoor.Main);

        Assert.Single(await RemotesAsync());
    }

    [Fact]
    public async Task Only_the_owner_should_remove_a_remote_with_the_rules()
    {
        byte[] policy = Encoding.UTF8.GetBytes(
            """{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": "arn:aws:s3:::photos"}]}""");
        await (_door.Call("PUT", "/photos", policy) with { Query = ["policy"] }).SendAsync();

        await DeleteRulesAsync(WireDoor.Other);
        Assert.Single(await RemotesAsync());

        await DeleteRulesAsync(WireDoor.Main);
        Assert.Empty(await RemotesAsync());
    }

    [Fact]
    public async Task Removal_with_the_rules_should_be_audited()
    {
        string name = (await RemotesAsync())[0].Name;

        await DeleteRulesAsync(WireDoor.Main);

        QueryResult found = await _door.Store.QueryAsync(new Query { ListAudit = new() { Limit = 100 } }, default);
        Assert.Contains(found.Audit, row => (row.Action, row.Target) == ("DeleteBucketReplication", $"remote {name}"));
    }

    private static IEnumerable<AdminAction> ActionsOf(Gate gate)
        => new RemoteAdmin(gate, (_, _) => throw new NotSupportedException()).Actions();

    private async Task ChangeAsync(RemoteChange change)
        => await ActionsOf(_door.Gate).AskAsync(RemoteActions.Set, change with { Name = (await RemotesAsync())[0].Name });

    private async Task DeleteRulesAsync(AccessKey key)
    {
        S3Call call = _door.Call("DELETE", "/photos") with { Query = ["replication"], Key = key };
        Assert.Equal(204, (await call.SendAsync()).Status);
    }

    private async Task<IList<RemoteRow>> RemotesAsync()
        => (await _door.Store.QueryAsync(new Query { ListMoves = new ListMoves() }, default)).Moves.Remotes;
}
