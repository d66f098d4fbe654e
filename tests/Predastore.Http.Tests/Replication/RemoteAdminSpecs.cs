using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Remotes;
using Predastore.Http.Replication;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Migration;
using Predastore.Http.Tests.Wire;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Tests.Replication;

/// <summary>The gateway is its own remote, so one is enough for both ends.</summary>
public sealed class RemoteAdminSpecs : DoorSpecs
{
    private static readonly Acceptance Photos = new("main") { Buckets = ["photos-*"] };
    private static readonly Allowance Allowed = new(WireDoor.Main.Account.Id, "photos-*");

    [Fact]
    public async Task Key_should_be_shown_once_and_work_until_it_is_revoked()
    {
        RemoteChange remote = await IssueAsync();
        Assert.True(ReplicationKeyRow.IsId(remote.KeyId!));
        Accepted again = await AskAsync(RemoteActions.Accept, Photos with { Buckets = ["a", "b"], Deletes = true });
        Assert.Equal((remote.KeyId, null), (again.Key.KeyId, again.Secret));
        var ahead = new DateTimeOffset(2099, 1, 1, 0, 0, 0, TimeSpan.Zero);
        await AskAsync(RemoteActions.Accept, new Acceptance("main") { AheadUntil = ahead });

        AcceptedKey key = Assert.Single((await AskAsync(RemoteActions.Set, remote)).Accepted);
        Assert.Equal(("a b", true, ahead), (string.Join(' ', key.Buckets), key.Deletes, key.AheadUntil));
        await RefusedAsync(RemoteActions.Set, remote with { Secret = "another" }, "refuses the key");
        Assert.Empty((await AskAsync(RemoteActions.Revoke, new RemoteName("main"))).Accepted);
        await RefusedAsync(RemoteActions.Set, remote, "refuses the key");
        await RefusedAsync(RemoteActions.Revoke, new RemoteName("main"), "No key");
    }

    [Fact]
    public async Task Key_and_allowances_should_each_change_without_the_other()
    {
        RemoteChange remote = await IssueAsync();
        await AskAsync(RemoteActions.Set, remote with { BytesPerSecond = 1000 });
        await AskAsync(RemoteActions.Set, new RemoteChange("dr") { Allow = [Allowed], Deletes = true });
        KnownRemote known = (await AskAsync(RemoteActions.Set, remote)).Remotes[0];
        Assert.Equal((Allowed, true, 1000), (Assert.Single(known.Allow), known.Deletes, known.BytesPerSecond));

        known = (await AskAsync(RemoteActions.Set, new RemoteChange("dr") { Allow = [], Deletes = false })).Remotes[0];
        Assert.Equal((0, false, remote.KeyId), (known.Allow.Count, known.Deletes, known.KeyId));
        RemoteRow row = (await _door.Store.QueryAsync(new Query { ListMoves = new ListMoves() }, default)).Moves.Remotes[0];
        Assert.Equal(
            remote.Secret,
            System.Text.Encoding.UTF8.GetString(_door.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secret.Span)));
    }

    [Fact]
    public async Task Bad_request_should_be_refused_and_change_nothing()
    {
        RemoteChange remote = await IssueAsync();
        await RefusedAsync(RemoteActions.Set, new RemoteChange("dr") { Allow = [Allowed] }, "There is no remote");
        await RefusedAsync(RemoteActions.Set, remote with { Secret = null }, "together");
        await RefusedAsync(RemoteActions.Set, remote with { Bucket = "photos" }, "for an S3 key");
        await RefusedAsync(RemoteActions.Set, remote with { Allow = [Allowed with { Account = "999" }] }, "no account 999");
        await RefusedAsync(RemoteActions.Set, remote with { Allow = [Allowed with { Pattern = "Photos?" }] }, "A bucket pattern");
        await RefusedAsync(RemoteActions.Set, remote with { Allow = [null!] }, "Each --allow");
        await RefusedAsync(RemoteActions.Set, remote with { BytesPerSecond = -1 }, "bytes per second");
        await RefusedAsync(RemoteActions.Accept, new Acceptance("other"), "Specify the scope of the key");
        await RefusedAsync(RemoteActions.Accept, new Acceptance("main") { Deletes = true }, "Specify the scope of the key");
        await RefusedAsync(RemoteActions.Accept, new Acceptance("main") { Site = true }, "Revoke it first");
        await RefusedAsync(RemoteActions.Accept, Photos with { Site = true }, "omit --bucket");
        await RefusedAsync(RemoteActions.Accept, Photos with { Buckets = [""] }, "A bucket pattern");
        await RefusedAsync(RemoteActions.Accept, Photos with { Name = "a b" }, "The name");
        RemoteList list = await AskAsync(RemoteActions.List, new NoArguments());
        Assert.Empty(list.Remotes);
        Assert.False(Assert.Single(list.Accepted).Deletes);

        _door.Store.FeatureLevel = Feature.Links - 1;
        await RefusedAsync(RemoteActions.Accept, Photos, "being upgraded");
    }

    [Fact]
    public async Task Migration_should_refuse_a_remote_with_a_replication_key()
    {
        await AskAsync(RemoteActions.Set, await IssueAsync());
        await RefusedAsync(MigrationActions.Start, new MigrationStart("dr"), "cannot read");
    }

    [Fact]
    public async Task Remote_that_a_bucket_uses_should_keep_its_kind_of_key()
    {
        RemoteChange remote = await IssueAsync();
        await AskAsync(RemoteActions.Set, remote with { Allow = [Allowed] });
        var stream = new BucketLink { Remote = "dr", Target = "photos-1", Rules = { new ReplicationFilter() } };
        var update = new UpdateBucket { Name = await _door.BucketAsync(true), Links = new BucketLinks { Items = { stream } } };
        Assert.Equal(
            ResultCode.ResultOk, (await _door.Store.ExecuteAsync(new Command { UpdateBucket = update }, default)).Code);
        await RefusedAsync(RemoteActions.Set, remote with { KeyId = "AKIAOTHER", SkipTest = true }, "another kind of key");
    }

    private async Task<RemoteChange> IssueAsync()
    {
        Accepted issued = await AskAsync(RemoteActions.Accept, Photos);
        return new RemoteChange("dr", $"http://{_door.Plain}", issued.Key.KeyId, issued.Secret) { PlainHttp = true };
    }

    private Task<TAnswer> AskAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> contract, TRequest request)
        => new RemoteAdmin(_door.Gate, new ReplicationPeers(_door.Gate.Masters, _door.Gate.Time).TestKeyAsync).Actions()
            .Concat(MigrationAdmins.Of(_door.Gate, Allowed.Account!))
            .AskAsync(contract, request);

    private async Task RefusedAsync<TRequest, TAnswer>(AdminContract<TRequest, TAnswer> contract, TRequest request, string words)
    {
        AdminException error = await Assert.ThrowsAsync<AdminException>(() => AskAsync(contract, request));
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }
}
