using Predastore.Shards;
using System.Buffers.Binary;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <content>Sessions, write ids and kept results (exactly-once retries and the orphan rule rest on these).</content>
internal sealed partial class CommandApplier
{
    /// <summary>Closed sessions kept for each node and kind, with their results, for retries that come late.</summary>
    private const int ClosedSessionsKept = 16;

    /// <summary>
    /// The most kept results that one command deletes. An upload that takes hours leaves millions of results. If they were deleted at once, every
    /// other command would wait on every replica.
    /// </summary>
    private const int ResultsDeletedMax = 20_000;

    private const ulong NoRead = ulong.MaxValue;

    /// <summary>Null if a write of this id may be applied; else the definite refusal.</summary>
    private CommandResult? SessionRefusal(ulong writeId)
    {
        if (Planted.Has(PlantedBug.ClosedSessionApplied)) return null;
        uint id = (uint)(writeId >> 32);
        SessionRow? session = _rows.Session(id);
        if (session is null || session.Closed) return Refuse(ResultCode.ResultSessionClosed, $"session {id} is closed");
        return (uint)writeId < session.Low ? Refuse(ResultCode.ResultBelowLow, $"write ids below {session.Low} are decided") : null;
    }

    private CommandResult Open(OpenSession open)
    {
        List<SessionRow> own = _rows.Sessions().FindAll(s => s.Node == open.Node && s.Kind == open.Kind);

        // A nonce names one session for ever: a delayed copy of this command must not close a newer session.
        if (!open.Nonce.IsEmpty && own.Find(s => s.Nonce == open.Nonce) is { } same)
        {
            return same.Closed
                ? Refuse(ResultCode.ResultSessionClosed, "the session of this nonce is closed: open one with a new nonce")
                : new CommandResult { Session = same.Id };
        }

        uint id = ++_rows.Counters().LastSession;
        var session = new SessionRow
        {
            Id = id,
            Node = open.Node,
            Kind = open.Kind,
            Nonce = open.Nonce,
            Epoch = open.Epoch,
            OldestRead = _index,
            Opened = _index,
            Reported = _index,
        };
        foreach (SessionRow older in own)
        {
            session.Forgotten.AddRange(older.Forgotten);
            older.Forgotten.Clear();
            older.Closed = true;
            _rows.PutSession(older);
        }

        foreach (SessionRow forgotten in own.SkipLast(ClosedSessionsKept))
        {
            _rows.Delete(KeySchema.Session(forgotten.Id));
            session.Forgotten.Add(forgotten.Id);
        }

        _rows.PutSession(session);
        return new CommandResult { Session = id };
    }

    private CommandResult Report(ReportSession report)
    {
        SessionRow? session = _rows.Session(report.Session);
        if (session is null || session.Closed) return Refuse(ResultCode.ResultSessionClosed, $"session {report.Session} is closed");
        int left = ResultsDeletedMax;
        if (report.Low > session.Low) session.Low = DeleteResults(session.Id, session.Low, report.Low, ref left);
        while (session.Forgotten.Count > 0 && DeleteResults(session.Forgotten[0], 0, uint.MaxValue, ref left) == uint.MaxValue)
            session.Forgotten.RemoveAt(0);
        session.Epoch = Math.Max(session.Epoch, report.Epoch);

        // With no read open, one may have begun since the report was made; it reads at or after the report before this one.
        session.OldestRead = report.OldestRead == NoRead ? session.Reported : report.OldestRead;
        session.Reported = _index;
        session.Renewals++;
        _rows.PutSession(session);
        return new CommandResult { Session = session.Id };
    }

    private CommandResult Close(CloseSession close)
    {
        SessionRow? session = _rows.Session(close.Session);
        if (session is null || session.Closed) return Ok();
        if (session.Renewals != close.ExpectedRenewals) return Refuse(ResultCode.ResultConflict, "the session was renewed meanwhile");
        session.Closed = true;
        _rows.PutSession(session);
        return Ok();
    }

    // From a counter on, inclusive, to another, exclusive. Returns the first counter whose result may still be there. To begin where the last
    // deletion ended spares the walk over what it left behind in the database.
    private uint DeleteResults(uint session, uint from, uint to, ref int left)
    {
        byte[] prefix = KeySchema.Results(session);
        using IKvCursor cursor = _rows.View.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(KeySchema.Result(((ulong)session << 32) | from)); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            uint counter = BinaryPrimitives.ReadUInt32BigEndian(cursor.Key[5..]);
            if (counter >= to) return to;
            if (left == 0) return counter;
            _rows.Delete(cursor.Key.ToArray());
            left--;
        }

        return to;
    }
}
