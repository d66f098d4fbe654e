using System.Globalization;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Actors.Raft.Core;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// A migration that deletes its keys at the source: the operator who consents and stops, what the source does behind that
/// consent, and the checks of each deletion.
/// </content>
internal sealed partial class ClusterSimulation
{
    private const int ReclaimJob = 2;

    private readonly HashSet<SimProcess> _reclaiming = [];

    // The mark of the source after the run that wrote it.
    private readonly List<(string Bucket, SourceEntry Entry, int Mark)> _lateWrites = [];
    private bool _sparesHiddenKey;
    private int _sourceRuns;

    /// <summary>Versions that were deleted at the source, and those of them before the faults ended.</summary>
    public (int All, int InTrouble) Reclaimed { get; private set; }

    private ReclaimLedger Reclaims => field ??= new();

    // Changes whenever a fault damages a shard, or takes a disk away.
    private (int, int) ShardFaults => (Flips, _removedDisks);

    private void StartReclaim()
    {
        AdvanceMetadataCopies(0);
        for (int i = 0; i < 2; i++)
            _ = GuardAsync(RepeatAsync(1500, () => !AllMoves(move => move.Move.Phase == MigrationPhase.Done), ReclaimRoundAsync));
    }

    // The copies lag, sometimes for longer than the deletion waits.
    private void AdvanceMetadataCopies(ulong index)
    {
        Reclaims.MetadataCopiesIndex = index;
        ulong next = _appliedTo;
        Clock.After(1 + _moveRandom.Next(!_healed && _moveRandom.Chance(20) ? 30_000 : 600), () => AdvanceMetadataCopies(next));
    }

    // Mostly on a node that believes that it leads. A process runs one round at a time, but two processes may overlap.
    private async Task ReclaimRoundAsync(SimProcess gate)
    {
        if (_moveRandom.Chance(700))
            gate = Hosts.Select(host => host.Process).FirstOrDefault(one => one?.Replica?.Node.Role == RaftRole.Leader) ?? gate;
        if (!_reclaiming.Add(gate))
            return;
        try
        {
            await MoverOf(gate).Jobs[ReclaimJob].Round(new JobRound(CancellationToken.None));
        }
        finally
        {
            _reclaiming.Remove(gate);
        }
    }

    // The clients of the source have stopped.
    private async Task PrepareReclaimAsync()
    {
        ReclaimPlan plan = Settings.Reclaim!;
        if (plan.HiddenKey != HiddenKeyFate.Used)
            await ProbeHiddenKeyAsync(plan.HiddenKey);

        // An empty object has no shards to read back, so only the metadata keeps it until its headers are here.
        _bodies.MakePart(0, out byte[] empty);
        _old.Put(Locked, "empty", isNull: false, SourceStartMs + Clock.Now, [empty]).Headers.LegalHold = true;
        RecordInSource(Locked, "empty");
        _beforeReclaim = _old.Snapshot();
        foreach (string bucket in plan.HasDoubts ? MovedBuckets : [])
        {
            foreach (string key in MovedKeys(bucket))
                Doubt(bucket, key);
        }
    }

    private async Task ProbeHiddenKeyAsync(HiddenKeyFate fate)
    {
        foreach (string key in (string[])["a", HiddenKey])
        {
            _old.Put(Plain, key, isNull: true, SourceStartMs + Clock.Now, BodyOf());
            RecordInSource(Plain, key);
        }

        await ReadHiddenKeyAsync();
        _sparesHiddenKey = true;
        if (fate != HiddenKeyFate.Uncovered)
            return;
        _old.Of(Plain, "a").Clear();
        RecordInSource(Plain, "a");
    }

    // A listing shows a doubtful marker as an object, so the current one is spared: the history knows no such listing.
    private void Doubt(string bucket, string key)
    {
        List<SourceEntry> versions = _old.Of(bucket, key);
        foreach ((int age, SourceEntry entry) in versions.Index())
        {
            if (entry.IsDoubtful = _moveRandom.Chance(200) && (age > 0 || !entry.Listed.DeleteMarker))
                Clock.After(_moveRandom.Next(Settings.TroubledMs / 3), () => entry.IsDoubtful = false);
        }

        if (bucket == Plain || versions.Count == 0 || !_moveRandom.Chance(300))
            return;

        // What one stale drive has of a version that was deleted long ago.
        SourceEntry stale = _old.Put(bucket, key, isNull: false, SourceStartMs, BodyOf());
        stale.IsDoubtful = versions.Remove(stale);
        versions.Add(stale);
        Clock.After(_moveRandom.Next(Settings.TroubledMs / 3), () => versions.Remove(stale));
    }

