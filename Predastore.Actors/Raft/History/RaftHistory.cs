using System.Collections.Immutable;
using Akka.Event;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.History;

/// <summary>
/// Committed entries that the journal has dropped, in files without a gap. A leader sends them to a replica that is behind. They
/// are a cache: after a failure the files that cannot help any more are deleted, and that replica needs a snapshot. One thread at
/// a time calls <see cref="Append"/> and <see cref="Trim"/>, and any thread reads.
/// </summary>
/// <param name="settings">Folder and limits.</param>
/// <param name="writer">Names the cluster and this replica, so that files of another one are never sent.</param>
/// <param name="time">Ages the files.</param>
/// <param name="log">Hears of failures.</param>
internal sealed class RaftHistory(HistorySettings settings, RaftMessage writer, TimeProvider time, ILoggingAdapter log)
{
    private const string Unfinished = "new";

    private static readonly TimeSpan HoldTime = TimeSpan.FromMinutes(5);

    private readonly IDisk _disk = settings.Disk;
    private readonly string _folder = Path.Combine(settings.ReplicaFolder, HistorySettings.FolderName);
    private readonly Lock _lock = new(), _holdLock = new();

    // Oldest first; null until the folder was listed.
    private volatile ImmutableList<HistoryFile>? _files;
    private volatile string _failure = "";
    private volatile bool _refused;

    // Files that end here or earlier are of no use, because one of them is damaged.
    private ulong _damagedTo;

    // The lowest indexes that were held in the current period of HoldTime, and in the one before.
    private (long Period, ulong Current, ulong Previous) _held = (0, ulong.MaxValue, ulong.MaxValue);

    /// <summary>False if there is nothing that <see cref="Trim"/> could delete.</summary>
    public bool MayHaveFiles => _files is not { IsEmpty: true };

    /// <summary>False if the last <see cref="Append"/> found no room, or failed.</summary>
    public bool Takes => !_refused;

    private ulong Newest => Files() is [.., var file] ? file.Last : 0;

    /// <summary>Adds entries, which follow one of the given term. It skips those that it has.</summary>
    /// <param name="termBefore">That term.</param>
    /// <param name="entries">Consecutive.</param>
    /// <param name="needed">A replica that gets a snapshot needs the entries after this one.</param>
    public void Append(ulong termBefore, IReadOnlyList<Entry> entries, ulong needed = ulong.MaxValue)
    {
        Try("write", () =>
        {
            // A snapshot has left a gap, and no replica could get across it.
            if (Newest < entries[0].Index - 1)
                DeleteWhile(_ => true);
            ulong held = Newest;
            Entry[] fresh = [.. entries.SkipWhile(entry => entry.Index <= held)];

            // Do not make the replica's folder again after it has vanished.
            if (fresh.Length > 0 && _disk.Exists(settings.ReplicaFolder)
                && MakeRoom(fresh.Sum(entry => (long)entry.CalculateSize()), fresh[^1].Index, Hold(ulong.MaxValue, needed)))
                Write(fresh.Length == entries.Count ? termBefore : entries[^(fresh.Length + 1)].Term, fresh);
        });
        _refused = _files is not [.., var newest] || newest.Last < entries[^1].Index;
    }

    /// <summary>Deletes the oldest files until the limits hold. Entries after <paramref name="needed"/> have no age.</summary>
    public void Trim(ulong needed) => Try("delete from", () =>
    {
        needed = Hold(ulong.MaxValue, needed);
        long oldest = time.GetUtcNow().ToUnixTimeSeconds() - (long)settings.Limits.AgeMax.TotalSeconds;
        DeleteWhile(file => file.Last <= Volatile.Read(ref _damagedTo) || (file.WrittenSeconds < oldest && file.Last <= needed));
        if (MayHaveFiles)
            MakeRoom(0, 0, needed);
    });

    /// <summary>Treats the entries after an index as needed for some minutes. A reader that goes on calls this again.</summary>
    public void Hold(ulong after) => Hold(after, ulong.MaxValue);

    /// <summary>True if it ends at the given entry, and so will probably get the next ones too.</summary>
    public bool Continues(ulong last) => Takes && _files is [.., var newest] && newest.Last >= last;

