using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>Which versions a former primary offers in a rejoin.</summary>
internal enum RejoinScope
{
    /// <summary>Its backlog: writes that the primary may never have received.</summary>
    Backlog,

    /// <summary>All its versions. The time of each tells whether the primary has received it.</summary>
    Everything,

    /// <summary>All versions of a former standby, every one of which came from the primary.</summary>
    Replicas,
}

/// <summary>
/// Transfers one page of a bucket's backlog from the former primary in a rejoin. The primary classifies each write: it is merged
/// into the same bucket, copied to a lost-and-found bucket, or discarded. A write gets a report entry only once that is done, and
/// only writes with an entry leave the backlog.
/// </summary>
internal sealed class RejoinBatch(
    SiteContext context, SiteView view, SiteState primary, QueryResult page, RejoinScope scope, CancellationToken cancel)
{
    // To keep a multipart object, the state machine writes a row for each of its parts.
    private const int PartsPerCommandMax = 10_000;

    private readonly List<SiteNote> _notes = [];
    private readonly Dictionary<SiteNote, KeptWrite> _kept = [];

    /// <summary>Why a version could not be transferred; empty if nothing failed.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>The entries of versions that both sites always had. They would swamp the report.</summary>
    public HashSet<SiteNote> Unchanged { get; } = [];

    /// <returns>A report entry for each write that is done.</returns>
    public async Task<IReadOnlyList<SiteNote>> TransferAsync()
    {
        (SiteResponse response, List<Write> writes) = await ClassifyAsync(page.Links.Versions, page.Bucket).ConfigureAwait(false);
        ILookup<SiteNoteKind, Write> kinds = writes.ToLookup(write => write.Note.Kind);
        _notes.AddRange(writes.Where(write => write.Note.Kind is SiteNoteKind.SiteNoteUndone or SiteNoteKind.SiteNoteDeletedSince
            || write is { Note.Kind: SiteNoteKind.SiteNoteArrived, IsDeletion: true }).Select(write => write.Note));

        // A version that was already replicated is offered too, because its tags or locks may be newer on this site.
        Write[] merging =
            [.. kinds[SiteNoteKind.SiteNoteMerged], .. kinds[SiteNoteKind.SiteNoteArrived].Where(one => !one.IsDeletion)];
        List<Write> merged = await SendAsync(merging, response.Bucket, toLostAndFound: false).ConfigureAwait(false);

        // A client of the primary may have overwritten a null version in the meantime. The next pass then copies this site's
        // version to lost and found.
        (_, Write[] missing) = await FindMissingAsync(merged, page.Bucket).ConfigureAwait(false);
        foreach (Write write in merged.Except(missing))
            RecordStored(write, new SiteNote(write.Note) { Kind = SiteNoteKind.SiteNoteMerged }, lostAndFound: null);

        await CopyToLostAndFoundAsync([.. kinds[SiteNoteKind.SiteNoteLostAndFound]], response.LostAndFound).ConfigureAwait(false);
        Unchanged.UnionWith(
            from write in kinds[SiteNoteKind.SiteNoteArrived]
            where write is { Row.Backlog.IsRequeued: true, Note.Again: false }
            select write.IsDeletion ? write.Note : new SiteNote(write.Note) { Kind = SiteNoteKind.SiteNoteMerged });
        return _notes;
    }

    /// <summary>The commands that remove the finished writes from the backlog.</summary>
    public IEnumerable<SettleRejoin> Acknowledgements()
    {
        ReplicationStreamRow stream = page.Links.Links[0];
        int parts = (int)page.Links.Versions.Max(row => row.Version?.Parts ?? 0);
        foreach (SiteNote[] notes in _notes.Chunk(PartsPerCommandMax / Math.Clamp(parts, 1, PartsPerCommandMax)))
        {
            var settle = new SettleRejoin { Link = stream.Id, Items = { notes } };
            if (view.HasSafeRejoin)
                settle.Changes = stream.Changes;
            foreach ((int index, SiteNote note) in notes.Index().Where(one => _kept.ContainsKey(one.Item)))
                settle.Kept.Add(new KeptWrite(_kept[note]) { Item = (uint)index });
            yield return settle;
        }
    }

    // A lost-and-found bucket may have a newer null version too. It then gets a lost-and-found bucket of its own.
    private async Task CopyToLostAndFoundAsync(Write[] writes, BucketRow? bucket)
    {
        if (Planted.Has(PlantedBug.LostWriteNotCopied))
        {
            _notes.AddRange(writes.Select(write => write.Note));
            return;
        }

        while (writes.Length > 0 && bucket is not null)
        {
            if (view.HasSafeRejoin && !await CanKeepInAsync(bucket).ConfigureAwait(false))
            {
                // The primary derives the name from the uid, so another uid gives another lost-and-found bucket.
                var renamed = new BucketRow(page.Bucket) { Uid = bucket.Uid };
                (SiteResponse response, _) = await ClassifyAsync([writes[0].Row], renamed).ConfigureAwait(false);
                bucket = response.LostAndFound;
                continue;
            }

            List<Write> sent = await SendAsync(writes, bucket, toLostAndFound: true).ConfigureAwait(false);
            (BucketRow? next, writes) = await FindMissingAsync(sent, bucket).ConfigureAwait(false);
            foreach (Write write in sent.Except(writes))
            {
                string text = $"{write.Note.Text} It is in the bucket {bucket.Name}.";
                RecordStored(write, new SiteNote(write.Note) { Text = text }, bucket);
            }

            bucket = next;
        }
    }

    private async Task<bool> CanKeepInAsync(BucketRow lostAndFound)
    {
        var query = new Query { GetBucket = new GetBucket { Name = lostAndFound.Name } };
        QueryResult local = await context.Store.QueryAsync(query, cancel).ConfigureAwait(false);
        return SettleRejoin.CanKeep(page.Bucket, lostAndFound, local.Bucket);
    }

    // The primary also acknowledges a null version that it has not stored because the bucket has a newer one.
    private async Task<(BucketRow? LostAndFound, Write[] Missing)> FindMissingAsync(List<Write> sent, BucketRow bucket)
    {
        BacklogVersion[] nullVersions = [.. sent.Select(write => write.Row).Where(row => row.Backlog.Slot is null)];
        (SiteResponse response, List<Write> rechecked) = await ClassifyAsync(nullVersions, bucket).ConfigureAwait(false);
        rechecked.RemoveAll(write => write.Note.Kind == SiteNoteKind.SiteNoteArrived);
        return (response.LostAndFound, [.. sent.Where(write => rechecked.Exists(one => one.Row == write.Row))]);
    }

    private async Task<(SiteResponse, List<Write>)> ClassifyAsync(IReadOnlyList<BacklogVersion> rows, BucketRow bucket)
    {
        if (rows.Count == 0)
            return (new SiteResponse(), []);

        var request = new JudgeWrites { Bucket = RejoinPass.SummaryOf(bucket) };
        request.Items.AddRange(rows.Select(row => new RejoinedWrite
        {
            Key = row.Backlog.Key,
            Slot = row.Backlog.Slot,
            Position = row.Version?.Position,
            DeleteMarker = row.Version is { DeleteMarker: true },
            Locked = row.Version is { LegalHold: true } or { Retention: not null },
        }));
        foreach ((RejoinedWrite write, BacklogVersion row) in request.Items.Zip(rows))
        {
            // What was written after the restore has never been sent, whatever the clocks say.
            bool isNew = view.Row.Origin != view.Origin && view.Row.Inbox is null && write.Position?.Place == view.Origin;
            if (scope != RejoinScope.Backlog && !isNew && row.Version is { } version)
                write.WrittenMs = scope == RejoinScope.Replicas ? -1 : version.ModifiedMs;
        }

        SiteResponse response = await context.CallAsync(view, new SiteCall { Judge = request }, cancel).ConfigureAwait(false);
        return (response, [.. rows.Zip(response.Verdicts, (row, verdict) => new Write(row, new SiteNote(verdict)
        {
            VersionId = (row.Version ?? row.Backlog.Removed) is { } version ? VersionId.Format(version) : "",
            TimeMs = row.Backlog.SinceMs,
        }))]);
    }

    // Returns the writes that the primary has stored.
    private async Task<List<Write>> SendAsync(Write[] writes, BucketRow? target, bool toLostAndFound)
    {
        if (writes.Length == 0 || target is null)
            return [];

        ReplicationView stream = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, view.ReadMs);
        (stream.Head.Target, stream.Head.Uid, stream.Head.Era) = (target.Name, target.Uid, primary.Era);
        (stream.Head.Versioned, stream.Head.ObjectLock) = (target.Versioning != Versioning.Off, target.ObjectLock);
        (stream.Head.UntilMs, stream.Head.Peer) = (0, null);

        List<BacklogVersion> rows = [];
        foreach (Write write in writes)
        {
            BacklogVersion row = OfferOf(write.Row, toLostAndFound ? target.Owner : null);
            if (await RewrapKmsKeyAsync(row.Version, write).ConfigureAwait(false))
                rows.Add(row);
        }

        var peer = new PeerTarget(context.Store, context.Open(stream.Remote), context.Keys);
        DeliveryResult sent = await peer.DeliverAsync(stream, rows, cancel).ConfigureAwait(false);
        List<Write> delivered = [];
        foreach (Write write in writes)
        {
            BacklogEntry entry = write.Row.Backlog;
            AcknowledgedEntry? outcome = sent.Rows.FirstOrDefault(row => row.Key == entry.Key && Equals(row.Slot, entry.Slot));
            if (outcome is { Error: null })
                delivered.Add(write);
            else if (outcome is not null)
                RecordFailure(write.Note, outcome.Error);
        }

        return delivered;
    }

    // The primary has this site's KMS keys by now, except below feature level 7 and with a Vault of its own. Then it wraps the
    // key anew, and if this site cannot unwrap that, the primary's copy replaces its own.
    private async Task<bool> RewrapKmsKeyAsync(VersionRow row, Write write)
    {
        if (row.InnerSeal is not { Kind: InnerSealKind.InnerSealKms } seal)
            return true;

        try
        {
            InnerSeal exported = await context.Keys.ExportAsync(seal.Clone(), view.Page.Remote, cancel).ConfigureAwait(false);
            var call = new SiteCall { Seal = exported, StoredKey = seal.Key };
            row.InnerSeal = (await context.CallAsync(view, call, cancel).ConfigureAwait(false)).Seal;
            bool isUsable = seal.Equals(row.InnerSeal)
                || (view.HasSafeRejoin && await context.CanUnwrapAsync(view, row.InnerSeal, cancel).ConfigureAwait(false));
            write.InnerKey = isUsable ? row.InnerSeal.Key : null;
            write.Note.Again |= !isUsable;
            return true;
        }
        catch (ReplicationException error) when (error.Error.Fault == ReplicationFaultKind.Key)
        {
            RecordFailure(write.Note, error.Error);
            return false;
        }
    }

    private static BacklogVersion OfferOf(BacklogVersion row, string? owner)
    {
        BacklogVersion offered = row.Clone();
        offered.Backlog.Removed = null;
        if (owner is null)
            return offered;

        offered.Version.Owner = owner;
        if (offered.Version.Attributes is { } attributes)
            (attributes.Acl, attributes.Grants) = ("", null);

        return offered;
    }

    private void RecordStored(Write write, SiteNote note, BucketRow? lostAndFound)
    {
        _notes.Add(note);
        if (view.HasSafeRejoin && write.InnerKey is { } key && (lostAndFound is not null || !key.IsEmpty))
            _kept[note] = new KeptWrite { LostAndFound = lostAndFound, InnerKey = key };
    }

    private void RecordFailure(SiteNote note, ReplicationError error)
    {
        if (primary.GivesUp)
            _notes.Add(new SiteNote(note) { Kind = SiteNoteKind.SiteNoteGivenUp, Text = error.Text, Again = true });
        else
            Problem = ReplicationError.Of(error.Fault, $"The rejoin cannot transfer {note.Bucket}/{note.Key}. {error.Text}").Text;
    }

    private sealed record Write(BacklogVersion Row, SiteNote Note)
    {
        /// <summary>As the primary has wrapped it. Empty without SSE-KMS, and null if this site cannot unwrap it.</summary>
        public ByteString? InnerKey { get; set; } = ByteString.Empty;

        public bool IsDeletion => Row.Version is null or { DeleteMarker: true };
    }
}
