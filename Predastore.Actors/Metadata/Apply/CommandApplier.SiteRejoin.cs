using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>The steps of a rejoin, at the primary and at the former one.</content>
internal sealed partial class CommandApplier
{
    private const int NoteKinds = (int)SiteNoteKind.SiteNoteGivenUp + 1;

    private CommandResult? Open(SiteRow site, OpenRejoin open)
    {
        if (site.Role != SiteRole.SitePrimary)
            return Unfit("This site is not the primary. Run the rejoin there, because it lets this site write into the primary.");
        if (site.Rejoin == RejoinPhase.RejoinNone)
            return site.Noted.Count > 0 ? null : Unfit("The other site is the standby already, so it has nothing to bring.");

        if (site.Noted.Count == 0)
        {
            _rows.Clear(KeySchema.SiteNoteTable);
            site.Noted.AddRange(new long[NoteKinds]);
        }

        (site.Rejoin, site.GivesUp) = (RejoinPhase.RejoinOpen, open.GivesUp);
        return null;
    }

    private CommandResult? Take(SiteRow site, TakeNotes notes)
    {
        if (site.Rejoin != RejoinPhase.RejoinOpen || notes.Items.Any(note => (uint)note.Kind >= NoteKinds))
            return Unfit("No rejoin is under way.");

        // A clock that is far ahead must not pull this one along. Its versions wait, as those of any link do.
        Counters counters = _rows.Counters();
        counters.Stamp = Math.Max(counters.Stamp, Math.Min(notes.Stamp, Stamp.TicksOf(TimeMs + VersionMerge.AheadMaxMs)));
        foreach (string name in notes.Scans)
            SiteLinkOf(_rows.Bucket(name))?.RestartScan();

        foreach (SiteNote note in notes.Items)
        {
            if (note.Again && BucketOf(note) is { } bucket && _rows.InSlot(bucket.Id, note.Key, note.Slot) is { } row)
                OweAgain(SiteLinkOf(bucket)!, row);

            // A pass that broke off tells of a change twice. The last word counts.
            byte[] key = KeySchema.Of(note);
            if (_rows.View.Get(key) is { } before)
                site.Noted[(int)SiteNote.Parser.ParseFrom(before).Kind]--;

            site.Noted[(int)note.Kind]++;
            _rows.Put(key, note);
        }

        return null;
    }

    private CommandResult? Settle(SiteRow site, SettleRejoin settle)
    {
        if (site.Role != SiteRole.SiteFormer || _rows.Link(settle.Link) is not { Site: true, State: ReplicationStreamState.Active })
            return Unfit("This site is no former primary.");

        ReplicationStreamRow link = LinkOf(settle.Link);
        foreach (SiteNote note in settle.Items)
        {
            if (_rows.Backlog(link.Id, note.Key, note.Slot) is not { } due)
                continue;

            // A bucket that the primary lacks is dropped later, under the rule for locked versions.
            if (note.Again && BucketOf(note) is { } bucket && _rows.InSlot(bucket.Id, note.Key, note.Slot) is { } row)
                EraseVersion(bucket, row);

            SetDue(link, due, null);
        }

        return null;
    }

    private CommandResult? Rejoined(SiteRow site, SiteState primary)
    {
        if (site is not { Role: SiteRole.SiteFormer, HasUnconfirmed: false }
            || _rows.SiteProgress() is not { Backlog: 0, Scanning: 0, Moving: 0 }
            || !site.Knows(primary) || primary.Role != SiteRole.SitePrimary || primary.Era <= site.Era)
            return Unfit("This site has not brought all its changes yet.");

        // The origin of the peer stays. If that was restored, it may lack what it had from here, and a promotion sends all again.
        SiteInbox? kept = site.Inbox;
        BecomeStandby(site, SiteRole.SiteStandby, primary.Era);

        // Only a standby that has resigned has an inbox. Its era is the same as before, so the inbox must refuse late settings.
        (site.Settings, site.Inbox) = (null, kept ?? site.Inbox);
        return null;
    }

    private CommandResult? Resign(SiteRow site)
    {
        if (site.Role != SiteRole.SiteStandby || site.Era == 0)
            return Unfit("This site is no standby.");

        site.Settings ??= new SettingsMark { Series = NextStamp() };
        (site.Confirmed, site.Origin, site.PeerEra) = (site.Settings.Number, 0, site.Era);
        SetRole(site, SiteRole.SiteFormer, site.Era - 1);
        foreach (BucketRow bucket in _rows.NamedBuckets())
        {
            ChangeBucket(bucket, () =>
            {
                ReplicationStreamRow link = AddSiteLink(site, bucket);
                (link.Paused, link.Scanning) = (true, true);
            });
        }

        return null;
    }

    // A client of the primary may delete a version after the rejoin has judged it. The next pass judges it again.
    private bool WasChangedSinceVerdict(BucketRow bucket, VersionRow row)
        => _head is { Site: true } head && head.Source == head.Target
            && bucket.Links.Any(link => link.Site && _rows.Backlog(link.Id, row.Key, row.Slot) is not null);

    // The former primary still has the ACL that was refused here.
    private void SendBackClosed(BucketRow bucket, VersionRow row)
    {
        if (Intake.HasClosed(row) && SiteLinkOf(bucket) is { } link)
            Owe(link, row, isBorn: false);
    }

    private BucketRow? BucketOf(SiteNote note)
        => _rows.Bucket(note.Bucket) is { Uid: not null } row && row.Uid.Equals(note.Uid) ? row : null;

    private ReplicationStreamRow? SiteLinkOf(BucketRow? bucket)
        => bucket?.Links.FirstOrDefault(link => link.Site) is { } link ? LinkOf(link.Id) : null;
}
