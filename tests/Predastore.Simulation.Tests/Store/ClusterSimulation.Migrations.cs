using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Hosting;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Remotes;
using Predastore.Simulation.Tests.Raft;
using Predastore.Testing.Linearizability;

namespace Predastore.Simulation.Tests.Store;

/// <content>A migration of two buckets from a model of another store: its operator, its jobs, the store's own clients, and its
/// end.</content>
internal sealed partial class ClusterSimulation
{
    private const string Plain = "moved-plain";
    private const string Locked = "moved-locked";
    private const string LateKey = "late";
    private const string HiddenKey = "a/x";

    // No client changes this key, so the migration always recognizes its source.
    private const string WitnessKey = "0";
    private const int MoveEndMsMax = 240_000;
    private static readonly string[] MovedBuckets = [Plain, Locked];

    private readonly SourceBuckets _old = new();
    private readonly Dictionary<SimProcess, MigrationService> _movers = [];
    private SimRandom _moveRandom = null!;
    private SourceBuckets? _beforeReclaim;
    private long _oldAwayUntil;
    private bool _isCut;
    private bool _wroteLate;

    // What the source would have if nothing were deleted there.
    private SourceBuckets Migrated => _beforeReclaim ?? _old;

    // A deletion at the source takes a version for a late write if its time is after the cutover.
    private long SourceStartMs => Settings.Reclaims ? 1_600_000_000_000 : 2_000_000_000_000;

    // The last one is hidden while the first exists.
    private static string[] MovedKeys(string bucket)
        => bucket == Plain ? ["a", "b", "d/1", "d/2", "e", HiddenKey] : ["a", "b", "d/1", "d/2", "e"];

    private static string NameOf(string bucket, string key) => key == HiddenKey ? $"hidden {bucket}/{key}" : $"{bucket}/{key}";

    private async Task PrepareMoveAsync(SimProcess first)
    {
        _moveRandom = new SimRandom(Settings.Seed ^ 0x6d6f7665);
        _old.PageMax = _moveRandom.Chance(500) ? 2 + _moveRandom.Next(5) : 1000;
        _old.RoundsTimes = Settings.Reclaim?.RoundsTimes == true;
        for (uint level = 2; level <= (Settings.UpgradePerMille is null ? FeatureLevels.Max : Feature.Reclaim - 1);)
            level += (await RaiseAsync(first, level)).Code == ResultCode.ResultOk ? 1u : 0;
        await first.Store.ExecuteAsync(new Command { PutRemote = new RemoteRow { Name = "old" } }, CancellationToken.None);
        foreach (string bucket in MovedBuckets)
        {
            var create = new CreateBucket { Name = bucket, Owner = "o", ObjectLock = bucket == Locked };
            await first.Store.ExecuteAsync(new Command { CreateBucket = create }, CancellationToken.None);
            await first.Store.ExecuteAsync(
                new Command { ChangeMove = new ChangeMove { Bucket = bucket, Start = "old" } }, CancellationToken.None);
            _old.Put(bucket, WitnessKey, bucket == Plain, SourceStartMs, BodyOf());
            RecordInSource(bucket, WitnessKey);
            await ImportWitnessAsync(first, bucket);
        }

        var rules = new LifecycleRules { Rules = { new LifecycleRule { Enabled = true, ExpireMarker = true } } };
        var update = new UpdateBucket { Name = Locked, PutDocuments = { [LifecycleOf.RulesDocument] = rules.ToByteString() } };
        await first.Store.ExecuteAsync(new Command { UpdateBucket = update }, CancellationToken.None);
        for (int i = 0; i < 30; i++)
        {
            ChangeSource();
            await Clock.DelayAsync(1);
        }
    }

    private async Task ImportWitnessAsync(SimProcess gate, string bucket)
    {
        var witness = new ListedVersion(_old.Of(bucket, WitnessKey)[0].Listed) { Stamp = Stamp.Imported(SourceStartMs) };
        var merge = new MergeListing { Bucket = bucket, Move = (await BucketAsync(gate, bucket)).Move.Id, Found = { witness } };
        await gate.Store.ExecuteAsync(new Command { MergeListing = merge }, CancellationToken.None);
    }

