using Predastore.Actors.Metadata;
using Predastore.Shards;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>Buckets of the east replicate to the west.</summary>
internal sealed class BucketReplicationSimulation : TwoClusters
{
    private const string Remote = "west";

    private readonly StreamJudge _judge;
    private readonly SimClient _east;
    private readonly SimClient _west;
    private readonly List<Plan> _plans = [];
    private readonly bool _sendsDeletes;
    private int _keys;

    public BucketReplicationSimulation(ReplicationSettings settings)
        : base(settings)
    {
        (_east, _west) = (new SimClient(World, East), new SimClient(World, West));
        bool takesDeletes = World.Random.Chance(750) && settings.Lean != PlantedBug.ForbiddenDeletionTaken;
        _judge = new StreamJudge(East, West) { TargetTakesDeletes = takesDeletes || settings.Script is not null };
        _sendsDeletes = World.Random.Chance(_judge.TargetTakesDeletes ? 900 : 400) || settings.Script is not null;
        East.Observe = West.Observe = applied =>
        {
            Check(applied);
            _judge.Observe(applied);
        };
        East.Jobs = node => [SenderOf(node, target => target).Job];
    }

    private Plan AnyPlan => World.Random.Pick(_plans);

    private string KeyId => $"{ReplicationKeyRow.IdPrefix}{_keys:D20}";

    protected override void Start()
    {
        IssueKey();
        for (int count = World.Settings.Script is null ? 1 + World.Random.Next(2) : 0; count > 0; count--)
        {
            bool locks = World.Random.Chance(400)
                || World.Settings.Lean is PlantedBug.LinkIgnoresLock or PlantedBug.TombstoneWithoutLocks;
            Versioning versioning = locks || !_judge.TargetTakesDeletes ? Versioning.Enabled : (Versioning)World.Random.Next(3);
            var plan = new Plan($"photos{count}", $"copies{count}", versioning, locks);
            _plans.Add(plan);
            _east.Make(plan.Source, plan.Versioning, plan.Locks);
            _west.Make(plan.Target, plan.Versioning, plan.Locks);
            World.Clock.After(World.Random.Pick([0, 0, 8_000]), () => Link(plan));
        }

        East.Lead();
        World.Repeat(World.Settings.ClientMs, () => With(East, AnyPlan.Source, _east.Work));
        Every(ReplicationTrouble.TargetClients, 8 * World.Settings.ClientMs, () => With(West, AnyPlan.Target, _west.Work));
        Every(ReplicationTrouble.Lifecycle, 4 * World.Settings.ClientMs, () => With(East, AnyPlan.Source, _east.Expire));
        Every(ReplicationTrouble.Lifecycle, 4 * World.Settings.ClientMs, () => With(West, AnyPlan.Target, _west.Expire));
        Every(ReplicationTrouble.Admin, 5_000, Administer);
        Every(ReplicationTrouble.Admin, 7_000, () => Link(AnyPlan));
        Every(ReplicationTrouble.Buckets, 15_000, () => Remake(AnyPlan));
        Every(ReplicationTrouble.Keys, 20_000, () => Limit(AnyPlan.Target));
        Every(ReplicationTrouble.Keys, 20_000, () =>
        {
            World.Note("the link key is revoked");
            RevokeKey();
            Soon(IssueKey);
        });
    }

    protected override void Restored(SimCluster cluster)
    {
        _judge.ReadStreams();
        InvariantException.Check(
            cluster == West || cluster.IsSecretlyBehind
                || StreamsOf(East).Links.All(stream => stream.Paused || stream.State == ReplicationStreamState.Removed),
            "A restored cluster sends");
        Soon(Repair);
    }

