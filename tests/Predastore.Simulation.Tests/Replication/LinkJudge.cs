using System.Collections.Immutable;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// Judges the links from one cluster to the other after each command: all that was acknowledged before T is there.
/// </summary>
internal sealed partial class LinkJudge(SimCluster source, SimCluster target)
{
    private readonly SortedDictionary<ulong, LinkTerms> _terms = [];
    private readonly List<LinkTerms> _allTerms = [];
    private readonly OwnProtection _protection = new();

    // Up to this log index of the source, the target took no deletions.
    private ulong _keptUntil;

    public void Observe(Applied applied)
    {
        if (applied.Cluster == source)
        {
            _keptUntil = TargetTakesDeletes ? _keptUntil : applied.Result.Index;
            ReadLinks();
            CheckLifecycleWaited(applied);
        }
        else
        {
            NoteTarget(applied);
            _protection.Observe(applied);
        }

        List<InboundStreamRow> inlets = target.Rows.InboundStreams();
        foreach (LinkTerms terms in _terms.Values)
        {
            ReplicationStreamRow link = terms.Link;
            long promised = KnowsTarget(link) ? link.CompleteUntilMs(long.MaxValue) ?? 0 : 0;
            long heard = inlets.Where(inlet => IsOf(inlet, terms)).Max(inlet => (long?)inlet.UntilMs) ?? 0;
            CheckArrived(terms, Math.Max(promised, heard), promised >= heard ? source.Name : target.Name);
        }
    }

    public void ReadLinks()
    {
        MetadataReader rows = source.Rows;
        List<ReplicationStreamRow> links = rows.Streams().FindAll(link => link.State != ReplicationStreamState.Removed);
        foreach (ulong ended in _terms.Keys.Except(links.Select(link => link.Id)).ToList())
            _terms.Remove(ended);
        foreach (ReplicationStreamRow link in links)
        {
            LinkTerms? terms = _terms.GetValueOrDefault(link.Id);
            if (rows.Bucket(link.BucketId)?.Links.FirstOrDefault(one => one.Id == link.Id) is { } wanted
                && !wanted.Equals(terms?.Wanted))
            {
                // A restore may take the source back to before any of them.
                LinkTerms? earlier = source.Restores > 0 ? null : _allTerms.FindLast(one => one.Link.BucketId == link.BucketId);
                terms = new LinkTerms(link, wanted, rows.Remote(link.Remote)!.Deletes, rows.Applied().Index, source.LatestMs);
                _allTerms.Add(terms = terms with { Earlier = earlier });
            }

            if (!link.Equals(terms?.Link))
                BacklogEntries.Check(source, link);
            if (terms is not null)
                _terms[link.Id] = terms with { Link = link };
        }
    }

    /// <summary>
    /// After a comparison the target has each version that is owed, also if a restore or its own clients removed it.
    /// </summary>
    public void CheckCompared()
    {
        foreach ((LinkTerms terms, Slot slot, ImmutableArray<SlotState> states) in _terms.Values.SelectMany(SlotsOf))
        {
            if (!states[^1].IsLive || !terms.Owes(states, states.Length - 1))
                continue;
            SlotState? copy = target.Ledger.Last(At(terms, slot));
            Check(
                copy is { IsLive: true } && !Stamp.IsBelow(copy.Row.Position, states[^1].Row.Position),
                $"After a comparison {slot} is {states[^1]}, and {target.Name} has {copy}");
        }
    }

    private static Slot At(LinkTerms terms, Slot slot) => slot with { Bucket = terms.Link.Target };

    private IEnumerable<(LinkTerms, Slot, ImmutableArray<SlotState>)> SlotsOf(LinkTerms terms)
        => source.Ledger.Slots.Where(slot => slot.Key.Bucket == terms.Link.Bucket).Select(slot => (terms, slot.Key, slot.Value));

    // Until the source learns that the target is another one, it cannot know what is missing there.
    private bool KnowsTarget(ReplicationStreamRow link)
    {
        MetadataReader rows = target.Rows;
        return !target.IsSecretlyBehind && (link.Peer is null
            || (link.Peer.Origin == rows.Counters().Origin && link.Peer.BucketId == rows.Bucket(link.Target)?.Id));
    }

    private bool IsOf(InboundStreamRow inlet, LinkTerms terms) => inlet.Source == terms.Link.Bucket && inlet.Bucket == terms.Link.Target
        && inlet.UntilMs > terms.SinceMs && terms.Link.State == ReplicationStreamState.Active
        && inlet.Origin == source.Rows.Counters().Origin;

    private void CheckArrived(LinkTerms terms, long untilMs, string who)
    {
        foreach ((_, Slot slot, ImmutableArray<SlotState> states) in SlotsOf(terms))
        {
            int last = states.Length - 1;
            while (last >= 0 && states[last].AckedMs >= untilMs)
                last--;
            SlotState? copy = target.Ledger.Last(At(terms, slot));
            Check(
                last < 0 || IsThere(terms, slot, states, last, copy),
                $"{who} says that all before {untilMs} has arrived. But {slot} was {states[last]}, and {target.Name} has {copy}");
        }
    }

    // The copy is this state or a later one, or one of them is not to be sent.
    private bool IsThere(LinkTerms terms, Slot slot, ImmutableArray<SlotState> states, int from, SlotState? copy)
    {
        for (int at = from; at < states.Length; at++)
        {
            if (states[at].Print == copy?.Print || !terms.Owes(states, at))
                return true;
            if (!states[at].IsLive && (MayKeep(At(terms, slot), states[at]) || !Removes(terms, states, at, copy!)))
                return true;
        }

        return IsTouched(At(terms, slot)) || source.Ledger.Forked.Contains(slot);
    }

    // A link promises nothing for what the target has changed itself.
    private bool IsTouched(Slot slot) => target.Rows.Bucket(slot.Bucket) is { } bucket
        && target.Ledger.Slots.GetValueOrDefault(slot, [])
            .Any(state => state.Cause != Cause.Link && state.Row.BucketId == bucket.Id);

    private bool MayKeep(Slot slot, SlotState removal) => removal.Index <= _keptUntil || target.Ledger.Forked.Contains(slot);

    // The deletion of a null version is also that of those which it has replaced.
    private static bool Removes(LinkTerms terms, ImmutableArray<SlotState> states, int removal, SlotState copy)
    {
        for (int at = removal; at >= 0 && terms.Owes(states, at); at--)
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
            foreach (LinkTerms terms in _terms.Values.Where(terms => !terms.Link.Scanning && KnowsTarget(terms.Link)))
            {
                Check(
                    IsThere(terms, change.Slot, states[..^1], states.Length - 2, target.Ledger.Last(At(terms, change.Slot))),
                    $"Lifecycle has removed {change.Slot} before it was sent");
            }
        }
    }
}