    private void StartMove()
    {
        if (Settings.UpgradePerMille is { } upgrade)
            _ = RaiseLevelAsync(Settings.TroubledMs * upgrade / 1000, Feature.Reclaim);
        _ = GuardAsync(OperatorAsync());
        for (int i = 0; i < 3; i++)
            _ = GuardAsync(RepeatAsync(1500, () => _working, MovedOperationAsync));
        _ = GuardAsync(RepeatAsync(4000, () => _working, MergeAsync));
        _ = GuardAsync(RepeatAsync(3000, () => _working, gate
            => new LifecycleWork(gate.Maintenance, LifecycleClock.Real, NullLogger.Instance)
                .RunAsync(new JobRound(CancellationToken.None))));

        // Two rounds of a job may run at once, as they do when the leader changes.
        for (int i = 0; i < 4; i++)
        {
            int job = i % 2;
            _ = GuardAsync(RepeatAsync(
                Settings.MoveJobMs, () => !AllMoves(move => move.Move.Phase == MigrationPhase.Done),
                gate => MoverOf(gate).Jobs[job].Round(new JobRound(CancellationToken.None))));
        }

        if (Settings.Reclaims)
            StartReclaim();
    }

    private async Task RepeatAsync(int pauseMsMax, Func<bool> goesOn, Func<SimProcess, Task> work)
    {
        while (true)
        {
            await Clock.DelayAsync(1 + Math.Min(_moveRandom.Next(pauseMsMax), Math.Max(_healsAt - Clock.Now, 0) + 1000));
            SimProcess[] gates = [.. Hosts.Select(host => host.Process).OfType<SimProcess>()];
            if (gates.Length == 0 || Newest() is null)
                continue;
            if (!goesOn())
                return;
            SimProcess gate = _moveRandom.Pick(gates);
            await Task.WhenAny(GuardAsync(work(gate)), gate.Died.Task, Clock.DelayAsync(ClientMsMax));
        }
    }

    private async Task OperatorAsync()
    {
        // The deletion at the source should meet the faults too.
        int cutMsMax = Settings.Reclaims ? Settings.TroubledMs / 6 : Settings.TroubledMs * 2 / 3;
        for (long cutAt = Clock.Now + _moveRandom.Next(cutMsMax); Clock.Now < cutAt;)
        {
            ChangeSource();
            await Clock.DelayAsync(1 + _moveRandom.Next(600));
        }

        // The last writes before the cutover are those that a listing under way lacks.
        for (int i = 0; i < 10; i++)
        {
            ChangeSource();
            await Clock.DelayAsync(1);
        }

        if (Settings.Reclaims)
            await PrepareReclaimAsync();
        await ChangeMovesAsync(new ChangeMove { Cut = true });
        _isCut = true;
        await (Settings.Reclaims ? Task.WhenAll(MovedBuckets.Select(ReclaimAsync)) : FinishAsync());
    }

    private async Task FinishAsync()
    {
        while (_working)
            await Clock.DelayAsync(500);

        // The operator passes the list of hidden keys.
        await ReadHiddenKeyAsync();
        await RepeatAsync(500, () => !AllMoves(move => move.Reconciled), _ => Task.CompletedTask);
        if (_wroteLate = _moveRandom.Chance(300))
            _old.Put(Locked, LateKey, isNull: false, 2_000_000_000_000 + Clock.Now, BodyOf());
        Action? giveBack = _moveRandom.Chance(300) ? _old.Lose() : null;
        await ChangeMovesAsync(new ChangeMove { Finish = true }, orIsPaused: giveBack is not null);
        if (giveBack is null)
            return;

        // The migration must pause instead of ending, and lose nothing.
        await RepeatAsync(500, () => !AllMoves(move => move.IsPaused), _ => Task.CompletedTask);
        giveBack();
        await ChangeMovesAsync(new ChangeMove { Finish = true });
    }

    private Task ReadHiddenKeyAsync()
    {
        bool isRead = false;
        return RepeatAsync(500, () => !isRead, async gate =>
        {
            var query = new Query { GetVersion = new GetVersion { Bucket = Plain, Key = HiddenKey } };
            await MoverOf(gate).Store.QueryAsync(query, CancellationToken.None);
            isRead |= gate.Acts;
        });
    }

    private async Task ChangeMovesAsync(ChangeMove change, bool orIsPaused = false)
    {
        foreach (string bucket in MovedBuckets)
            await ExecuteSurelyAsync(new Command { ChangeMove = new ChangeMove(change) { Bucket = bucket } }, orIsPaused);
    }

    private Task ExecuteSurelyAsync(Command command, bool orIsPaused = false)
    {
        bool isDone = false;
        return RepeatAsync(300, () => !isDone, async gate =>
        {
            CommandResult result = await gate.Store.ExecuteAsync(command.Clone(), CancellationToken.None);
            isDone |= (result.Code == ResultCode.ResultOk || (orIsPaused && result.Code == ResultCode.ResultInvalidState))
                && gate.Acts;
        });
    }