    /// <summary>Some entries after an index; null unless it has all of them up to <paramref name="last"/>.</summary>
    public OldEntries? Read(ulong after, ulong last)
    {
        HistoryFile? found = null;
        try
        {
            ImmutableList<HistoryFile> files = _files ?? Files();
            found = files.Find(file => file.After <= after && after < file.Last);
            if (found is null || found.Last <= Volatile.Read(ref _damagedTo) || files[^1].Last < last)
                return null;
            using IDiskFile open = _disk.Open(PathOf(found.Name), DiskOpenMode.ReadOnly);
            return HistoryFile.Read(open, writer, after);
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            // The file may just have been deleted for its age or for room.
            if (found is null || _files!.Contains(found))
                Report("read", $"{found?.Name} {error.Message}".TrimStart());
            lock (_lock)
                _damagedTo = Math.Max(_damagedTo, found?.Last ?? 0);
            return null;
        }
    }

    private void Write(ulong termBefore, Entry[] entries)
    {
        _disk.CreateDirectory(_folder);
        try
        {
            long bytes;
            using (IDiskFile open = _disk.Open(PathOf(Unfinished), DiskOpenMode.CreateNew))
            {
                bytes = HistoryFile.Write(open, writer, termBefore, entries, settings.BlockBytes);
                open.Sync();
            }

            var file = new HistoryFile(entries[0].Index - 1, entries[^1].Index, time.GetUtcNow().ToUnixTimeSeconds(), bytes);
            _disk.Rename(PathOf(Unfinished), PathOf(file.Name));
            _files = Files().Add(file);
            _disk.SyncDirectory(_folder);
            _failure = "";
        }
        catch (IOException)
        {
            _disk.DeleteFile(PathOf(Unfinished));
            throw;
        }
    }

    // Returns the lowest index that anybody needs.
    private ulong Hold(ulong after, ulong needed)
    {
        long period = time.GetElapsedTime(0).Ticks / HoldTime.Ticks;
        lock (_holdLock)
        {
            if (period != _held.Period)
                _held = (period, ulong.MaxValue, period == _held.Period + 1 ? _held.Current : ulong.MaxValue);
            _held.Current = Math.Min(_held.Current, after);
            return Math.Min(needed, Math.Min(_held.Current, _held.Previous));
        }
    }

    private bool MakeRoom(long bytes, ulong last, ulong needed)
    {
        long held = Files().Sum(file => file.Bytes);
        DiskSpace space = _disk.Space(settings.ReplicaFolder);
        (long usual, long most) = (settings.Limits.Room(space, held), settings.Limits.RoomIfNeeded(space, held));
        long RoomFor(ulong index) => index > needed ? most : usual;
        DeleteWhile(file => (held -= file.Bytes) + file.Bytes + bytes > RoomFor(file.Last));
        if (bytes > RoomFor(last) && last > needed && settings.Limits.BytesMax > 0)
            Report("find room for", $"it needs over {new SpaceBudget(space).Floor(SpaceUse.Rewind) >> 20} MiB of free space");
        return bytes <= RoomFor(last);
    }

    private void DeleteWhile(Func<HistoryFile, bool> isDue)
    {
        while (Files() is [var oldest, ..] files && isDue(oldest))
        {
            _files = files.RemoveAt(0);
            _disk.DeleteFile(PathOf(oldest.Name));
        }
    }

    private ImmutableList<HistoryFile> Files()
    {
        lock (_lock)
            return _files ?? (_files = List());
    }

    // Keeps the newest files that have no gap, and deletes all else.
    private ImmutableList<HistoryFile> List()
    {
        ImmutableList<HistoryFile> files = [];
        foreach (string name in _disk.Exists(_folder) ? _disk.List(_folder).Reverse() : [])
        {
            if (HistoryFile.Named(name) is not { } file || (files is [var next, ..] && next.After != file.Last))
            {
                _disk.DeleteFile(PathOf(name));
                continue;
            }

            using IDiskFile open = _disk.Open(PathOf(name), DiskOpenMode.ReadOnly);
            files = files.Insert(0, file with { Bytes = open.Length });
        }

        return files;
    }

    private void Try(string verb, Action work)
    {
        try
        {
            work();
        }
        catch (IOException error)
        {
            Report(verb, error.Message);
        }
    }

    private void Report(string verb, string why)
    {
        if (_failure != verb)
            log.Warning(
                "Could not {0} {1}: {2}. Nothing is lost, but a replica that is behind may need a snapshot", verb, _folder, why);
        _failure = verb;
    }

    private string PathOf(string name) => Path.Combine(_folder, name);
}
