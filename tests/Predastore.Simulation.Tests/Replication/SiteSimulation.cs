using System.Security.Cryptography;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Shards.Crypto;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// A primary site and its standby. Administrators switch, promote and rejoin, and clients write wherever they may.
/// </summary>
internal sealed class SiteSimulation : TwoClusters
{
    private const string KeyId = ReplicationKeyRow.IdPrefix + "00000000000000000001";
    private const int HandOverRoundsMax = 8;
    private static readonly string[] Buckets = ["photos", "papers"];

    private readonly Dictionary<SimCluster, MasterKeys> _masters;
    private readonly SiteJudge _judge;
    private int _leaderless;
    private int _keys = 1;

    public SiteSimulation(ReplicationSettings settings)
        : base(settings)
    {
        _masters = Both.ToDictionary(site => site, site => new MasterKeys(new MasterKey(SHA256.HashData(site.Bytes.Key.Span))));
        _judge = new SiteJudge(East, West);
        foreach (SimCluster site in Both)
        {
            (site.Twin, site.Bytes.SealKey, site.Observe) = (Other(site), East.Bytes.Key, Observe);
            site.Jobs = node =>
            {
                var sender = new SiteSender(PartsOf(node));
                return [sender.Job, SenderOf(node, sender.WithSettingsFirst).Job];
            };
        }
    }

    public override Task<ReplicationResponse> AnswerAsync(
        SimNode gate, ReplicationKeyRow key, ReplicationRequest request, Stream body)
        => request.Site is { } call
            ? new SiteReceiver(PartsOf(gate)).HandleAsync(key, call, CancellationToken.None)
            : base.AnswerAsync(gate, key, request, body);

    public SiteControl ControlOf(SimCluster site) => new(PartsOf(site.AnyNode));

    /// <summary>Creates an access key, or revokes it if it exists.</summary>
    public void ToggleKey(SimCluster site, string id)
    {
        var identities = new IdentityTables(site.Rows.View);
        var change = new ChangeIdentities { Account = SimClient.Owner, Expected = identities.Changed(SimClient.Owner) };
        if (identities.Find(IdentityType.IdentityKey, id) is null)
            change.Puts.Add(new IdentityRow
            {
                Kind = IdentityType.IdentityKey,
                Id = id,
                Folded = id,
                Secret = Wrapped(site, id),
                Minio = new MinioOriginal { KeyName = id },
                Directory = new DirectoryEntry { Dn = $"uid={id}" },
                Delegated = true,
            });
        else
            change.Deletes.Add(new IdentityName { Kind = IdentityType.IdentityKey, Id = id });
        site.Apply(new Command { ChangeIdentities = change });
    }

    public override void Dispose()
    {
        foreach (MasterKeys masters in _masters.Values)
            masters.Dispose();
        base.Dispose();
    }

    protected override void Start()
    {
        for (int i = 0; i < 10 && World.Settings.Script is null; i++)
            Work(East);
        Join();
        if (World.Settings.BeginsWithRejoin)
            FailOverAndRejoin();
        World.Repeat(World.Settings.ClientMs / 2, () => Work(AnyCluster));
        World.Repeat(1_500, () => ChangeSettings(AnyCluster));
        World.Repeat(
            4_000, () => Ask(AnyCluster, "switch", control => control.SwitchAsync(new SwitchoverOptions(true, 10), default)));
        World.Repeat(20_000, () => Ask(AnyCluster, "cancel", control => control.CancelSwitchAsync(default)));
        World.Repeat(3_000, Repair);
        Every(ReplicationTrouble.Admin, 8_000, () => Promote(AnyCluster));
        Every(ReplicationTrouble.Lifecycle, 2 * World.Settings.ClientMs, () => WithBucket(AnyCluster, client => client.Expire));
        Every(ReplicationTrouble.Buckets, 4_000, () => WithBucket(AnyCluster, client => client.Remove));
        if (World.Settings.ReplacesSiteKeys)
        {
            World.Repeat(8_000, () => ReplaceKey(AnyCluster));
            World.Clock.After(15_000, () => ResetStamps(East));
        }
    }

    protected override void Restored(SimCluster cluster) => _judge.Restored(Other(cluster));