    // What one client of the source does. Its clock is wrong, and many writes share a millisecond.
    private void ChangeSource()
    {
        string bucket = _moveRandom.Pick(MovedBuckets), key = _moveRandom.Pick(MovedKeys(bucket));
        List<SourceEntry> versions = _old.Of(bucket, key);
        long timeMs = SourceStartMs + (_moveRandom.Chance(300) ? _moveRandom.Next(3) : Clock.Now);
        SourceEntry? some = versions.Count > 0 ? _moveRandom.Pick(versions) : null;
        switch (_moveRandom.Next(10))
        {
            case < 4:
                byte[][] parts =
                    [.. Enumerable.Range(0, _moveRandom.Chance(250) ? 2 + _moveRandom.Next(2) : 1).Select(_ => BodyOf())];
                if (parts.Length > 1)
                    _bodies.Join("old", parts);
                SourceEntry written = _old.Put(bucket, key, bucket == Plain, timeMs, parts);
                written.Headers.LegalHold = bucket == Locked && _moveRandom.Chance(500);
                written.HasOpaqueEtag = Settings.Reclaims && _moveRandom.Chance(300);
                written.Listed.StoredSize = Settings.Reclaims && _moveRandom.Chance(300) ? written.Listed.Size / 2 : 0;
                break;
            case < 5 when bucket == Locked:
                _old.Put(bucket, key, isNull: false, timeMs);
                break;
            case < 7 when some is not null:
                versions.Remove(some);
                break;
            case >= 7 when some is { Listed.DeleteMarker: false }:
                some.Headers.Tags.Clear();
                some.Headers.Tags.Add(new Pair { Name = "at", Value = $"{Clock.Now}" });
                some.Headers.LegalHold = bucket == Locked && !some.Headers.LegalHold;
                return;
            default:
                return;
        }

        RecordInSource(bucket, key);
    }

    private void RecordInSource(string bucket, string key)
    {
        string? etag = _old.Of(bucket, key) is [{ Listed.DeleteMarker: false } current, ..] ? current.Listed.Etag : null;
        History.Add(NameOf(bucket, key), Clock.Now, Clock.Now,
            new KeyOperation(etag is null ? KeyAction.Delete : KeyAction.Write, KeyOutcome.Done, etag));
    }

    // Never so short that two bodies are equal.
    private byte[] BodyOf()
    {
        _bodies.MakePart(64 + _moveRandom.Next(_moveRandom.Chance(500) ? 4000 : 12_000), out byte[] body);
        return body;
    }

    private MigrationService MoverOf(SimProcess gate)
    {
        if (_movers.TryGetValue(gate, out MigrationService? mover))
            return mover;
        SimMigrationCluster? cluster = Settings.Reclaim is { } plan ? new(gate, this, Reclaims, plan) : null;
        var old = new ModelMigrationSource(_old, TravelAsync)
        {
            Amend = key => key with { Files = ShardFaults },
            Deleting = (migration, key) => OnDeleting(cluster!, migration, key),
        };
        return _movers[gate] = new MigrationService(gate.Store, _ => old, gate.Time, cluster: cluster);

        async Task TravelAsync()
        {
            bool isSlow = !_healed && _moveRandom.Chance(_isCut ? 40 : Settings.OldSlowPerMille);
            await Task.Delay(TimeSpan.FromMilliseconds(1 + _moveRandom.Next(isSlow ? 8000 : 30)), gate.Time);
            if (!_healed && _moveRandom.Chance(3))
                _oldAwayUntil = Clock.Now + _moveRandom.Next(4000);
            if (!_healed && Clock.Now < _oldAwayUntil)
                throw new RemoteStoreException(RemoteStoreFault.Unusable, "The old store is away.");
        }
    }

    private List<MigrationRow> MovesOf() => [.. Newest()!.Machine.Peek(new Query { ListMoves = new ListMoves() }).Moves.Moves];

    // A replica that has just started may not have applied their beginning.
    private bool AllMoves(Func<MigrationRow, bool> holds) => MovesOf().Count(holds) == MovedBuckets.Length;

