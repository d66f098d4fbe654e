using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>What a former primary offers in a rejoin.</summary>
internal enum RejoinScope
{
    /// <summary>Writes that the primary may never have had.</summary>
    Backlog,

    /// <summary>All its versions. Their age says whether the primary has had them.</summary>
    Everything,

    /// <summary>The versions of a standby, which the primary has all had.</summary>
    Replicas,
}

/// <summary>Brings some due rows of one bucket from a former primary to where the primary wants them.</summary>
internal sealed class RejoinBatch(
    SiteParts parts, SiteView view, SiteState primary, QueryResult page, RejoinScope scope, CancellationToken cancel)
{
    private readonly List<SiteNote> _notes = [];

    /// <summary>Why a version was not brought; empty if nothing failed.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>Notes of versions that both sites had all along. They would swamp the report.</summary>
    public HashSet<SiteNote> Unchanged { get; } = [];

    /// <returns>A note for each row that is done.</returns>
    public async Task<IReadOnlyList<SiteNote>> BringAsync()
    {
        (SiteResponse answer, List<Write> writes) = await JudgeAsync(page.Links.Versions).ConfigureAwait(false);
        ILookup<SiteNoteKind, Write> kinds = writes.ToLookup(write => write.Note.Kind);
        _notes.AddRange(writes.Where(write => write.Note.Kind is SiteNoteKind.SiteNoteUndone or SiteNoteKind.SiteNoteDeletedSince
            || write is { Note.Kind: SiteNoteKind.SiteNoteArrived, IsDeletion: true }).Select(write => write.Note));

        // A version that has arrived is offered too, because its tags or locks may be newer here.
        Write[] merging =
            [.. kinds[SiteNoteKind.SiteNoteMerged], .. kinds[SiteNoteKind.SiteNoteArrived].Where(one => !one.IsDeletion)];
        List<Write> merged = await SendAsync(merging, answer.Bucket, isLost: false).ConfigureAwait(false);

        // A client of the primary may have taken a null slot meanwhile. Then the next pass copies the version to lost and found.
        (_, List<Write> slots) = await JudgeAsync([.. merged.Select(write => write.Row).Where(row => row.Backlog.Slot is null)])
            .ConfigureAwait(false);
        foreach (Write write in merged)
        {
            if (!slots.Exists(slot => slot.Row == write.Row && slot.Note.Kind != SiteNoteKind.SiteNoteArrived))
                _notes.Add(new SiteNote(write.Note) { Kind = SiteNoteKind.SiteNoteMerged });
        }

        foreach (Write write in await SendAsync([.. kinds[SiteNoteKind.SiteNoteLostAndFound]], answer.LostAndFound, isLost: true)
            .ConfigureAwait(false))
            _notes.Add(new SiteNote(write.Note) { Text = $"{write.Note.Text} It is in the bucket {answer.LostAndFound.Name}." });

        Unchanged.UnionWith(
            from write in kinds[SiteNoteKind.SiteNoteArrived]
            where write is { Row.Backlog.Again: > 0, Note.Again: false }
            select write.IsDeletion ? write.Note : new SiteNote(write.Note) { Kind = SiteNoteKind.SiteNoteMerged });
        return _notes;
    }

    private async Task<(SiteResponse, List<Write>)> JudgeAsync(IReadOnlyList<BacklogVersion> rows)
    {
        if (rows.Count == 0)
            return (new SiteResponse(), []);

        var judge = new JudgeWrites { Bucket = RejoinWork.Outline(page.Bucket) };
        judge.Items.AddRange(rows.Select(row => new RejoinedWrite
        {
            Key = row.Backlog.Key,
            Slot = row.Backlog.Slot,
            Position = row.Version?.Position,
            DeleteMarker = row.Version is { DeleteMarker: true },
            Locked = row.Version is { LegalHold: true } or { Retention: not null },
        }));
        foreach ((RejoinedWrite write, BacklogVersion row) in judge.Items.Zip(rows))
        {
            // What was written after the restore has never been sent, whatever the clocks say.
            bool isNew = view.Row.Origin != view.Origin && view.Row.Inbox is null && write.Position?.Place == view.Origin;
            if (scope != RejoinScope.Backlog && !isNew && row.Version is { } version)
                write.WrittenMs = scope == RejoinScope.Replicas ? -1 : version.ModifiedMs;
        }

        SiteResponse answer = await parts.CallAsync(view, new SiteCall { Judge = judge }, cancel).ConfigureAwait(false);
        return (answer, [.. rows.Zip(answer.Verdicts, (row, verdict) => new Write(row, new SiteNote(verdict)
        {
            VersionId = (row.Version ?? row.Backlog.Removed) is { } version ? VersionId.Format(version) : "",
            TimeMs = row.Backlog.SinceMs,
        }))]);
    }

    // Returns those that have arrived.
    private async Task<List<Write>> SendAsync(Write[] writes, BucketRow? target, bool isLost)
    {
        if (isLost && Planted.Has(PlantedBug.LostWriteNotCopied))
            return [.. writes];
        if (writes.Length == 0 || target is null)
            return [];

        ReplicationView link = ReplicationView.Of(page, page.Links.Links[0], page.Bucket, view.ReadMs);
        (link.Head.Target, link.Head.Uid, link.Head.Era) = (target.Name, target.Uid, primary.Era);
        (link.Head.Versioned, link.Head.ObjectLock) = (target.Versioning != Versioning.Off, target.ObjectLock);
        (link.Head.UntilMs, link.Head.Peer) = (0, null);

        List<BacklogVersion> rows = [];
        foreach (Write write in writes)
        {
            BacklogVersion row = Offered(write.Row, isLost ? target.Owner : null);
            if (await ResealAsync(row.Version, write.Note).ConfigureAwait(false))
                rows.Add(row);
        }

        Delivered sent = await new PeerTarget(parts.Store, parts.Open(link.Remote), parts.Keys).DeliverAsync(link, rows, cancel)
            .ConfigureAwait(false);
        List<Write> arrived = [];
        foreach (Write write in writes)
        {
            BacklogEntry due = write.Row.Backlog;
            AcknowledgedEntry? outcome = sent.Rows.FirstOrDefault(row => row.Key == due.Key && Equals(row.Slot, due.Slot));
            if (outcome is { Error: null })
                arrived.Add(write);
            else if (outcome is not null)
                Fail(write.Note, outcome.Error);
        }

        return arrived;
    }

    // The keyrings may differ by now. If the seals then differ, the copy here must make way for that of the primary.
    private async Task<bool> ResealAsync(VersionRow row, SiteNote note)
    {
        if (row.InnerSeal is not { Kind: InnerSealKind.InnerSealKms } seal)
            return true;

        try
        {
            InnerSeal exported = await parts.Keys.ExportAsync(seal.Clone(), view.Page.Remote, cancel).ConfigureAwait(false);
            var call = new SiteCall { Seal = exported };
            row.InnerSeal = (await parts.CallAsync(view, call, cancel).ConfigureAwait(false)).Seal;
            note.Again |= !seal.Equals(row.InnerSeal);
            return true;
        }
        catch (ReplicationException error) when (error.Error.Fault == ReplicationFaultKind.Key)
        {
            Fail(note, error.Error);
            return false;
        }
    }

    private static BacklogVersion Offered(BacklogVersion row, string? owner)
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

    private void Fail(SiteNote note, ReplicationError error)
    {
        if (primary.GivesUp)
            _notes.Add(new SiteNote(note) { Kind = SiteNoteKind.SiteNoteGivenUp, Text = error.Text, Again = true });
        else
            Problem = ReplicationError.Of(error.Fault, $"The rejoin cannot bring {note.Bucket}/{note.Key}. {error.Text}").Text;
    }

    private sealed record Write(BacklogVersion Row, SiteNote Note)
    {
        public bool IsDeletion => Row.Version is null or { DeleteMarker: true };
    }
}
