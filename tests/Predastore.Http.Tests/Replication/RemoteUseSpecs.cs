using System.Text.Json;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Migration;
using Predastore.Http.Admin.Remotes;
using Predastore.Http.Auth;
using Predastore.Http.Remotes;
using Predastore.Http.Tests.Admin;
using Predastore.Http.Tests.Iam;
using Predastore.Http.Tests.Migration;
using static Predastore.Http.Tests.Iam.IamCast;

namespace Predastore.Http.Tests.Replication;

/// <summary>What the holder of only <c>admin:SetBucketTarget</c> can prepare for a join or a migration.</summary>
public sealed class RemoteUseSpecs(IamDoor door) : IClassFixture<IamDoor>
{
    private const string SiteKey = "LINK-SITE0000000000000001";

    private IEnumerable<AdminAction> Actions => new RemoteAdmin(door.Door.Gate, (_, _) => Task.CompletedTask).Actions();

    [Fact]
    public async Task Remote_should_be_trusted_again_only_when_all_of_its_connection_is_replaced()
    {
        RemoteChange remote = Remote("dr", SiteKey);
        await Actions.AskAsync(RemoteActions.Set, remote);
        await SetAsLesserAsync(new RemoteChange("dr") { BytesPerSecond = 1000 });
        Assert.Null((await RowAsync("dr")).RefusalAsSite);

        await SetAsLesserAsync(remote with { Proxy = new ProxyChange("http://127.0.0.1:2") });
        await Actions.AskAsync(RemoteActions.Set, new RemoteChange("dr", KeyId: SiteKey, Secret: "new"));
        await Actions.AskAsync(RemoteActions.Set, remote);
        Assert.NotNull((await RowAsync("dr")).RefusalAsSite);

        await Actions.AskAsync(RemoteActions.Set, remote with { Proxy = new ProxyChange("none") });
        Assert.Null((await RowAsync("dr")).RefusalAsSite);
    }

    [Fact]
    public async Task Migration_should_import_nothing_from_a_remote_that_was_removed_and_set_again()
    {
        await Actions.AskAsync(RemoteActions.Set, Remote("old", "key"));
        await Actions.AskAsync(RemoteActions.Remove, new RemoteName("old"));
        await SetAsLesserAsync(Remote("old", "key"));

        AdminException error = await Assert.ThrowsAsync<AdminException>(() => MigrationAdmins.Of(door.Door.Gate, MainAccount)
            .AskAsync(MigrationActions.Start, new MigrationStart { Remote = "old" }));
        Assert.Contains("may not start migrations", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upgrade_should_refuse_what_it_cannot_record()
    {
        door.Door.Store.FeatureLevel = Feature.RemoteUses - 1;
        try
        {
            await Actions.AskAsync(RemoteActions.Set, Remote("early", SiteKey));
            AdminException error = await Assert.ThrowsAsync<AdminException>(() => SetAsLesserAsync(Remote("early", SiteKey)));
            Assert.Contains("upgrade finish", error.Message, StringComparison.Ordinal);
        }
        finally
        {
            door.Door.Store.FeatureLevel = FeatureLevels.Max;
        }
    }

    private static RemoteChange Remote(string name, string keyId)
        => new(name, "http://127.0.0.1:1", keyId, "secret") { PlainHttp = true, SkipTest = true };

    private async Task<RemoteRow> RowAsync(string name)
        => (await new RemoteMetadataRows(door.Door.Gate).AllAsync(default)).Remotes.Single(row => row.Name == name);

    private async Task SetAsLesserAsync(RemoteChange change)
    {
        (_, AccessKey key) = await door.UserWithAsync(Statement("Allow", "admin:SetBucketTarget"));
        var caller = new AdminCaller("", "", "") { Key = await door.Door.Gate.Identities.ReadAsync(key.Id, default) };
        await new AdminActions(Actions).Find(RemoteActions.Set.Name)!
            .RunAsync(JsonSerializer.SerializeToUtf8Bytes(change, RemoteActions.Set.Request), caller, () => Stream.Null, default);
    }
}
