using System.Collections.Immutable;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;
using static Predastore.Simulation.Tests.Replication.AllowedOutcomes;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// Judges the streams from one cluster to the other after each command: all that was acknowledged before the recovery point is at
/// the target.
/// </summary>
internal sealed partial class StreamJudge(SimCluster source, SimCluster target)
{
    private readonly SortedDictionary<ulong, StreamRules> _terms = [];
    private readonly List<StreamRules> _allTerms = [];
    private readonly OwnProtection _protection = new();

    // A source that has not noticed its rollback takes some sent versions for unsent, and enqueues no deletion for them.
    private readonly HashSet<SlotState> _forgottenDeletions = new(ReferenceEqualityComparer.Instance);

    // Up to this log index of the source, the target took no deletions.
    private ulong _keptUntil;

    public void Observe(Applied applied)
    {
        if (applied.Cluster == source)
        {
            _keptUntil = TargetTakesDeletes ? _keptUntil : applied.Result.Index;
            ReadStreams();
            if (source.IsSecretlyBehind)
                _forgottenDeletions.UnionWith(applied.Changes.Select(change => change.After).Where(IsUnqueuedDeletion));
            CheckLifecycleWaited(applied);
        }
        else
        {
            NoteTarget(applied);
            _protection.Observe(applied);
        }

        List<InboundStreamRow> inbounds = target.Rows.InboundStreams();
        foreach (StreamRules terms in _terms.Values)
        {
            ReplicationStreamRow stream = terms.Link;
            long promised = stream.CompleteUntilMs(long.MaxValue) ?? 0;
            long heard = inbounds.Where(inbound => IsOf(inbound, terms)).Max(inbound => (long?)inbound.UntilMs) ?? 0;
            if (promised > heard)
            {
                if (FindMissing(terms, promised) is not { } unsent)
                    continue;
                Check(UnnoticedRollback.Allows(!KnowsTarget(stream)), $"{source.Name} says that {unsent}");
            }

            string? missing = FindMissing(terms, heard);
            Check(missing is null, $"{target.Name} says that {missing}");
        }
    }

    public void ReadStreams()
    {
        MetadataReader rows = source.Rows;
        List<ReplicationStreamRow> streams = rows.Streams().FindAll(stream => stream.State != ReplicationStreamState.Removed);
        foreach (ulong ended in _terms.Keys.Except(streams.Select(stream => stream.Id)).ToList())
            _terms.Remove(ended);
        foreach (ReplicationStreamRow stream in streams)
        {
            StreamRules? terms = _terms.GetValueOrDefault(stream.Id);
            if (rows.Bucket(stream.BucketId)?.Links.FirstOrDefault(one => one.Id == stream.Id) is { } wanted
                && !wanted.Equals(terms?.Wanted))
            {
                // A restore may take the source back to before any of them.
                StreamRules? earlier = source.Restores > 0
                    ? null
                    : _allTerms.FindLast(one => one.Link.BucketId == stream.BucketId);
                terms = new StreamRules(
                    stream, wanted, rows.Remote(stream.Remote)!.Deletes, rows.Applied().Index, source.LatestMs);
                _allTerms.Add(terms = terms with { Earlier = earlier, BucketUid = rows.Bucket(stream.BucketId)!.Uid });
            }

            if (!stream.Equals(terms?.Link))
                BacklogEntries.Check(source, stream);
            if (terms is not null)
                _terms[stream.Id] = terms with { Link = stream };
        }
    }

    /// <summary>
    /// After a comparison the target has each version that is owed, also if a restore or its own clients removed it.
    /// </summary>
    public void CheckCompared()
    {
        foreach ((StreamRules terms, Slot slot, ImmutableArray<SlotState> states) in _terms.Values.SelectMany(SlotsOf))
        {
            if (!states[^1].IsLive || !terms.MustReplicate(states, states.Length - 1))
                continue;
            SlotState? copy = target.Ledger.Last(At(terms, slot));
            Check(
                copy is { IsLive: true } && !Stamp.IsBelow(copy.Row.Position, states[^1].Row.Position),
                $"After a comparison {slot} is {states[^1]}, and {target.Name} has {copy}");
        }
    }

    private static Slot At(StreamRules terms, Slot slot) => slot with { Bucket = terms.Link.Target };