    protected override void Finish()
    {
        World.Run(2_000);
        World.Run(ReplicationWorld.MinuteMs, () => WanFrom(East).Late == 0);
        World.Run(4_000);

        // A late request from before a restore can take the key over. The error then tells the administrator to issue another.
        if (AllowedOutcomes.KeyTakenOver.Allows(
            West.Rows.InboundStreams().Exists(inbound => inbound.FormerOrigins.Contains(East.Rows.Counters().Origin))))
            IssueKey();
        Repair();

        // Without the right to delete, a null version that replaces another fails forever.
        if (East.Ledger.Ever.Exists(change => change.After.Row.IsNull))
        {
            _judge.TargetTakesDeletes = true;
            SetKey();
        }

        Await(() =>
        {
            // An undeleted bucket takes no rules until its old stream has drained.
            foreach (Plan plan in _plans.Where(plan => East.Rows.Bucket(plan.Source)!.Links.Count == 0))
                Link(plan);
            Resume();
            return Unsent() ?? (Array.Exists(Both, cluster => cluster.IsSecretlyBehind) ? "a rollback is not noticed" : null);
        });
        foreach (ReplicationStreamRow stream in StreamsOf(East).Links)
            Change(new ChangeLink { Link = stream.Id, Check = new StreamComparison { Deep = World.Random.Chance(300) } });
        Await(() => StreamsOf(East).Links.FirstOrDefault(stream => stream.Check is not null) is { } stream
            ? $"{Brief.Of(stream)} compares" : Unsent());
        _judge.CheckCompared();
        CheckFindings();
        Await(() => Unsent() ?? InboundTombstones());
    }

    private static void With(SimCluster cluster, string name, Action<BucketRow> work)
    {
        if (cluster.Rows.Bucket(name) is { } bucket)
            work(bucket);
    }

    private void Soon(Action action) => World.Clock.After(World.Random.Next(5_000), action);

    private void Change(ChangeLink change) => East.Apply(new Command { ChangeLink = change });

    private string? Unsent()
        => StreamsOf(East).Links.FirstOrDefault(
            stream => stream is not { Backlog: 0, Scanning: false, State: ReplicationStreamState.Active }
        || stream.Peer?.Origin != West.Rows.Counters().Origin
        || stream.Peer.BucketId != West.Rows.Bucket(stream.Target)?.Id) is { } stream
        ? $"a stream is not done: {Brief.Of(stream)} "
            + Brief.Of(BacklogEntries.Of(East, stream.Id, stream.Failing > 0).FirstOrDefault()?.Backlog)
        : null;

    private string? InboundTombstones() => West.Answer(new Query { ListLinkKeys = new ListLinkKeys() }).Links.InboundStreams
        .FirstOrDefault(inbound => inbound.InboundTombstones > 0 && inbound.KeyId == KeyId) is { } inbound
            ? $"tombstones are left: {Brief.Of(inbound)}" : null;

    // A comparison raises no false alarm.
    private void CheckFindings()
    {
        bool mayDiffer = East.Restores + West.Restores > 0 || West.Ledger.Ever.Exists(change => change.After.Cause != Cause.Link);
        foreach (ReplicationStreamRow stream in StreamsOf(East).Links.Where(_ => !mayDiffer))
        {
            Finding? finding = East.Answer(new Query { ListFindings = new ListFindings { Link = stream.Id } }).Links.Findings
                .FirstOrDefault(one => one.Kind == FindingKind.FindingDamaged);
            InvariantException.Check(finding is null, $"A comparison of equal buckets has found {Brief.Of(finding)}");
        }
    }

    // As in the product, the ID of a revoked key is never issued again.
    private void RevokeKey()
    {
        West.Apply(new Command { RemoveLinkKey = new RemoveLinkKey { Id = KeyId } });
        _keys++;
    }

    private void IssueKey()
    {
        RevokeKey();
        SetKey();
    }

    private void SetKey()
    {
        // A restore may have brought a revoked key back.
        foreach (ReplicationKeyRow old in West.Answer(new Query { ListLinkKeys = new ListLinkKeys() })
            .Links.Keys.Where(key => key.Id != KeyId))
            West.Must(new Command { RemoveLinkKey = new RemoveLinkKey { Id = old.Id } });
        var key =
            new ReplicationKeyRow { Id = KeyId, Name = "east", Buckets = { "copies*" }, Deletes = _judge.TargetTakesDeletes };
        West.Must(new Command { PutLinkKey = key });
        var allowed = new RemoteAllowance { Account = SimClient.Owner, Pattern = "*" };
        var remote = new RemoteRow { Name = Remote, KeyId = KeyId, Deletes = _sendsDeletes, Allows = { allowed } };
        East.Must(new Command { PutRemote = remote });
    }

