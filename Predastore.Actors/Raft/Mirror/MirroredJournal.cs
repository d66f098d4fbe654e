using System.Collections.Concurrent;
using Predastore.Actors.Raft.Journal;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>The journal on all members. A write returns when each of them has it, or is dropped. Thread-safe.</summary>
internal sealed class MirroredJournal : IOrderedKv
{
    private readonly MirrorSet _set;
    private readonly IOrderedKvFactory _databases;
    private readonly OrderedKvOptions _options;
    private readonly ConcurrentDictionary<MirrorPlace, IOrderedKv> _copies = [];

    /// <summary>Opens the journal of each member, and makes them equal.</summary>
    public MirroredJournal(MirrorSet set, IOrderedKvFactory databases, OrderedKvOptions options)
    {
        (_set, _databases, _options) = (set, databases, options);
        lock (set.Gate)
        {
            set.Dropped += Close;
            try
            {
                Level();
            }
            catch
            {
                Dispose();
                throw;
            }
        }
    }

    public bool IsOpen { get; private set; } = true;

    public byte[]? Get(ReadOnlySpan<byte> key)
    {
        lock (_set.Gate)
        {
            using IKvView view = View();
            return view.Get(key);
        }
    }

    public void Write(KvBatch batch, bool sync) => _set.Each(place =>
    {
        _copies[place].Write(batch, sync);
        // Open files go on taking writes after their folder is gone.
        if (sync && _set.Members.Count > 1 && !_set.Disk.Exists(RocksKvFactory.MarkOf(place[MirrorFiles.Journal])))
            throw new IOException($"{place.Folder} has disappeared");
    });

    public void Flush() => _set.Each(place => _copies[place].Flush());

    public IKvView View()
    {
        lock (_set.Gate)
        {
            MirrorPlace place = _set.Primary;
            return new GuardedView(_copies[place].View(), error => MirrorDatabases.Failed(_set, place, error));
        }
    }

    /// <summary>Gives a place that is about to become a member the journal. Another thread holds the gate meanwhile.</summary>
    public void CopyTo(MirrorPlace place)
    {
        IOrderedKv copy = _databases.Open(place[MirrorFiles.Journal], _options);
        try
        {
            Match(_copies[_set.Primary], copy);
            MirrorFiles.Copy(_set.Disk, Path.Combine(MirrorFiles.Journal, JournalEnd.FileName), _set.Primary, place);
            _copies[place] = copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    /// <summary>Closes the journal of a place that is no member, as soon as the place answers.</summary>
    public void Close(MirrorPlace place) => place.Start(() =>
    {
        if (_copies.TryRemove(place, out IOrderedKv? copy))
            copy.Dispose();
    });

    public void Dispose()
    {
        lock (_set.Gate)
        {
            IsOpen = false;
            _set.Dropped -= Close;
            foreach (MirrorPlace place in _set.Members)
            {
                if (_copies.TryRemove(place, out IOrderedKv? copy))
                    copy.Dispose();
            }
        }
    }

    // A crash may leave the last batch on some members only. A member that lacks more was set back, and so was its state.
    private void Level()
    {
        var batches = new ConcurrentDictionary<MirrorPlace, long>();
        var isMarked = new ConcurrentDictionary<MirrorPlace, bool>();
        _set.Each(place =>
        {
            IOrderedKv copy = _copies[place] = _databases.Open(place[MirrorFiles.Journal], _options);
            batches[place] = JournalRows.BatchesOf(copy.Get(JournalRows.BatchesKey));
            isMarked[place] = copy.Get(JournalRows.MarkerKey) is not null;
        });
        long most = _set.Members.Max(place => batches[place]);
        foreach (MirrorPlace place in _set.Members.Where(place => batches[place] < most - 1))
            _set.Drop(place, $"the journal in {place.Folder} is older than the others");

        MirrorPlace source = _set.Members.MaxBy(place => (batches[place], isMarked[place]))!;
        try
        {
            // Damage of the source must not be blamed on the others, so read it alone first.
            if (_set.Members.Count > 1)
                Match(_copies[source], _copies[source]);
        }
        catch (KvException error)
        {
            throw MirrorDatabases.Failed(_set, source, error);
        }

        _set.Each(place =>
        {
            if (place != source)
                Match(_copies[source], _copies[place]);
        });
    }

    // One batch, so that a crash leaves the journal as it was, or equal.
    private static void Match(IOrderedKv source, IOrderedKv target)
    {
        var batch = new KvBatch();
        using (IKvView sourceView = source.View(), targetView = target.View())
        using (IKvCursor wanted = sourceView.Cursor(), has = targetView.Cursor())
        {
            wanted.Seek([]);
            has.Seek([]);
            while (wanted.Valid || has.Valid)
            {
                int order = !has.Valid ? -1 : !wanted.Valid ? 1 : wanted.Key.SequenceCompareTo(has.Key);
                if (order > 0)
                    batch.Delete(has.Key);
                else if (order < 0 || !wanted.Value.SequenceEqual(has.Value))
                    batch.Put(wanted.Key, wanted.Value);
                if (order <= 0)
                    wanted.Next();
                if (order >= 0)
                    has.Next();
            }
        }

        if (batch.Count > 0)
            target.Write(batch, sync: true);
    }
}
