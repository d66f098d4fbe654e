using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Replication;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// Two clusters on one virtual clock. Clients work during trouble of the kinds that the seed drew, and every command is judged.
/// Then all is repaired, and the clusters must agree.
/// </summary>
internal abstract class TwoClusters : IDisposable
{
    private const int RepairRoundsMax = 1_000, OutageMs = 4_000;

    private readonly List<SimCluster> _clones = [];

    // Made since the last rollback. Whoever confirms one must have noticed it.
    private readonly HashSet<ulong> _freshTokens = [];
    private readonly SimWan _fromEast;
    private readonly SimWan _fromWest;
    private int _rejoins;

    protected TwoClusters(ReplicationSettings settings)
    {
        World = new ReplicationWorld(settings);
        (East, West) = (new SimCluster(World, "east"), new SimCluster(World, "west"));
        (_fromEast, _fromWest) = (new SimWan(World), new SimWan(World));
    }

    public ReplicationWorld World { get; }

    public SimCluster East { get; }

    public SimCluster West { get; }

    protected SimCluster[] Both => [East, West];

    protected SimCluster AnyCluster => World.Random.Chance(500) ? East : West;

    /// <summary>Runs a seed to its end.</summary>
    /// <returns>Its digest, how many changes of versions a stream has brought, and how many rejoins have completed.</returns>
    /// <exception cref="InvariantException">Something did not hold.</exception>
    public static (ulong Digest, int Brought, int Rejoins) Run(ReplicationSettings settings)
    {
        using TwoClusters pair = settings.Sites ? new SiteSimulation(settings) : new BucketReplicationSimulation(settings);
        try
        {
            pair.Run();
            return (pair.World.Digest.Value,
                pair.East.Ledger.Ever.Concat(pair.West.Ledger.Ever).Count(c => c.After.Cause == Cause.Link), pair._rejoins);
        }
        catch (Exception error)
        {
            throw new InvariantException(
                $"{error.Message} at {pair.World.Clock.Now} ms; {settings}\n{pair.World.Describe()}"
                + $"{(error is InvariantException ? "" : error)}");
        }
    }

    public SimCluster Other(SimCluster cluster) => (cluster.Original ?? cluster) == East ? West : East;

    public SimWan WanFrom(SimCluster cluster) => (cluster.Original ?? cluster) == East ? _fromEast : _fromWest;

    /// <summary>What a gateway does with a request whose signature is right.</summary>
    public virtual Task<ReplicationResponse> AnswerAsync(
        SimNode gate, ReplicationKeyRow key, ReplicationRequest request, Stream body)
        => new ReplicationReceiver(gate.Store, gate.Cluster.Bytes).HandleAsync(key, request, body, CancellationToken.None);

    /// <summary>Takes a cluster back to its <see cref="SimCluster.Backup"/> or <see cref="SimCluster.Snapshot"/>.</summary>
    public void GoBack(SimCluster cluster, Action goBack)
    {
        int rollbacks = cluster.Rollbacks;
        StopClones();
        goBack();
        World.Note($"{cluster.Name} is {(cluster.Rollbacks > rollbacks ? "rolled back" : "restored")}");
        if (cluster.Rollbacks > rollbacks)
            _freshTokens.Clear();
        Restored(cluster);
    }

    public virtual void Dispose()
    {
        _clones.ForEach(clone => clone.Dispose());
        East.Dispose();
        West.Dispose();
        World.Dispose();
    }

    protected static ReplicationPage StreamsOf(SimCluster cluster)
        => cluster.Answer(new Query { ListLinks = new ListLinks() }).Links;

    protected ReplicationSender SenderOf(SimNode node, Func<IReplicationTarget, IReplicationTarget> wrap) => new(
        node.Store,
        remote => wrap(
            new HistoryCheckedTarget(node.Store, remote, new SimPeer(this, node, remote.KeyId), node.Cluster.Bytes, node)),
        node);

    /// <summary>Sets the clusters up, and starts the clients and the troubles of this kind of simulation.</summary>
    protected abstract void Start();

    /// <summary>Does what an administrator would do after the trouble, and checks the end.</summary>
    protected abstract void Finish();

