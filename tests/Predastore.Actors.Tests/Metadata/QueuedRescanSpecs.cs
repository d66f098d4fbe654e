using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Tests.Metadata;

/// <summary>The rescan of a replication rule has to wait behind another task.</summary>
public sealed class QueuedRescanSpecs : IDisposable
{
    private readonly ReplicaBench _bench = new();

    public QueuedRescanSpecs()
    {
        for (uint level = Feature.Admission + 1; level <= FeatureLevels.Max; level++)
            Must(new() { RaiseLevel = new() { Level = level } });
        for (int number = 0; number < 1100; number++)
            Must(new() { CreateBucket = new() { Name = $"other-{number}", Owner = "me" } });
    }

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task Replica_should_lose_a_public_acl_that_was_sent_while_the_block_was_briefly_off()
    {
        Block(isOn: true);
        QueueTask();
        Block(isOn: false);
        await _bench.PutAsync(ReplicaBench.Public);
        Assert.True(ObjectAcl.IsPublic(_bench.Replica()!));
        Block(isOn: true);

        while (_bench.Source.Ask(new() { GetSite = new() }).Site.Row is not null)
            Must(Command.ResumeTasks());
        await _bench.SendAsync();

        Assert.False(ObjectAcl.IsPublic(_bench.Replica()!));
    }

    [Fact]
    public void Status_should_have_no_recovery_point_until_a_remote_with_a_new_key_is_scanned()
    {
        QueueTask();
        RemoteRow remote = List().Remotes.Single();
        Assert.False(List().Links.Single().Scanning);

        Must(new() { PutRemote = new(remote) { KeyId = remote.KeyId[..^1] + "Z" } });

        Assert.Null(List().Links.Single().CompleteUntilMs(Bench.Start));

        ReplicationPage List() => _bench.Source.Ask(new() { ListLinks = new() { WithRules = true } }).Links;
    }

    private void Must(Command command) => ReplicaBench.Must(_bench.Source, command);

    private void QueueTask() => Must(new() { ChangeRewind = new() { Set = new() { Setting = new() { KeepSeconds = 60 } } } });

    private void Block(bool isOn)
    {
        Command change = ReplicaBench.Setting("IgnorePublicAcls", ofAccount: true);
        if (!isOn)
            change.ChangeIdentities.Puts[0].Documents.Clear();
        using IKvView view = _bench.Source.Store.View();
        change.ChangeIdentities.Expected = new IdentityTables(view).Changed("me");
        Must(change);
    }
}