    private IEnumerable<(StreamRules, Slot, ImmutableArray<SlotState>)> SlotsOf(StreamRules terms)
        => source.Ledger.Slots.Where(slot => slot.Key.Bucket == terms.Link.Bucket).Select(slot => (terms, slot.Key, slot.Value));

    // Until the source learns that the target is another one, it cannot know what is missing there.
    private bool KnowsTarget(ReplicationStreamRow stream)
    {
        MetadataReader rows = target.Rows;
        return !target.IsSecretlyBehind && (stream.Peer is null
            || (stream.Peer.Origin == rows.Counters().Origin && stream.Peer.BucketId == rows.Bucket(stream.Target)?.Id));
    }

    private bool IsOf(InboundStreamRow inbound, StreamRules terms)
        => inbound.Source == terms.Link.Bucket && inbound.Bucket == terms.Link.Target
        && inbound.UntilMs > terms.SinceMs && terms.Link.State == ReplicationStreamState.Active
        && inbound.Origin == source.Rows.Counters().Origin;

    private string? FindMissing(StreamRules terms, long untilMs)
    {
        foreach ((_, Slot slot, ImmutableArray<SlotState> states) in SlotsOf(terms))
        {
            int last = states.Length - 1;
            while (last >= 0 && states[last].AckedMs >= untilMs)
                last--;
            SlotState? copy = target.Ledger.Last(At(terms, slot));
            if (last >= 0 && !IsThere(terms, slot, states, last, copy))
                return $"all before {untilMs} has arrived. But {slot} was {states[last]}, and {target.Name} has {copy}";
        }

        return null;
    }

    // The copy is this state or a later one, or one of them is not to be sent.
    private bool IsThere(StreamRules terms, Slot slot, ImmutableArray<SlotState> states, int from, SlotState? copy)
    {
        for (int at = from; at < states.Length; at++)
        {
            if (states[at].Print == copy?.Print || !terms.MustReplicate(states, at))
                return true;
            if (!states[at].IsLive && (states[at].Index <= _keptUntil || !Removes(terms, states, at, copy!)))
                return true;
        }

        ImmutableArray<SlotState> due = states[from..];
        return ChangedAtTarget.Allows(IsTouched(At(terms, slot)))
            || DiffersAfterRestore.Allows(source.Ledger.Forked.Contains(slot)
                || (target.Ledger.Forked.Contains(At(terms, slot)) && due.Any(state => !state.IsLive)))
            || ForgottenDeletion.Allows(due.Any(_forgottenDeletions.Contains))
            || RetentionStillRuns.Allows(copy?.AwaitsRetentionOf(due) == true);
    }

    // A stream promises nothing for what the target has changed itself.
    private bool IsTouched(Slot slot) => target.Rows.Bucket(slot.Bucket) is { } bucket
        && target.Ledger.Slots.GetValueOrDefault(slot, [])
            .Any(state => state.Cause != Cause.Link && state.Row.BucketId == bucket.Id);

    private bool IsUnqueuedDeletion(SlotState state) => !state.IsLive && _terms.Values.All(
        terms => terms.Link.BucketId != state.Row.BucketId
            || source.Rows.Backlog(terms.Link.Id, state.Row.Key, state.Row.Slot) is null);

    // The deletion of a null version is also that of those which it has replaced.
    private static bool Removes(StreamRules terms, ImmutableArray<SlotState> states, int removal, SlotState copy)
    {
        for (int at = removal; at >= 0 && terms.MustReplicate(states, at); at--)
        {
            if (states[at].Row.Position.Equals(copy.Row.Position))
                return true;
        }

        return false;
    }

    private void CheckLifecycleWaited(Applied applied)
    {
        foreach (SlotChange change in applied.Changes.Where(change => applied.Cause == Cause.Lifecycle && !change.After.IsLive))
        {
            ImmutableArray<SlotState> states = source.Ledger.Slots[change.Slot];
            foreach (StreamRules terms in _terms.Values.Where(terms => !terms.Link.Scanning))
            {
                Check(
                    IsThere(terms, change.Slot, states[..^1], states.Length - 2, target.Ledger.Last(At(terms, change.Slot)))
                        || UnnoticedRollback.Allows(!KnowsTarget(terms.Link)),
                    $"Lifecycle has removed {change.Slot} before it was sent");
            }
        }
    }
}