    private async Task ReclaimAsync(string bucket)
    {
        while (_working)
        {
            await Clock.DelayAsync(1 + _moveRandom.Next(4000));
            ChangeMove? change = _moveRandom.Next(100) switch
            {
                < 15 => new ChangeMove { StopReclaim = true },
                < 22 => new ChangeMove { Finish = true },
                _ when NeedsConsent(MigrationOf(bucket)) => NewConsent(),
                _ => null,
            };

            // A plain finish before the consent could end the migration with its source intact.
            if (change is not null && (!change.Finish || Reclaims.MarksOf(bucket).Any()))
                _ = GuardAsync(TryChangeAsync(bucket, change));
            if (Settings.Reclaim!.SourceRuns && _moveRandom.Chance(150) && MovedBuckets.All(one => Reclaims.MarksOf(one).Any()))
                RunSource(bucket);
        }

        await RepeatAsync(3000, () => MigrationOf(bucket)?.Move.Phase != MigrationPhase.Done, _ => MigrationOf(bucket) switch
        {
            var migration when NeedsConsent(migration) => TryChangeAsync(bucket, NewConsent()),
            { Accept: false, PendingVersions: 0, Reclaim.Kept: 1 } when bucket == Plain && IsLateWriteRejected()
                && _old.All(bucket).Count() == 1 => TryChangeAsync(bucket, new ChangeMove { Finish = true, Accept = true }),

            // The backoff of a version that has failed often is longer than the run.
            { Failing: > 0 } when _moveRandom.Chance(30) => TryChangeAsync(bucket, new ChangeMove { Finish = true }),
            _ => Task.CompletedTask,
        });
    }

    private MigrationRow? MigrationOf(string bucket) => Newest() is null ? null : MovesOf().Find(one => one.Bucket == bucket);

    private bool NeedsConsent(MigrationRow? migration) => migration?.Reclaim?.Consent?.SourceMark != _old.Mark;

    private ChangeMove NewConsent() => new() { Consent = new() { SourceMark = _old.Mark, SavesSpace = _moveRandom.Chance(300) } };

    // It may be refused, or be applied long after a later one.
    private async Task TryChangeAsync(string bucket, ChangeMove change)
    {
        SimProcess[] gates = [.. Hosts.Select(host => host.Process).OfType<SimProcess>()];
        var command = new Command { ChangeMove = new ChangeMove(change) { Bucket = bucket } };
        if (gates.Length > 0)
            await _moveRandom.Pick(gates).Store.ExecuteAsync(command, CancellationToken.None);
    }

    // Its clock is far behind that of the cluster, or ahead of it.
    private void RunSource(string bucket)
    {
        _old.Mark = $"{++_sourceRuns}";
        Note($"the source has run, and has the mark {_old.Mark}");
        long timeMs = Math.Max(
            _lateWrites.FindLast(one => one.Bucket == bucket).Entry?.Listed.ModifiedMs + 1 ?? 0,
            (_moveRandom.Chance(500) ? SourceStartMs : 2_000_000_000_000) + Clock.Now);
        _lateWrites.Add((bucket, _old.Put(bucket, LateKey, bucket == Plain, timeMs, BodyOf()), _sourceRuns));
    }

    // After the consent, a second write does not replace a null version that has been copied.
    private bool IsLateWriteRejected() => _lateWrites.Count(one => one.Bucket == Plain) > 1;