    /// <summary>A cluster has just gone back to a backup.</summary>
    protected abstract void Restored(SimCluster cluster);

    /// <summary>Checks what holds for sites and for streams of buckets alike.</summary>
    protected void Check(Applied applied)
    {
        OwnWrites.Check(applied);
        if (applied.Command is { ChangeSite: not null } or { UpdateBucket: not null } or { DeleteBucket: not null })
            IndexChecker.Run(applied.Cluster.Rows);
        _rejoins += applied is { Command.ChangeSite.Rejoined: not null, Result.Code: ResultCode.ResultOk } ? 1 : 0;
        bool isAlarm = applied.Command.MarkRollback is not null
            || applied.Command.ChangeHistory?.Confirm is { TargetBehindMs: not 0 };
        InvariantException.Check(
            !isAlarm || East.Rollbacks + West.Rollbacks > 0,
            $"{applied.Cluster.Name} reports a rollback, and there was none");
        if (applied.Command.ChangeHistory?.Begin is { } begun)
            _freshTokens.Add(begun.Nonce);
        if (applied.Command.ChangeLink is { TokenNonce: not 0 and var nonce })
            _freshTokens.Add(nonce);
        if (applied.Command.ChangeHistory?.Confirm is { } confirmed && _freshTokens.Contains(confirmed.Nonce))
            East.IsSecretlyBehind = West.IsSecretlyBehind = false;
    }

    protected void Every(ReplicationTrouble trouble, int meanMs, Action action)
    {
        if (World.Settings.Has(trouble))
            World.Repeat(meanMs, action);
    }

    /// <summary>Runs until nothing is lacking. Time leaps meanwhile, so that long pauses between tries end.</summary>
    protected void Await(Func<string?> lacking)
    {
        for (int round = 0; lacking() is { } what; round++)
        {
            InvariantException.Check(round < RepairRoundsMax, $"After the repair {what}");
            World.Run(1_000);
            World.Leap(ReplicationWorld.MinuteMs);
        }
    }

    private void Run()
    {
        World.Calm = false;
        Start();
        foreach (SimCluster cluster in World.Settings.HasRewind ? Both : [])
            new RewindOperator(World, cluster).Start(writes: World.Settings.Sites || cluster == East);
        World.Settings.Script?.Invoke(this);
        Disturb();
        World.Run(World.Settings.TroubledMs);
        World.Calm = true;
        World.Note("repair");
        foreach (SimCluster cluster in Both)
        {
            (cluster.OffsetMs, cluster.Nodes[0].OffsetMs, cluster.Nodes[1].OffsetMs) = (0, 0, 0);
            cluster.Bytes.KeyringIsAway = false;
        }

        // Stamps and retentions of wrong clocks lie in the past afterwards.
        World.Leap(ReplicationWorld.DayMs);

        // No job records the time during a leap. After two months a site takes that for a jump, which ends no retention.
        foreach (SimCluster cluster in Both.Where(one => one.Rows.Counters().IsClockAhead(World.NowMs)))
        {
            World.Note($"{cluster.Name} accepts its clock");
            cluster.Must(new Command { RecordClock = new RecordClock { Accept = true } });
        }

        Finish();
        World.Run(0);
    }

    private void Disturb()
    {
        Every(ReplicationTrouble.Cuts, 8_000,
            () => At(AnyCluster, "reaches nobody", cluster => WanFrom(cluster).Cut(World.Random.Next(8_000))));
        Every(ReplicationTrouble.Month, 40_000, () => At(AnyCluster, "is away for a month", GoAway));
        Every(ReplicationTrouble.Clocks, 8_000, () => At(AnyCluster, "gets a wrong clock", SetClock));
        Every(ReplicationTrouble.Crashes, 4_000, () => At(
            AnyCluster, "loses a node", cluster => cluster.Crash(World.Random.Next(2))));
        Every(ReplicationTrouble.Leaders, 4_000, () => At(AnyCluster, "gets another leader", cluster =>
        {
            Array.Reverse(cluster.Nodes);
            cluster.Lead(overlapMs: World.Random.Next(8_000));
        }));
        Every(ReplicationTrouble.Keys, 20_000, () => At(AnyCluster, "disables its keyring", cluster =>
        {
            cluster.Bytes.KeyringIsAway = true;
            World.Clock.After(World.Random.Next(5_000), () => cluster.Bytes.KeyringIsAway = false);
        }));
        Every(ReplicationTrouble.Restores, 25_000, () => At(AnyCluster, "takes a backup", Restore));
        Every(ReplicationTrouble.Rollbacks, 20_000, () => At(AnyCluster, "gets a snapshot", RollBack));
        Every(ReplicationTrouble.Clones, 15_000, () => At(AnyCluster, "gets a snapshot for a clone", Clone));
    }

