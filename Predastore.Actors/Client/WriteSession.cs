using Predastore.Actors.Metadata;

namespace Predastore.Actors.Client;

/// <summary>
/// A writer's registration in Raft, as its own process sees it: which write ids are still undecided and which reads are still open.
/// What it reports (<see cref="Low"/>, <see cref="OldestRead"/>) lets others delete safely without a clock. Thread-safe.
/// </summary>
/// <param name="id">Session id.</param>
/// <param name="openedAt">Log index at which it was opened: the first floor of its reads.</param>
/// <param name="first">Its first counter.</param>
/// <param name="time">Measures how long clients wait.</param>
public sealed class WriteSession(uint id, ulong openedAt, uint first = 1, TimeProvider? time = null)
{
    /// <summary>Undecided write ids at once. More are refused, because each holds a request.</summary>
    public const int OpenWritesMax = 4096;

    /// <summary>
    /// Open a new session once the counter reaches this value. The remaining numbers last for as long as the metadata group may be out of reach.
    /// </summary>
    public const uint SpentFrom = 0xF000_0000;

    /// <summary>Kept results that one report certainly deletes. It must not exceed the limit of the state machine.</summary>
    public const uint ResultsPerReport = 10_000;

    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();
    private readonly SortedSet<uint> _undecided = [];
    private readonly HashSet<OpenRead> _reads = [];
    private int _pausedReads;
    private uint _next = first;
    private uint _resultsFrom = first;
    private long _waitingSince;
    private TimeSpan _waited;
    private ulong _floor = openedAt;
    private ulong _reportedFloor;
    private volatile bool _closed;

    /// <summary>Session id.</summary>
    public uint Id { get; } = id;

    /// <summary>Called when a decision has made <see cref="HasManyResults"/> true. It must not block.</summary>
    public Action? ResultsPiledUp { get; init; }

    /// <summary>True if the metadata may keep enough results of decided writes to fill a report.</summary>
    public bool HasManyResults
    {
        get
        {
            lock (_lock)
                return FillsReport;
        }
    }

    /// <summary>True once Raft rejected a command of it: nothing of it will ever be applied again.</summary>
    public bool Closed => _closed;

    /// <summary>True once its write ids run out, and another session has to follow.</summary>
    public bool Spent
    {
        get
        {
            lock (_lock)
                return _next >= SpentFrom;
        }
    }

    /// <summary>Every counter below this one is decided.</summary>
    public uint Low
    {
        get
        {
            lock (_lock)
                return FirstUndecided;
        }
    }

    /// <summary>
    /// No open read, and no read begun from now on, looks at an index below this one.
    /// </summary>
    public ulong OldestRead
    {
        get
        {
            lock (_lock)
                return _reads.Count > 0 ? _reads.Min(read => read.Index) : _floor;
        }
    }

    /// <summary>The highest log index that this session knows to be committed.</summary>
    public ulong Floor
    {
        get
        {
            lock (_lock)
                return _floor;
        }
    }

    /// <summary>Reads open now.</summary>
    public int OpenReads
    {
        get
        {
            lock (_lock)
                return _reads.Count;
        }
    }

    /// <summary>For how long, in all, at least one write was open, or one read that was not paused.</summary>
    public TimeSpan Waited
    {
        get
        {
            lock (_lock)
                return IsIdle ? _waited : _waited + _time.GetElapsedTime(_waitingSince);
        }
    }

    /// <summary>Takes a fresh write id: session 4 || counter 4.</summary>
    /// <exception cref="StoreException">The session is closed, full or used up; a new one is on its way.</exception>
    public ulong Allocate()
    {
        lock (_lock)
        {
            if (_closed || _next == uint.MaxValue)
                throw new StoreException(StoreFailure.Unavailable, "The write session is closed; a new one is being opened.");
            if (_undecided.Count >= OpenWritesMax)
                throw new StoreException(StoreFailure.Busy, $"This node is already handling {OpenWritesMax} writes.");
            uint counter = _next++;
            Begin();
            _undecided.Add(counter);
            return ((ulong)Id << 32) | counter;
        }
    }

    /// <summary>Marks a write id as committed, rejected, or never to be proposed.</summary>
    public void Decide(ulong writeId)
    {
        lock (_lock)
        {
            bool wasDue = FillsReport;
            if (_undecided.Remove((uint)writeId))
                End();
            if (wasDue || !FillsReport)
                return;
        }

        ResultsPiledUp?.Invoke();
    }

    /// <summary>Says that a report with this <see cref="Low"/> was applied, and has deleted the oldest results below it.</summary>
    public void MarkReported(uint low)
    {
        lock (_lock)
            _resultsFrom = (uint)Math.Min(low, (long)_resultsFrom + ResultsPerReport);
    }

    /// <summary>Marks the session as closed in Raft.</summary>
    public void MarkClosed() => _closed = true;

    /// <summary>Raises the floor to an index that this process knows to be applied. Later linearizable reads see at least that state.</summary>
    public void Advance(ulong index)
    {
        lock (_lock)
            _floor = Math.Max(_floor, index);
    }

    /// <summary>Registers a read before its query is sent.</summary>
    public OpenRead BeginRead()
    {
        lock (_lock)
        {
            Begin();
            var read = new OpenRead(_floor);
            _reads.Add(read);
            return read;
        }
    }

    /// <summary>Says whether a read waits for its client. That time is no reason to slow down repairs.</summary>
    public void SetPaused(OpenRead read, bool isPaused)
    {
        lock (_lock)
        {
            if (read.IsPaused == isPaused || !_reads.Contains(read))
                return;
            Begin();
            read.IsPaused = isPaused;
            _pausedReads += isPaused ? 1 : -1;
            End();
        }
    }

    /// <summary>Ends a read.</summary>
    public void EndRead(OpenRead read)
    {
        lock (_lock)
        {
            if (!_reads.Remove(read))
                return;
            if (read.IsPaused)
                _pausedReads--;
            else
                End();
        }
    }

    /// <summary>
    /// The reads for the next report. Those that were already open at the previous report get pins. A report covers all reads
    /// that are open or begin later, so it stays safe if it is applied after a newer one.
    /// </summary>
    public (ulong OldestRead, Pins? Pins) ReportReads()
    {
        OpenRead[] reads;
        ulong floor, before;
        lock (_lock)
        {
            reads = [.. _reads];
            (floor, before, _reportedFloor) = (_floor, _reportedFloor, _floor);
        }

        return OpenRead.Summarize(reads, floor, longBefore: before + 1);
    }

    private uint FirstUndecided => _undecided.Count > 0 ? _undecided.Min : _next;

    private bool FillsReport => FirstUndecided - _resultsFrom >= ResultsPerReport;

    private bool IsIdle => _undecided.Count + _reads.Count == _pausedReads;

    private void Begin()
    {
        if (IsIdle)
            _waitingSince = _time.GetTimestamp();
    }

    private void End()
    {
        if (IsIdle)
            _waited += _time.GetElapsedTime(_waitingSince);
    }
}