    // A delete marker may expire only when no older version can still arrive. Only the lifecycle rule sends preconditions.
    private void CheckExpired(DeleteVersions delete, CommandResult result, SimReplica replica)
    {
        foreach ((DeleteItem item, DeleteResult outcome) in delete.Items.Zip(result.Deletes))
        {
            if (item.Preconditions is null || outcome.Code != ResultCode.ResultOk)
                continue;
            MigrationRow migration = replica.Machine.Peek(new Query { ListMoves = new() { Bucket = Locked } }).Moves.Moves[0];
            InvariantException.Check(
                migration is { HasAllVersions: true } or { Move.Phase: > MigrationPhase.CutOver },
                $"the marker {item.VersionId} of {item.Key} has expired before the verification: {migration}");
            _deletedIds[item.VersionId] = true;
            InvariantException.Check(
                Migrated.Of(Locked, item.Key).All(entry => _deletedIds.ContainsKey(entry.Listed.Id)),
                $"the marker {item.VersionId} of {item.Key} has expired, although it hides a version");
        }
    }

    // The source is gone, and the buckets have all that it had, but what clients have deleted here.
    private void CheckMoved()
    {
        bool HasEnded() => AllMoves(move => move.Move.Phase == MigrationPhase.Done);
        for (long end = Clock.Now + MoveEndMsMax; !HasEnded() && Clock.Now < end;)
            RunUntil(Clock.Now + 1000);
        InvariantException.Check(HasEnded(), $"the move does not end: {string.Join(' ', MovesOf())}");
        MigrationNote[] notes = [.. MovedBuckets.SelectMany(bucket
            => Newest()!.Machine.Peek(new Query { ListMoveNotes = new ListMoveNotes { Bucket = bucket } }).Moves.Notes)];
        if (Settings.Reclaims)
            CheckReclaimed(notes);
        else
            CheckVerified(notes);

        var list = new ListVersions { Bucket = Locked, AllVersions = true, Limit = 1000 };
        VersionRow[] rows = [.. Newest()!.Machine.Peek(new Query { ListVersions = list }).Entries.Select(entry => entry.Version)
            .Where(row => Stamp.IsImported(row.Position))];
        SourceEntry[] wanted = [.. Migrated.All(Locked).Where(entry => !_deletedIds.TryGetValue(entry.Listed.Id, out bool isSure)
            || (!isSure && rows.Any(row => row.ForeignId == entry.Listed.Id)))];
        InvariantException.Check(
            rows.Select(row => row.ForeignId).SequenceEqual(wanted.Select(entry => entry.Listed.Id)),
            $"the move has {string.Join(' ', rows.Select(row => row.ForeignId))}, "
            + $"not {string.Join(' ', wanted.Select(entry => entry.Listed.Id))}");
        foreach ((VersionRow row, SourceEntry entry) in rows.Zip(wanted))
            CheckSame(row, entry);

        SimProcess gate = Hosts[0].Process!;
        Task[] reads =
        [
            .. MovedBuckets.SelectMany(bucket => MovedKeys(bucket).Select(key => GetMovedAsync(gate, gate.Store, bucket, key))),
            .. wanted.Where(entry => !entry.Listed.DeleteMarker).Select(entry => GetByIdAsync(gate, gate.Store, entry)),
        ];
        RunUntil(Clock.Now + 20_000, () => reads.All(read => read.IsCompleted));
        InvariantException.Check(
            reads.All(read => read.IsCompletedSuccessfully),
                $"a moved object cannot be read: {reads.FirstOrDefault(read => read.IsFaulted)?.Exception}");
    }

    private void CheckVerified(MigrationNote[] notes)
    {
        InvariantException.Check(
            _wroteLate ? notes is [{ Key: LateKey, Kind: NoteKind.NoteLateWrite }] : notes.Length == 0,
            $"the report of the move is wrong: {string.Join(' ', notes.AsEnumerable())}");
        InvariantException.Check(
            AllMoves(move => move.Verification is { Final: true, Stage: VerifyStage.VerifyDone, Mismatches: 0 } pass
                && pass.Objects == pass.Same + pass.Superseded
                && pass.Objects == _old.CurrentCount(move.Bucket)),
            $"the verification has miscounted: {string.Join(' ', MovesOf())}");
    }

    private static void CheckSame(VersionRow row, SourceEntry entry) => InvariantException.Check(
        ListedVersion.Of(row).IsSame(entry.Listed) && row.ModifiedMs == entry.Listed.ModifiedMs
            && row.LegalHold == entry.Headers.LegalHold
            && row.Tags.Equals(entry.Headers.Tags) && row.Parts == entry.Listed.PartsByEtag(),
        $"the moved version {row} differs from {entry.Listed} {entry.Headers}");
}