    private void At(SimCluster cluster, string what, Action<SimCluster> action)
    {
        World.Note($"{cluster.Name} {what}");
        action(cluster);
    }

    private void GoAway(SimCluster cluster)
    {
        WanFrom(cluster).Cut(10_000);
        WanFrom(Other(cluster)).Cut(10_000);
        for (int step = 1; step <= 30; step++)
            World.Clock.After(step * 300, () => World.Leap(ReplicationWorld.DayMs));
    }

    private void SetClock(SimCluster cluster)
    {
        int range = World.Random.Pick([1, 5_000, 5_000, 10 * 60_000, 120 * 60_000]);
        if (World.Random.Chance(500))
            cluster.OffsetMs = World.Random.Next(2 * range) - range;
        else
            cluster.AnyNode.OffsetMs = World.Random.Next(10_000) - 5_000;
        World.Note($"{cluster.Name} is {cluster.OffsetMs} ms ahead");
    }

    private void RollBack(SimCluster cluster)
    {
        (Action rollBack, int restores) = (cluster.Snapshot(), cluster.Restores);
        World.Clock.After(World.Random.Next(10_000), () =>
        {
            // Machines take longer to come back than a request waits.
            WanFrom(East).Cut(OutageMs + World.Random.Next(3_000));
            WanFrom(West).Cut(OutageMs + World.Random.Next(3_000));
            World.Clock.After(OutageMs, () =>
            {
                if (World.Calm || cluster.Restores != restores)
                    return;
                GoBack(cluster, rollBack);
            });
        });
    }

    // Nothing tells a clone from its original until one of them has made another token. So it starts after that.
    private void Clone(SimCluster original)
    {
        (MetadataReader snapshot, int restores) = (original.Rows, East.Restores + West.Restores);
        World.Clock.After(World.Random.Next(10_000), () =>
        {
            uint origin = snapshot.Counters().Origin;
            string key = snapshot.Remotes().FirstOrDefault()?.KeyId ?? "";
            if (World.Calm || restores != East.Restores + West.Restores
                || NumberIn(Other(original).Rows, inbound: true) <= NumberIn(snapshot, inbound: false))
                return;
            World.Note($"a clone of {original.Name} starts");
            var clone = new SimCluster(original, snapshot.View);
            _clones.Add(clone);
            foreach (BucketRow bucket in snapshot.NamedBuckets())
            {
                var delete = new DeleteVersions { Bucket = bucket.Name, BypassGovernance = true };
                delete.Items.AddRange(original.Ledger.Live(bucket)
                    .Select(state => new DeleteItem { Key = state.Row.Key, VersionId = VersionId.Format(state.Row) }));
                clone.Apply(new Command { DeleteVersions = delete });
                if (World.Random.Chance(500))
                    clone.Apply(new Command { DeleteBucket = new DeleteBucket { Name = bucket.Name } });
            }

            clone.Lead();
            World.Clock.After(4_000, StopClones);

            ulong NumberIn(MetadataReader rows, bool inbound)
                => HistoryRows.Find(HistoryRows.Read(rows), key, origin, inbound).Token.Number;
        });
    }

    private void StopClones() => _clones.ForEach(clone => Array.ForEach(clone.Nodes, node => node.Alive = false));

    private void Restore(SimCluster cluster)
    {
        (Action restore, int restores) = (cluster.Backup(), cluster.Restores);
        World.Clock.After(World.Random.Next(10_000), () =>
        {
            if (World.Calm || cluster.Restores != restores)
                return;
            GoBack(cluster, restore);
        });
    }
}