    private void Link(Plan plan)
    {
        var stream = new BucketLink { Remote = Remote, Target = plan.Target };

        // Without rules, all are disabled.
        for (int count = World.Random.Pick([0, 1, 1, 1, 2, 2]); count > 0; count--)
        {
            stream.Rules.Add(new ReplicationFilter
            {
                Prefix = World.Random.Chance(count == 2 ? 900 : 150) ? World.Random.Pick(["a/", "a/", "a"]) : "",
                Tags = { World.Random.Chance(150) ? [SimClient.Tag("x")] : Array.Empty<Pair>() },
                Markers = World.Random.Chance(850),
                Deletes = World.Random.Chance(850),
                Existing = World.Random.Chance(500),
            });
        }

        World.Note($"{plan.Source} gets {Brief.Of(stream)}");
        var update = new UpdateBucket { Name = plan.Source, Links = new BucketLinks { Items = { stream } } };
        if (East.Apply(new Command { UpdateBucket = update.Clone() }).Code != ResultCode.ResultInvalidArgument)
            return;

        // A bucket that was made again is a second source.
        East.Apply(new Command { ShareTarget = new ShareTarget { Bucket = plan.Source, Remote = Remote, Target = plan.Target } });
        East.Apply(new Command { UpdateBucket = update });
    }

    // What an administrator does after a restore, and at the end.
    private void Repair()
    {
        SetKey();
        foreach (Plan plan in _plans)
        {
            if (East.Rows.Bucket(plan.Source) is null)
                _east.Make(plan.Source, plan.Versioning, plan.Locks);
            if (West.Rows.Bucket(plan.Target) is null)
                _west.Make(plan.Target, plan.Versioning, plan.Locks);
            if (East.Rows.Bucket(plan.Source)!.Links.Count == 0)
                Link(plan);
            if (West.Rows.Bucket(plan.Target)!.Quota is not null)
                West.Must(new Command { UpdateBucket = new UpdateBucket { Name = plan.Target, Quota = new Quota() } });
            bool isPlain = East.Rows.Bucket(plan.Source)!.Versioning == Versioning.Off;
            if (isPlain != (West.Rows.Bucket(plan.Target)!.Versioning == Versioning.Off))
                (isPlain ? _east : _west).Set(isPlain ? plan.Source : plan.Target, Versioning.Enabled);
        }

        Resume();
    }

    private void Resume()
    {
        East.ReleaseHold();
        foreach (ReplicationStreamRow stream in StreamsOf(East).Links.Where(stream => stream.Paused))
            Change(new ChangeLink { Link = stream.Id, Paused = false });
    }

    private void Limit(string bucket)
    {
        World.Note($"{bucket} is full");
        West.Apply(new Command { UpdateBucket = new UpdateBucket { Name = bucket, Quota = new Quota { Bytes = 200 } } });
        Soon(Repair);
    }

    private void Remake(Plan plan)
    {
        bool isSource = World.Random.Chance(500);
        World.Note($"{(isSource ? plan.Source : plan.Target)} is deleted");
        With(isSource ? East : West, isSource ? plan.Source : plan.Target, (isSource ? _east : _west).Remove);
        Soon(Repair);
    }

    private void Administer()
    {
        Plan plan = AnyPlan;
        ulong stream = East.Rows.Bucket(plan.Source)?.Links.FirstOrDefault()?.Id ?? 0;
        switch (World.Random.Next(8))
        {
            case 0:
                Change(new ChangeLink { Link = stream, Paused = true });
                break;
            case 1:
                Change(new ChangeLink { Link = stream, Rescan = true });
                break;
            case 2 or 3:
                Change(new ChangeLink { Link = stream, Check = new StreamComparison { Deep = World.Random.Chance(300) } });
                break;
            case 4:
                Link(plan);
                break;
            case 5 when World.Random.Chance(500):
                Change(new ChangeLink { Link = stream, Remove = true });
                break;
            case 5:
                World.Note($"{plan.Source} loses its link");
                East.Apply(new Command { UpdateBucket = new UpdateBucket { Name = plan.Source, Links = new BucketLinks() } });
                break;
            default:
                _east.Set(plan.Source, World.Random.Chance(500) ? Versioning.Enabled : Versioning.Suspended);
                break;
        }

        Soon(Repair);
    }

    private sealed record Plan(string Source, string Target, Versioning Versioning, bool Locks);
}