    protected override void Finish()
    {
        World.Run(ReplicationWorld.MinuteMs, () => WanFrom(East).Late + WanFrom(West).Late == 0);

        // Commands of unknown outcome are applied for up to 20 seconds.
        World.Run(World.Settings.Has(ReplicationTrouble.Store) ? 20_000 : 4_000);
        Await(Unsettled);
        foreach (SimCluster site in Both)
        {
            foreach (ReplicationStreamRow stream in StreamsOf(site).Links)
                site.Must(new Command { ChangeLink = new ChangeLink { Link = stream.Id, Check = new StreamComparison() } });
        }

        Await(Unsettled);
        _judge.CheckEnd();
        InvariantException.Check(
            Both.All(site => site.Rows.Site()!.PeerLevel == FeatureLevels.Max), "A site does not know the level of the other.");
        foreach (SimCluster site in Both)
        {
            // The judges are for a pair, in which only one site takes writes.
            site.Observe = _ => { };
            site.ChangeSite(new ChangeSite { Leave = true });
            InvariantException.Check(
                new IdentityTables(site.Rows.View).Find(IdentityType.IdentitySiteKey, SiteRow.SessionKeyId) is null,
                $"{site.Name} has left the pair, but still has its session key.");
        }
    }

    private SiteContext PartsOf(SimNode node)
        => new(
            node.Store, _masters[node.Cluster.Original ?? node.Cluster], node.Cluster.Bytes,
            remote => new SimPeer(this, node, remote.KeyId), node)
        {
            Administrator = SimClient.Owner,
            Restrict = (_, _) => Task.FromResult(""),
        };

