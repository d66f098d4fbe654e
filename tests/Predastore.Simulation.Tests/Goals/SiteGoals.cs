using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Sites;
using Predastore.Simulation.Tests.Raft;
using Predastore.Simulation.Tests.Replication;

namespace Predastore.Simulation.Tests.Goals;

/// <summary>A script for two sites, up to 210 ms of round trip apart. A client writes wherever it may.</summary>
internal sealed class SiteGoals(SiteSimulation sites, GoalTimes goals)
{
    private const string Bucket = "photos";
    private const int WriteIntervalMs = 100, Backlog = 100;

    private readonly ReplicationWorld _world = sites.World;
    private int _puts;
    private bool _writes;

    // A multiple of 3 gives short pages, so that few objects make a backlog of seconds.
    public static ulong Run(ulong seed, GoalTimes goals) => TwoClusters.Run(new(3 * seed, true, [], 0, ClientMs: 100, Keys: 2)
    {
        Script = pair => new SiteGoals((SiteSimulation)pair, goals).Play(),
    }).Digest;

    private void Play()
    {
        (SimCluster east, SimCluster west) = (sites.East, sites.West);
        new SimClient(_world, east).Make(Bucket, Versioning.Off, locks: false);
        _world.Await("the bucket arrives", () => west.Rows.Bucket(Bucket) is not null);
        RevokeBehindBacklog(east, west);

        _writes = true;
        Write();
        Switch(east);
        goals.Await("switchover: the standby takes writes", _world.Clock, _world.Clock.Now, 10, () => TakesWrites(west));

        // The primary waits 60 seconds for the standby, and then needs one commit.
        Switch(west);
        sites.WanFrom(west).Cut(10 * ReplicationWorld.MinuteMs);
        goals.Await("switchover that times out: writes resume", _world.Clock, _world.Clock.Now, 61, () => TakesWrites(west));

        long promotedAt = _world.Clock.Now;
        _world.Watch(sites.ControlOf(east).PromoteAsync(default));
        goals.Await("failover: the standby takes writes", _world.Clock, promotedAt, 10, () => TakesWrites(east));
        _writes = false;
    }

    private static bool TakesWrites(SimCluster site) => site.Rows.Site()!.Role == SiteRole.SitePrimary;

    private void RevokeBehindBacklog(SimCluster primary, SimCluster standby)
    {
        string key = SiteJudge.AccessKeys[0];
        sites.ToggleKey(primary, key);
        _world.Await("the key arrives", HasKey);
        for (int i = 0; i < Backlog; i++)
            Put(primary);
        _world.Await("objects are under way", () => primary.Rows.SiteProgress().Backlog < Backlog);
        _world.Run(_world.Random.Next(300));

        sites.ToggleKey(primary, key);
        goals.Await("revoked key: the standby refuses it", _world.Clock, _world.Clock.Now, 2, () => !HasKey());
        InvariantException.Check(primary.Rows.SiteProgress().Backlog > 0, "all objects had arrived, so this shows nothing");
        _world.Await("the objects arrive", () => primary.Rows.SiteProgress().Backlog == 0);

        bool HasKey() => new IdentityTables(standby.Rows.View).Find(IdentityType.IdentityKey, key) is not null;
    }

    // Returns as soon as writes are refused.
    private void Switch(SimCluster primary)
    {
        _world.Run(3_000 + _world.Random.Next(1_000));
        _world.Watch(sites.ControlOf(primary).SwitchAsync(new SwitchoverOptions(Force: true), default));
        _world.Await("the switchover begins", () => !TakesWrites(primary));
    }

    private void Write()
    {
        if (!_writes)
            return;
        foreach (SimCluster site in ((SimCluster[])[sites.East, sites.West]).Where(TakesWrites))
            Put(site);
        _world.Clock.After(WriteIntervalMs, Write);
    }

    private void Put(SimCluster site)
    {
        var version = new VersionRow { Key = $"k{_puts++}", Etag = "e", Owner = SimClient.Owner };
        site.Must(site.Bytes.With(new PutVersion { Bucket = Bucket, Version = version }, site.Rows.Bucket(Bucket)!, [1]));
    }
}
