using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;

namespace Predastore.Actors.Metadata.Apply;

/// <content>What the sender of a link reports, its walk, and its comparisons.</content>
internal sealed partial class CommandApplier
{
    private const int LinkRowsMax = 1000;
    private const int FindingsMax = 1000;
    private const long RetryMinMs = 1000, RetryMaxMs = 5 * 60_000;

    private CommandResult Change(ChangeLink change)
    {
        if (_rows.Link(change.Link) is not { } found || (found.State == ReplicationStreamState.Removed && change.Sweep == 0))
            return Refuse(ResultCode.ResultNotFound, "The bucket does not replicate there any more.");
        if (change.Remove && found.Site)
            return Refuse(ResultCode.ResultInvalidState, "This belongs to the standby site. End it with 's3d admin site leave'.");
        ReplicationStreamRow link = LinkOf(change.Link);
        if (link.State == ReplicationStreamState.Removed)
            SweepLink(link, (int)Math.Min(change.Sweep, LinkRowsMax));
        else if (change.Remove)
            RemoveLink(link);
        else
            Report(link, _rows.Bucket(link.BucketId), change);
        return new CommandResult { Links = new ReplicationPage { Links = { link } } };
    }

    private void Report(ReplicationStreamRow link, BucketRow? bucket, ChangeLink change)
    {
        // A target that was restored or made anew may lack what it has confirmed.
        bool isAnother = change.Peer is not null && link.Peer is not null && !change.Peer.Equals(link.Peer);
        if (bucket is not null && (change.Rescan || (isAnother && !Planted.Has(PlantedBug.NewTargetNotWalked))))
            link.RestartScan();
        link.Peer = change.Peer ?? link.Peer;
        link.Paused = change.HasPaused ? change.Paused : link.Paused;
        if (change.Error is { } error)
        {
            link.ErrorSinceMs = error.Fault == ReplicationFaultKind.None ? 0 : link.Error is null ? TimeMs : link.ErrorSinceMs;
            link.Error = error.Fault == ReplicationFaultKind.None ? null : error;
        }

        foreach (AcknowledgedEntry settled in change.Acknowledged)
            Settle(link, bucket, settled);
        if (bucket?.Links.FirstOrDefault(one => one.Id == link.Id) is { } rules)
        {
            if (change.ScanLimit > 0 && link.Scanning && bucket.Move is null)
                Walk(link, rules, (int)Math.Min(change.ScanLimit, LinkRowsMax));

            // One that runs begins anew, because it may have passed what the caller asks about.
            if (change.Check is { } check)
                BeginCheck(link, check.Deep || link.Check is { Deep: true }, check.Repair);
            if (change.Compared is { } range && link.Check?.StartedMs == range.StartedMs && link.Check.Place == range.After)
                Note(link, rules, range);
        }

        link.Taken = change.Take ? link.Changes : link.Taken;
        if (link.Backlog > link.Failing)
            link.WaitingSinceMs = OldestFrom(KeySchema.WaitingTable, link, link.WaitingSinceMs);
        if (link.Failing > 0)
            link.FailingSinceMs = OldestFrom(KeySchema.FailingTable, link, link.FailingSinceMs);
        if (link is { State: ReplicationStreamState.Draining, Backlog: 0 })
            EndLink(link);
    }

    // The seek begins at the known bound, because it would step over each settled row that is not compacted yet.
    private long OldestFrom(byte table, ReplicationStreamRow link, long boundMs) => (long)KeySchema.NumberIn(
        _rows.Page(KeySchema.OfLink(table, link.Id), KeySchema.Numbered(table, link.Id, (ulong)boundMs), 1)[0].Key);

    private void Settle(ReplicationStreamRow link, BucketRow? bucket, AcknowledgedEntry settled)
    {
        BacklogEntry? due = _rows.Backlog(link.Id, settled.Key, settled.Slot);
        if (settled.Copy is not null && (due is not null || _rows.InSlot(link.BucketId, settled.Key, settled.Slot) is not null))
            SetCopy(link, settled.Key, settled.Slot, settled.Copy);

        // A row that began after the read is another one.
        if (settled.CopyOnly || due is null || due.First > settled.Last)
            return;
        bool hasChanged = due.Last != settled.Last && !Planted.Has(PlantedBug.SettledDespiteChange);
        if (settled.Error is not null)
        {
            if (!hasChanged)
                Fail(link, bucket, due, settled.Error);
            return;
        }

        link.Sent++;
        link.SentBytes += (long)due.Size;
        link.Kept += settled.Kept ? 1 : 0;
        if (hasChanged)
        {
            // All before the read has arrived, unless a walk has asked for the row again.
            var next = new BacklogEntry(due) { SlotWasEmpty = false, Tries = 0, NextMs = 0, Error = null };
            if (due.Again <= settled.Last)
                (next.SinceMs, next.Again) = (Math.Max(due.SinceMs, settled.ReadMs), 0);
            SetDue(link, due, next);
            return;
        }

        SetDue(link, due, null);
        if (!due.Live)
            SetCopy(link, due.Key, due.Slot, null);
    }

    private void Fail(ReplicationStreamRow link, BucketRow? bucket, BacklogEntry due, ReplicationError error)
    {
        long waitMs = Math.Min(RetryMinMs << (int)Math.Min(due.Tries, 16), RetryMaxMs);
        SetDue(link, due, new BacklogEntry(due) { Tries = due.Tries + 1, NextMs = TimeMs + waitMs, Error = error });
        if (due.Tries == 0 && !link.Site && bucket is not null
            && (_rows.InSlot(bucket.Id, due.Key, due.Slot) ?? due.Removed) is { } row)
        {
            Tell(
                bucket, row, new EventOrigin { Principal = ReplicationPrincipal }, null, EventNames.ReplicationFailed,
                told => (told.Destination, told.Fault) = ($"{link.Remote}/{link.Target}", (uint)error.Fault));
        }
    }

