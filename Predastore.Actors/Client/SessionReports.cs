using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Client;

/// <summary>What became of a session's command.</summary>
internal enum SessionStep
{
    /// <summary>The open session was reported.</summary>
    Reported,

    /// <summary>A session is open and published.</summary>
    Opened,

    /// <summary>The session was closed by others: a new one is to be opened at once.</summary>
    Closed,

    /// <summary>No session was opened.</summary>
    Refused,
}

/// <summary>Decides which command a process's write session needs next, and what its answer means. Not thread-safe.</summary>
/// <param name="settings">The session.</param>
/// <param name="resultsPiledUp">Becomes <see cref="WriteSession.ResultsPiledUp"/> of each session.</param>
internal sealed class SessionReports(SessionSettings settings, Action? resultsPiledUp = null)
{
    // A session learns a log index from one report, and passes it on in the next.
    private const int ReportsAfterChange = 2;

    // A quarter of the time after which a silent session is closed.
    private const int QuietTurnsMax = 8;

    // A nonce names one session for ever, so each session gets a new one. A delayed copy of the opening command then returns the same session and
    // opens no other.
    private byte[] _nonce = Entropy.NewGuid().ToByteArray();
    private (ulong Changes, uint Low, ulong Epoch, ulong? Copied) _seen;
    private int _quietTurns;
    private uint _sentLow;

    /// <summary>
    /// False if a report can be left out, because nobody waits for it. Each report is an entry of the log, and so a sync on every replica. The
    /// caller asks at every <see cref="SessionActor.ReportInterval"/>, and whenever the session has many results.
    /// </summary>
    public bool IsDue()
    {
        if (settings.Holder.Current is not { Closed: false, Spent: false, OpenReads: 0, HasManyResults: false } session
            || settings.Metadata.News is not { HasGarbage: false } news)
        {
            _quietTurns = 0;
            return true;
        }

        (ulong, uint, ulong, ulong?) now = (news.Changes, session.Low, settings.Epoch(), settings.Copied());
        (_seen, _quietTurns) = (now, now == _seen ? _quietTurns + 1 : 0);
        return _quietTurns < ReportsAfterChange || _quietTurns % QuietTurnsMax == 0;
    }

    /// <summary>The next command, and the session it reports; null if it opens one.</summary>
    public (Command Command, WriteSession? Session) Next()
        => settings.Holder.Current is { Closed: false, Spent: false } open ? (Report(open), open) : (Open(), null);

    /// <summary>Says that the command given last got no definite answer, so that it is sent again.</summary>
    public void Fail() => _seen = default;

    /// <summary>Takes a definite answer to the command given last.</summary>
    public SessionStep Take(WriteSession? session, CommandResult result)
    {
        if (session is not null)
        {
            if (result.Code == ResultCode.ResultOk)
            {
                session.Advance(result.Index);
                session.MarkReported(_sentLow);
                return SessionStep.Reported;
            }

            session.MarkClosed();
            return SessionStep.Closed;
        }

        if (result.Code != ResultCode.ResultOk)
        {
            // The session of this nonce is already closed. With the same nonce the answer would never change, so use a new one.
            if (result.Code == ResultCode.ResultSessionClosed)
                RenewNonce();
            return SessionStep.Refused;
        }

        settings.Holder.Current = new WriteSession(result.Session, result.Index, FirstCounter())
        {
            ResultsPiledUp = resultsPiledUp,
        };
        RenewNonce();
        return SessionStep.Opened;
    }

    // Write ids name shards. Metadata that was rolled back or cloned gives a session id out a second time until a disk has
    // shown that, so each session counts from a random place in the lower half.
    private uint FirstCounter()
        => Planted.Has(PlantedBug.WriteIdsReused) ? 1 : 1 + (BinaryPrimitives.ReadUInt32BigEndian(_nonce) >> 1);

    private void RenewNonce()
    {
        if (!Planted.Has(PlantedBug.NonceKept))
            _nonce = Entropy.NewGuid().ToByteArray();
    }

    private Command Open() => new()
    {
        OpenSession = new OpenSession
        {
            Node = settings.Node,
            Kind = settings.Kind,
            Nonce = ByteString.CopyFrom(_nonce),
            Epoch = settings.Epoch(),
            Version = FeatureLevels.Version,
            LevelMin = FeatureLevels.Min,
            LevelMax = FeatureLevels.Max,
        },
    };

    private Command Report(WriteSession session)
    {
        _sentLow = session.Low;
        var report = new ReportSession { Session = session.Id, Low = _sentLow, Epoch = settings.Epoch() };
        if (settings.FeatureLevel() < Feature.Pins)
        {
            report.OldestRead = session.OldestRead;
            return new Command { ReportSession = report };
        }

        (report.OldestRead, report.Pins) = session.ReportReads();
        if (settings.Copied() is { } copied)
            (report.Pins ??= new()).Copied = copied;
        var command = new Command { ReportSession = report };
        command.FeatureLevel = CommandLevel.Of(command);
        return command;
    }
}
