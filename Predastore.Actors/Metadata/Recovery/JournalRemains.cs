using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>The entries that can still be read from a journal. Those of a damaged journal may have gaps.</summary>
internal sealed class JournalRemains
{
    private readonly SortedList<ulong, Entry> _entries = [];

    /// <summary>Reads a journal.</summary>
    /// <param name="directory">A scratch copy, because reading a damaged journal changes its files.</param>
    /// <param name="initial">The first configuration of the group, if it is known.</param>
    public JournalRemains(string directory, Membership? initial)
    {
        Members = initial ?? Membership.Empty;
        try
        {
            JournalFold fold = JournalCheck.Read(directory, initial);
            RaftLog log = fold.State.Log;
            (Base, Folder, Members) = (new LogPosition(log.BaseIndex, log.BaseTerm), fold.Folder, log.Membership);
            Add(log.Slice(log.BaseIndex + 1, log.LastIndex, long.MaxValue));
        }
        catch (KvException error) when (error.Failure == KvFailure.Damaged)
        {
            Damage = error.Message;
            foreach (JournalEvent saved in ReadableEvents(directory))
            {
                if (saved.Installed is { } start)
                    (Base, Folder, Members) = (new(start.Index, start.Term), start.Folder, Membership.From(start.Configuration));
                Add(saved.Entries);
            }
        }
    }

    /// <summary>Null if the journal is complete.</summary>
    public string? Damage { get; }

    /// <summary>The entry before its first.</summary>
    public LogPosition Base { get; }

    public LogPosition Last => _entries.Values is [.., var last] && last.Index > Base.Index ? PositionOf(last) : Base;

    /// <summary>The name that it has for its state.</summary>
    public string Folder { get; } = "";

    public Membership Members { get; }

    public static LogPosition PositionOf(Entry entry) => new(entry.Index, entry.Term);

    public Entry? At(ulong index) => _entries.GetValueOrDefault(index);

    /// <summary>The entries that continue a state, up to the first gap.</summary>
    public IEnumerable<Entry> After(LogPosition state)
    {
        if (_entries.TryGetValue(state.Index, out Entry? same) && same.Term != state.Term)
            yield break;
        for (; _entries.TryGetValue(state.Index + 1, out Entry? next) && next.Term >= state.Term; state = PositionOf(next))
            yield return next;
    }

    /// <summary>When the last command up to an entry was proposed, in Unix milliseconds; 0 if that is not known.</summary>
    public long TimeMsAt(ulong index) => _entries.Values.Reverse()
        .Where(entry => entry.Index <= index && entry.Kind == EntryKind.EntryCommand)
        .Select(entry => Command.Parser.ParseFrom(entry.Data).TimeMs).FirstOrDefault(time => time != 0);

    // A rebuilt database has the logs and tables that a bad manifest hides, but drops a whole table for one bad block.
    private static IEnumerable<JournalEvent> ReadableEvents(string directory)
    {
        SortedDictionary<long, byte[]> rows = [];
        var events = new KeyGap(
            JournalRows.EventKey(RaftActor.JournalId, 0), JournalRows.EventKey(RaftActor.JournalId, long.MaxValue));
        ReadableRows.Try(() => Read(RocksReader.Open(directory)));
        ReadableRows.Try(() => Read(RocksReader.OpenRebuilt(directory)));
        return rows.Values.Select(row => JournalEvent.Parser.ParseFrom(JournalRows.PayloadOf(row)));

        void Read(RocksReader? view)
        {
            using (view)
            {
                if (view is not null)
                    ReadableRows.Read(view, events, (key, value) => rows[JournalRows.SequenceOf(key)] = value);
            }
        }
    }

    // An entry replaces the one with its index, and all that followed that.
    private void Add(IEnumerable<Entry> entries)
    {
        foreach (Entry entry in entries)
        {
            while (_entries.Keys is [.., var last] && last >= entry.Index)
                _entries.RemoveAt(_entries.Count - 1);
            _entries.Add(entry.Index, entry);
        }
    }
}