    private void Walk(ReplicationStreamRow link, BucketLink rules, int limit)
    {
        if (link is { Held: > 0, HeldDone: false })
        {
            new HeldChanges(_rows, link).Release(rules, limit).ForEach(change => OweHeld(link, rules, change));
            return;
        }

        byte[] prefix = KeySchema.Versions(link.BucketId);
        List<(byte[] Key, byte[] Value)> page = _rows.Page(prefix, [.. prefix, .. link.ScanCursor.Span, 0], limit);
        foreach (VersionRow row in page.Select(one => VersionRow.Parser.ParseFrom(one.Value))
            .Where(row => _rows.Covers(rules, row)))
            OweAgain(link, row);
        link.Scanning = page.Count == limit;
        link.ScanCursor = link.Scanning ? ByteString.CopyFrom(page[^1].Key.AsSpan(prefix.Length)) : ByteString.Empty;
    }

    private void OweHeld(ReplicationStreamRow link, BucketLink rules, HeldChange change)
    {
        VersionRow was = change.Version;
        if (_rows.InSlot(link.BucketId, was.Key, was.Slot) is { } row)
        {
            if (change.Gone ? _rows.Covers(rules, row) : rules.Fits(was) && row.Position.Equals(was.Position))
                OweAgain(link, row);
        }
        else if (_rows.Backlog(link.Id, was.Key, was.Slot) is null)
        {
            if (!change.Gone || !SendsDeletion(rules, was))
            {
                SetCopy(link, was.Key, was.Slot, null);
                return;
            }

            was.Tags.Clear();
            link.AgainSinceMs = Math.Min(link.Again > 0 ? link.AgainSinceMs : TimeMs, change.SinceMs);
            Change(link, was, due => (due.Removed, due.Again) = (was, due.Last));
        }
    }

    // The target may lack the version, so the promise goes back to the time at which it was written. A null version also
    // stands for those that it has replaced, and their times are not known.
    private void OweAgain(ReplicationStreamRow link, VersionRow row)
    {
        long sinceMs = row.IsNull ? Math.Min(row.ModifiedMs, _rows.Bucket(link.BucketId)!.CreatedMs) : row.ModifiedMs;
        link.AgainSinceMs = Math.Min(link.Again > 0 ? link.AgainSinceMs : TimeMs, sinceMs);

        // The row itself joins the back. Among old times, each seek would step over all rows that the walk has settled.
        Change(link, row, due => (due.Live, due.SlotWasEmpty, due.Size, due.Again) = (true, false, row.Size, due.Last));
    }

    private void BeginCheck(ReplicationStreamRow link, bool isDeep, bool repairs)
    {
        foreach ((byte[] key, _) in _rows.Page(KeySchema.OfLink(KeySchema.FindingTable, link.Id), [], FindingsMax))
            _rows.Delete(key);
        long before = Math.Max(link.Check?.StartedMs ?? 0, link.Checked?.StartedMs ?? 0);
        link.Check = new StreamComparison { StartedMs = Math.Max(TimeMs, before + 1), Deep = isDeep, Repair = repairs };
    }

    private void Note(ReplicationStreamRow link, BucketLink rules, ComparedRange range)
    {
        StreamComparison check = link.Check;
        foreach (Finding finding in range.Findings.Where(one => _rows.Backlog(link.Id, one.Key, one.Slot) is null))
        {
            VersionRow? row = _rows.InSlot(link.BucketId, finding.Key, finding.Slot);

            // What is wrong with the replica of a version that no rule covers is reported, but nothing is sent.
            bool isReport = range.Skipped is not null && finding.Kind is FindingKind.FindingChanged or FindingKind.FindingDamaged;
            if (finding.Kind == FindingKind.FindingExtra ? row is not null
                : row is null || !(isReport || _rows.Covers(rules, row)))
                continue;
            if (finding.Kind == FindingKind.FindingMissing)
                SetCopy(link, finding.Key, finding.Slot, null);
            if (finding is { Kind: FindingKind.FindingBehind, Rewrite: true })
            {
                S3Replica copy = _rows.Copy(link.Id, finding.Key, finding.Slot) ?? new S3Replica();
                SetCopy(link, finding.Key, finding.Slot, new S3Replica(copy) { Rewrite = true });
            }

            if (finding.Kind is FindingKind.FindingMissing or FindingKind.FindingBehind)
            {
                OweAgain(link, row!);
                if (check.Repair)
                    Change(link, row!, due => due.Repair(finding));
                check.Mended++;
            }
            else if (finding.Kind != FindingKind.FindingExtra)
            {
                check.Left++;
            }
            else if (++check.Extra > FindingsMax / 2)
            {
                // They can be many, and must leave room for the others.
                continue;
            }

            long number = check.Mended + check.Left + Math.Min(check.Extra, FindingsMax / 2);
            if (number <= FindingsMax)
                _rows.Put(KeySchema.Numbered(KeySchema.FindingTable, link.Id, (ulong)number), finding);
        }

        if (range.More)
            return;
        (check.Place, check.Compared) = (range.Until, check.Compared + range.Compared);
        if (range.After.IsEmpty)
            check.Skipped = range.Skipped;
        else
            check.Skipped?.Add(range.Skipped);
        if (range.Until.IsEmpty)
            (check.EndedMs, link.Checked, link.Check) = (TimeMs, check, null);
    }
}
