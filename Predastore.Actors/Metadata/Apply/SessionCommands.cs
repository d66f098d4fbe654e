using System.Buffers.Binary;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Sessions, write ids and kept results (exactly-once retries and the orphan rule rest on these).</summary>
internal readonly struct SessionCommands(MetadataWriter rows, ulong index)
{
    /// <summary>Closed sessions kept for each node and kind, with their results, for retries that come late.</summary>
    private const int ClosedSessionsKept = 16;

    /// <summary>
    /// The most kept results that one command deletes. An upload that takes hours leaves millions of results. If they were
    /// deleted at once, every other command would wait on every replica.
    /// </summary>
    private const int ResultsDeletedMax = 20_000;

    private const ulong NoRead = ulong.MaxValue;

    /// <summary>Null if a write of this id may be applied; else the definite refusal.</summary>
    public CommandResult? Refusal(ulong writeId)
    {
        if (Planted.Has(PlantedBug.ClosedSessionApplied)) return null;
        uint id = (uint)(writeId >> 32);
        SessionRow? session = rows.Peek(KeySchema.Session(id), SessionRow.Parser);
        if (session is null || session.Closed) return Refuse(ResultCode.ResultSessionClosed, $"session {id} is closed");
        return (uint)writeId < session.Low
            ? Refuse(ResultCode.ResultBelowLow, $"write ids below {session.Low} are decided")
            : null;
    }

    public CommandResult Open(OpenSession open)
    {
        List<SessionRow> own = rows.Sessions().FindAll(s => s.Node == open.Node && s.Kind == open.Kind);

        // A nonce names one session for ever: a delayed copy of this command must not close a newer session.
        if (!open.Nonce.IsEmpty && own.Find(s => s.Nonce == open.Nonce) is { } same)
        {
            return same.Closed
                ? Refuse(ResultCode.ResultSessionClosed, "the session of this nonce is closed: open one with a new nonce")
                : new CommandResult { Session = same.Id };
        }

        uint id = ++rows.Counters().LastSession;
        var session = new SessionRow
        {
            Id = id,
            Node = open.Node,
            Kind = open.Kind,
            Nonce = open.Nonce,
            Epoch = open.Epoch,
            OldestRead = index,
            Opened = index,
            Reported = index,
        };
        foreach (SessionRow older in own)
        {
            session.Forgotten.AddRange(older.Forgotten);
            older.Forgotten.Clear();

            // A restart must not end the wait for the node's metadata copies.
            if (older is { Closed: false, Pins.HasCopied: true }) session.Pins = new Pins { Copied = older.Pins.Copied };
            (older.Closed, older.Pins) = (true, null);
            rows.PutSession(older);
        }

        foreach (SessionRow forgotten in own.SkipLast(ClosedSessionsKept))
        {
            rows.Delete(KeySchema.Session(forgotten.Id));
            session.Forgotten.Add(forgotten.Id);
        }

        rows.PutSession(session);
        return new CommandResult { Session = id };
    }

    public CommandResult Report(ReportSession report)
    {
        SessionRow? session = rows.Session(report.Session);
        if (session is null || session.Closed)
            return Refuse(ResultCode.ResultSessionClosed, $"session {report.Session} is closed");
        int left = ResultsDeletedMax;

        // Nearly every write id has a result, so a search would save nothing.
        if (report.Low - session.Low <= ResultsDeletedMax && session.Forgotten.Count == 0)
        {
            for (; session.Low < report.Low; session.Low++)
                rows.Delete(KeySchema.Result(((ulong)session.Id << 32) | session.Low));
        }

        if (report.Low > session.Low) session.Low = DeleteResults(session.Id, session.Low, report.Low, ref left);
        while (session.Forgotten.Count > 0 && DeleteResults(session.Forgotten[0], 0, uint.MaxValue, ref left) == uint.MaxValue)
            session.Forgotten.RemoveAt(0);
        session.Epoch = Math.Max(session.Epoch, report.Epoch);

        // With no read open, one may have begun since the report was made; it reads at or after the report before this one.
        session.OldestRead = report.OldestRead == NoRead ? session.Reported : report.OldestRead;
        session.Pins = report.Pins;
        session.Reported = index;
        session.Renewals++;
        rows.PutSession(session);
        return new CommandResult { Session = session.Id };
    }

    public CommandResult Close(CloseSession close)
    {
        SessionRow? session = rows.Session(close.Session);
        if (session is null || session.Closed) return Ok();
        if (session.Renewals != close.ExpectedRenewals)
            return Refuse(ResultCode.ResultConflict, "the session was renewed meanwhile");
        (session.Closed, session.Pins) = (true, null);
        rows.PutSession(session);
        return Ok();
    }

    // From a counter on, inclusive, to another, exclusive. Returns the first counter whose result may still be there.
    // To begin where the last deletion ended spares the walk over what it left behind in the database.
    private uint DeleteResults(uint session, uint from, uint to, ref int left)
    {
        byte[] prefix = KeySchema.Results(session);
        using IKvCursor cursor = rows.View.CursorBefore(KeySchema.After(prefix));
        byte[] first = KeySchema.Result(((ulong)session << 32) | from);
        for (cursor.Seek(first); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            uint counter = BinaryPrimitives.ReadUInt32BigEndian(cursor.Key[5..]);
            if (counter >= to) return to;
            if (left == 0) return counter;
            rows.Delete(cursor.Key.ToArray());
            left--;
        }

        return to;
    }
}