    private void OnDeleting(SimMigrationCluster cluster, MigrationRow migration, Leftover key)
    {
        string bucket = migration.Bucket;
        Reclaimed = (Reclaimed.All + 1, Reclaimed.InTrouble + (_healed ? 0 : 1));

        // The job would take an exception for a failure of the source, or end with it unnoticed.
        try
        {
            Reclaims.CheckConsent(bucket, _old.Mark, cluster.DecidedAt);
            Reclaims.CheckBatch(bucket, migration.Reclaim.Batch);
            foreach (ListedVersion version in key.Versions)
            {
                Reclaims.CheckDeletion(bucket, version);
                if (!Reclaims.IsRemoved(bucket, version))
                    CheckStored(bucket, version, excusesDamage: !ShardFaults.Equals(key.Files));
            }
        }
        catch (InvariantException violation)
        {
            Fail(violation);
        }

        _sparesHiddenKey &= key.Key != HiddenKey;
        if (key.Key != LateKey)
            Clock.After(1, () => ReadDeletedKey(bucket, key.Key));
    }

    // Only a replica that has applied everything knows where the shards are.
    private void CheckStored(string bucket, ListedVersion version, bool excusesDamage)
    {
        if (Newest() is not { } replica || replica.Applied != _appliedTo)
            return;
        QueryResult? found = ReclaimLedger.Find(replica, bucket, version);
        InvariantException.Check(
            found is { Version: { Remote: null, Headers: HeadersRead.HeadersFinal } },
            $"{version} of {bucket} is deleted at the source, and here it is {found?.Version.ToString() ?? "missing"}");
        InvariantException.Check(
            Migrated.Of(bucket, version.Key).Find(one => one.Listed.Id == version.Id)
                is not { HasOpaqueEtag: true, IsConfirmed: false },
            $"{version} of {bucket} is deleted at the source, and nothing has proved its copy");
        foreach (DataRow row in found!.Parts.Select(part => part.Data).Append(found.Data).OfType<DataRow>())
        {
            InvariantException.Check(
                row.ParityShards >= Settings.ParityShards && Enumerable.Range(0, row.Placement.Count).All(shard
                    => (excusesDamage && IsDamaged(row, shard))
                    || (!row.Missing.Contains((uint)shard) && Verify(replica, row, shard) is ShardState.Good or ShardState.Away)),
                $"{version} of {bucket} is deleted at the source, and its copy lacks a shard: {row}");
        }
    }

    private void ReadDeletedKey(string bucket, string key)
    {
        if (Hosts.Select(host => host.Process).OfType<SimProcess>().ToArray() is { Length: > 0 } gates
            && _moveRandom.Pick(gates) is var gate)
            _ = GuardAsync(GetMovedAsync(gate, MoverOf(gate).Store, bucket, key));
    }

    // The source is empty, but for what it took after the last consent, and for a write that the report names as kept.
    private void CheckReclaimed(MigrationNote[] notes)
    {
        foreach (string bucket in MovedBuckets)
        {
            int mark = Reclaims.MarksOf(bucket).Max(one => int.Parse(one, CultureInfo.InvariantCulture));
            MigrationRow migration = MigrationOf(bucket)!;
            foreach (SourceEntry entry in _old.All(bucket))
            {
                InvariantException.Check(
                    _lateWrites.Exists(late => late.Entry == entry && late.Mark > mark)
                        || (entry.Listed.Key == LateKey && migration is { Accept: true, Reclaim.Kept: 1 }),
                    $"the source still has {entry.Listed} after the end of {migration}");
            }

            // A migration that began below the level counts no sizes.
            RemoteSizes? none = Settings.UpgradePerMille is null ? new() { LargestKey = migration.Sizes.LargestKey } : null;
            InvariantException.Check(Equals(none, migration.Sizes), $"sizes are left: {migration}");
        }

        foreach ((_, SourceEntry entry, _) in _lateWrites.Where(late => late.Bucket == Locked))
        {
            if (ReclaimLedger.Find(Newest()!, Locked, entry.Listed) is not null || !_old.All(Locked).Contains(entry))
                Migrated.Of(Locked, LateKey).Insert(0, entry);
        }

        InvariantException.Check(
            notes.All(note => note.Key == LateKey) && notes.Length == MovesOf().Sum(move => move.Notes)
                && notes.Count(note => note.Kind == NoteKind.NoteKept) == MovesOf().Sum(move => move.Reclaim.Kept),
            $"the report of the migration is wrong: {string.Join(' ', notes.AsEnumerable())} {string.Join(' ', MovesOf())}");
    }
}