    private ByteString Wrapped(SimCluster site, string secret)
        => ByteString.CopyFrom(
            _masters[site].Wrap(KeyPurpose.StoredSecret, SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(secret))));

    private void Join()
    {
        var key = new ReplicationKeyRow { Id = KeyId, Name = "east", Site = true, Deletes = true, Secret = Wrapped(West, KeyId) };
        West.Must(new Command { PutLinkKey = key });
        var remote =
            new RemoteRow { Name = "west", Address = "west", KeyId = KeyId, Secret = Wrapped(East, KeyId), Deletes = true };
        East.Must(new Command { PutRemote = remote });
        World.Calm = true;
        var wayBack = new RemoteRow { Name = SiteControl.ReturnRemoteName, Address = "east" };
        Task joined = ControlOf(East).JoinAsync(remote.Name, wayBack, false, default);
        World.Run(10_000, () => joined.IsCompleted);
        InvariantException.Check(joined.IsCompletedSuccessfully, $"The sites did not join: {joined.Exception?.Message}");
        World.Calm = false;
        East.Lead();
        West.Lead();
    }

    private void FailOverAndRejoin()
    {
        World.Calm = true;
        World.Run(World.Random.Next(4_000));
        West.ChangeSite(new ChangeSite { Promote = true });
        for (int i = 0; i < 30; i++)
            Work(AnyCluster);
        Action restore = West.Backup();
        West.ChangeSite(new ChangeSite { OpenRejoin = new OpenRejoin() });
        World.Await("the rejoin completes", () => East.Rows.Site()!.Follows);
        if (World.Settings.Has(ReplicationTrouble.Restores))
        {
            World.Run(World.Random.Next(3_000));
            GoBack(West, restore);
        }

        World.Calm = false;
    }

    private void ReplaceKey(SimCluster source)
    {
        World.Note($"{source.Name} gets a new replication key");
        (SimCluster target, string id) = (Other(source), $"{ReplicationKeyRow.IdPrefix}{++_keys:D20}");
        ReplicationKeyRow old = target.Rows.ReplicationKeys().Single();
        target.Must(new Command { RemoveLinkKey = new RemoveLinkKey { Id = old.Id } });
        target.Must(new Command { PutLinkKey = new ReplicationKeyRow(old) { Id = id, Secret = Wrapped(target, id) } });
        var remote = new RemoteRow(source.Rows.Remotes().Single()) { KeyId = id, Secret = Wrapped(source, id) };
        source.Must(new Command { PutRemote = remote });
    }

    private void ResetStamps(SimCluster site)
    {
        World.Note($"{site.Name} resets its timestamps");
        site.Must(new Command { RecordClock = new RecordClock { ResetStamps = true } });
    }

    private void Observe(Applied applied)
    {
        Check(applied);
        _judge.Observe(applied);

        // Each step of a switch or a rejoin is a row. A site dies just after some of them.
        if (applied.Command.ChangeSite is { Piece: null, Confirm: null, HasProblem: false }
            && World.Strikes(ReplicationTrouble.Crashes, 400))
        {
            SimCluster site = AnyCluster;
            World.Note($"{site.Name} dies after {applied.Command.ChangeSite.StepCase}");
            World.Clock.After(World.Random.Next(30), () =>
            {
                site.Crash(1);
                site.Crash(0);
            });
        }
    }

    private void WithBucket(SimCluster site, Func<SimClient, Action<BucketRow>> work)
    {
        var client = new SimClient(World, site);
        (string name, bool locks) = (World.Random.Pick(Buckets), World.Random.Chance(300));
        if (site.Rows.Bucket(name) is { } bucket)
            work(client)(bucket);
        else
            client.Make(name, (Versioning)World.Random.Next(3), locks);
    }

    private void Work(SimCluster site) => WithBucket(site, client => client.Work);

    private void ChangeSettings(SimCluster site)
    {
        ToggleKey(site, World.Random.Pick(SiteJudge.AccessKeys));
        var update = new UpdateBucket { Name = World.Random.Pick(Buckets), SetTags = true };
        update.Tags.Add(SimClient.Tag($"{World.Clock.Now}"));
        if (World.Random.Chance(150))
            update.Versioning = World.Random.Pick([Versioning.Enabled, Versioning.Suspended]);
        site.Apply(new Command { UpdateBucket = update });
    }

    private void Ask(SimCluster site, string what, Func<SiteControl, Task> ask)
    {
        World.Note($"{site.Name} is asked to {what}");
        World.Watch(AskAsync());

        async Task AskAsync()
        {
            try
            {
                await ask(ControlOf(site));
            }
            catch (Exception error) when (error is SiteException or StoreException)
            {
                World.Trace(() => $"{site.Name} refuses to {what}: {error.Message}");
            }
        }
    }

    private void Promote(SimCluster site) => Ask(site, "promote", control => control.PromoteAsync(default));

    // What the status of each site tells its administrator to do.
    private void Repair()
    {
        foreach (SimCluster site in Both)
        {
            SiteView view = SiteJudge.ViewOf(site);
            if (Other(site).Rows.ReplicationKey(view.Page.Remote.KeyId) is null)
                ReplaceKey(site);
            if (Other(site).Rows.Counters().StampsReset && !site.Rows.Counters().StampsReset)
                ResetStamps(site);
            if (view.IsRestored && Array.Find(Both, other => other.Rows.Site()!.Follows) is { } standby)
                Promote(standby);
            if (view.IsIsolated && World.Random.Chance(500))
                site.ReleaseHold();
            if (view is { Row.Rejoin: RejoinPhase.RejoinAwaited } or { IsStandbyUnverified: true, Progress.Extra: > 0 })
                Ask(site, "rejoin", control => control.RejoinAsync(false, default));
        }

        _leaderless = Array.Exists(Both, site => site.Rows.Site()!.Leads) ? 0 : _leaderless + 1;
        if (_leaderless > HandOverRoundsMax)
            Promote(Both.MaxBy(site => site.Rows.Site()!.Era)!);
    }

    private string? Unsettled()
    {
        Repair();
        SiteView[] views = [.. Both.Select(SiteJudge.ViewOf).OrderBy(view => view.Row.Role)];
        if (views[0] is not { Row: { Role: SiteRole.SitePrimary, HasUnconfirmed: false }, UntilMs: not null, Progress.Backlog: 0 }
            || views[1].Row.Role != SiteRole.SiteStandby
            || views[0].Row.Era != views[1].Row.Era || views[0].Row.PeerOrigin != views[1].State.Origin)
            return $"the sites are {string.Join(" and ", views.Select(view => Brief.Of(view.Page)))}";
        foreach (SimCluster site in Both)
        {
            if (site.IsSecretlyBehind)
                return $"the rollback of {site.Name} is not noticed";
            if (site.Rows.Streams()
                .Find(stream => stream is not { Backlog: 0, Check: null, State: ReplicationStreamState.Active }) is { } busy)
                return $"a link of {site.Name} is not done: {Brief.Of(busy)}";
            if (site.Rows.InboundStreams().Find(inbound => inbound.InboundTombstones > 0) is { } inbound)
                return $"tombstones are left at {site.Name}: {Brief.Of(inbound)}";
        }

        return null;
    }
}
