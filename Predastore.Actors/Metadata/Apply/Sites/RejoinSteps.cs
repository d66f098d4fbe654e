using Predastore.Actors.Metadata.Apply.Replication;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply.Sites;

/// <summary>
/// Brings a former primary back as the standby. It may have acknowledged writes that the new primary never received. The primary
/// judges each entry of its backlog, and records the verdict as a <see cref="SiteNote"/>. Invariant: the former primary becomes
/// the standby only when its backlog is empty, and an entry leaves it only with a verdict.
/// Each step returns null, or its refusal with nothing written.
/// </summary>
internal sealed class RejoinSteps(ApplyContext context, ReplicationApplier replication, RoleEffects effects, SiteRow site)
{
    private const int NoteKinds = (int)SiteNoteKind.SiteNoteGivenUp + 1;

    private readonly MetadataWriter _rows = context.Rows;

    /// <summary>At the primary: lets the former primary send its writes.</summary>
    public CommandResult? Open(OpenRejoin open)
    {
        if (site.Role != SiteRole.SitePrimary)
        {
            return InvalidState(
                "This site is not the primary. Run the rejoin there, because it lets this site write into the primary.");
        }

        bool hasReport = site.Noted.Count > 0;
        if (site.Rejoin == RejoinPhase.RejoinNone)
            return hasReport ? null : InvalidState("The other site is the standby already, so it has nothing to bring.");
        if (!hasReport)
        {
            effects.Tasks.Add(StoreTaskKind.ClearNotes);
            site.Noted.AddRange(new long[NoteKinds]);
        }

        (site.Rejoin, site.GivesUp) = (RejoinPhase.RejoinOpen, open.GivesUp);
        return null;
    }

    /// <summary>At the primary: adds verdicts to the report, and requeues what the former primary gives up or lacks.</summary>
    public CommandResult? RecordVerdicts(TakeNotes notes)
    {
        if (site.Rejoin != RejoinPhase.RejoinOpen || notes.Items.Any(note => (uint)note.Kind >= NoteKinds))
            return InvalidState("No rejoin is under way.");

        // A clock that is far ahead must not pull this one along. Its versions wait, as those of any stream do.
        Counters counters = _rows.Counters();
        ulong limit = StampClock.TicksAt(counters, context.TimeMs + VersionRules.AheadMaxMs);
        counters.Stamp = Math.Max(counters.Stamp, Math.Min(notes.Stamp, limit));
        foreach (string bucketName in notes.Scans)
            replication.Streams.SiteStreamOf(_rows.Bucket(bucketName))?.RestartScan();
        foreach (SiteNote note in notes.Items)
        {
            if (OverruledVersion(note) is var (bucket, row))
                replication.Backlog.Requeue(replication.Streams.SiteStreamOf(bucket)!, row);
            AddToReport(note);
        }

        return null;
    }

    /// <summary>At the former primary: removes judged entries, and erases the versions that the primary has overruled.</summary>
    public CommandResult? Acknowledge(SettleRejoin verdicts)
    {
        if (site.Role != SiteRole.SiteFormer
            || _rows.Stream(verdicts.Link) is not { Site: true, State: ReplicationStreamState.Active } stored)
            return InvalidState("This site is no former primary.");

        // A delayed command must not remove entries that were requeued because the primary has lost them since.
        if (verdicts.HasChanges && (stored.Scanning || stored.Changes != verdicts.Changes))
            return InvalidState("The backlog has changed since the primary judged it.");
        var writes = new RejoinedWrites(context, replication, site, _rows.Bucket(stored.BucketId)!);
        if (writes.Check([.. verdicts.Kept.Select(kept => kept.LostAndFound).OfType<BucketRow>()]) is { } refusal)
            return refusal;
        ReplicationStreamRow stream = replication.Streams.Get(verdicts.Link);
        foreach ((int index, SiteNote note) in verdicts.Items.Index())
        {
            if (_rows.Backlog(stream.Id, note.Key, note.Slot) is not { } entry)
                continue;
            if (verdicts.Kept.FirstOrDefault(one => one.Item == index) is { } write)
                writes.Keep(note, write);

            // A bucket that the primary lacks is dropped later, under the rule for locked versions.
            if (OverruledVersion(note) is var (bucket, row))
                context.Core.EraseVersion(bucket, row);
            replication.Backlog.Remove(stream, entry);
        }

        return null;
    }

    /// <summary>At the former primary: becomes the standby.</summary>
    public CommandResult? Finish(SiteState primary)
    {
        if (site is not { Role: SiteRole.SiteFormer, HasUnconfirmed: false } || !_rows.SiteProgress().IsDrained
            || !site.Knows(primary) || primary.Role != SiteRole.SitePrimary || primary.Era <= site.Era)
            return InvalidState("This site has not brought all its changes yet.");

        // The stored origin of the peer stays. If the peer was restored, it may lack what it had from this site, and a
        // promotion must then send everything again.
        SiteInbox? keptInbox = site.Inbox;
        effects.BecomeStandby(site, SiteRole.SiteStandby, primary.Era);

        // Only a standby that has resigned has an inbox. Its epoch is the same as before, so the inbox must refuse late settings.
        (site.Settings, site.Inbox) = (null, keptInbox ?? site.Inbox);
        return null;
    }

    /// <summary>At a standby: becomes a former primary, so that a rejoin judges all its versions.</summary>
    public CommandResult? Resign()
    {
        if (site.Role != SiteRole.SiteStandby || site.Era == 0)
            return InvalidState("This site is no standby.");
        site.Settings ??= new SettingsMark { Series = context.NextStamp() };
        (site.Confirmed, site.Origin, site.PeerEra) = (site.Settings.Number, 0, site.Era);
        site.SetRole(SiteRole.SiteFormer, site.Era - 1, context.TimeMs);
        effects.Tasks.Add(StoreTaskKind.Resign);
        return null;
    }

    // An interrupted pass reports a change twice. The last verdict counts.
    private void AddToReport(SiteNote note)
    {
        byte[] key = KeySchema.Of(note);
        if (_rows.View.Get(key) is { } previous)
            site.Noted[(int)SiteNote.Parser.ParseFrom(previous).Kind]--;
        site.Noted[(int)note.Kind]++;
        _rows.Put(key, note);
    }

    // This site's version in a slot for which the verdict lets the primary's state prevail.
    private (BucketRow Bucket, VersionRow Row)? OverruledVersion(SiteNote note)
    {
        if (!note.Again || _rows.BucketWithUid(note.Bucket, note.Uid) is not { } bucket)
            return null;
        return _rows.InSlot(bucket.Id, note.Key, note.Slot) is { } row ? (bucket, row) : null;
    }
}
