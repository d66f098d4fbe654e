using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// Turns the closed database of a place into a checkpoint, on the queue of that place. It copies only the tables that the place
/// lacks, and the files that name them last. So after a crash the database opens as the old one or as the new one.
/// A table is copied only if it has the checksum that it was written with, so damage does not spread.
/// </summary>
internal sealed class MirrorTransfer
{
    private const int ChunkBytes = 1 << 20;

    // A table ends with its properties, which name the session that has written it.
    private const int TailBytes = 8 << 10;

    // Else one sync at the end of a large file would look like a disk that hangs.
    private const int ChunksPerSync = 32;

    private readonly IDisk _disk;
    private readonly string _source, _target;
    private readonly MirrorPlace _place;
    private readonly CancellationToken _cancel;
    private readonly Task _running;
    private readonly Action<Action> _atSource;
    private volatile bool _isAtSource;
    private long _steps;

    /// <summary>Begins to copy. The tables of a member are never overwritten, because its database must stay whole.</summary>
    public MirrorTransfer(
        IDisk disk, string checkpoint, Action<Action> atSource, MirrorPlace place, string name, bool isMember,
        CancellationToken cancel)
    {
        _atSource = atSource;
        (_disk, _source, _place, _target, _cancel) = (disk, checkpoint, place, place[name], cancel);
        _running = place.Queue.Call(() => Run(isMember));
    }

    /// <summary>Waits for the end, or until there is no progress. Returns the error, or null.</summary>
    public Exception? Wait(TimeSpan patience)
    {
        long seen;
        do
            seen = Volatile.Read(ref _steps);
        while (Task.WaitAny([_running], patience) < 0 && (_isAtSource || seen != Volatile.Read(ref _steps)));
        return _place.Outcome(_running);
    }

    private static bool IsTable(string name) => Path.GetExtension(name) is ".sst" or ".blob";

    // A primary that hangs must not be blamed on the place that waits for it.
    private void AtSource(Action work)
    {
        _isAtSource = true;
        _atSource(work);
        Interlocked.Increment(ref _steps);
        _isAtSource = false;
    }

    private void Run(bool isMember)
    {
        // A folder that is made anew here would lie below the mount point of a disk that is gone.
        if (!_disk.Exists(_place[MirrorStamp.FileName]))
            throw new IOException($"{_place.Folder} has disappeared");
        _disk.CreateDurableDirectory(_target, existing: _place.Folder);
        IReadOnlyList<string> names = [];
        Dictionary<string, uint?> checksums = [];
        AtSource(() =>
        {
            names = _disk.List(_source);
            using RocksReader checkpoint = RocksReader.Open(_source, opensTables: false)
                ?? throw new IOException($"{_source} has disappeared");
            checksums = checkpoint.Tables();
            if (!checksums.Keys.ToHashSet().SetEquals(names.Where(IsTable)))
                throw new KvException(KvFailure.Damaged, $"the manifest in {_source} does not name the tables in use");
        });
        HashSet<string> present = [.. _disk.List(_target)], same = _place.SameTables.GetOrAdd(_target, _ => []);
        foreach (string table in names.Where(IsTable))
        {
            bool has = present.Contains(table);
            if (has && (same.Contains(table) || (IsSame(table) && (isMember || IsSound(table, checksums[table])))))
                continue;
            if (has && isMember)
                throw new IOException($"{_target} has other tables than the copy that is in use");
            Copy(table, checksums[table]);
        }

        string current = Path.GetFileName(RocksKvFactory.MarkOf(_target));
        _disk.SyncDirectory(_target);
        foreach (string name in names.Where(name => !IsTable(name) && name != current))
            Copy(name);
        _disk.SyncDirectory(_target);
        Copy(current);
        _disk.SyncDirectory(_target);
        foreach (string name in present.Except(names))
        {
            Step();
            _disk.DeleteFile(Path.Combine(_target, name));
        }

        same.Clear();
        same.UnionWith(names.Where(IsTable));
    }

    private bool IsSame(string name)
    {
        Step();
        (long Length, byte[] Tail) wanted = default;
        AtSource(() => wanted = EndOf(Path.Combine(_source, name)));
        (long length, byte[] tail) = EndOf(Path.Combine(_target, name));
        return length == wanted.Length && tail.AsSpan().SequenceEqual(wanted.Tail);
    }

    // The scrub reads the tables of a member. Nobody has read those that a former member has left.
    private bool IsSound(string name, uint? written)
    {
        if (written is null)
            AtSource(() => written = RocksVerifier.ChecksumOf(_disk, Path.Combine(_source, name), _ => Step()));
        return RocksVerifier.ChecksumOf(_disk, Path.Combine(_target, name), _ => Step()) == written;
    }

    private (long Length, byte[] Tail) EndOf(string path)
    {
        using IDiskFile file = _disk.Open(path, DiskOpenMode.ReadOnly);
        byte[] tail = new byte[Math.Min(TailBytes, file.Length)];
        file.Read(file.Length - tail.Length, tail);
        return (file.Length, tail);
    }

    private void Copy(string name, uint? written = null)
    {
        string temporary = Path.Combine(_target, "incoming");
        IDiskFile? from = null;
        try
        {
            AtSource(() => from = _disk.Open(Path.Combine(_source, name), DiskOpenMode.ReadOnly));
            _disk.DeleteFile(temporary);
            using IDiskFile to = _disk.Open(temporary, DiskOpenMode.CreateNew);
            byte[] chunk = new byte[Math.Clamp(from!.Length, 1, ChunkBytes)];
            int count = chunk.Length;
            uint checksum = 0;
            for (long at = 0; count == chunk.Length; at += count)
            {
                Step();
                AtSource(() => count = from.Read(at, chunk));
                checksum = Crc32C.Append(checksum, chunk.AsSpan(0, count));
                to.Write(at, chunk.AsSpan(0, count));
                if (at / ChunkBytes % ChunksPerSync == ChunksPerSync - 1)
                    to.Sync();
            }

            RocksVerifier.Require(Path.Combine(_source, name), written, checksum);
            to.Sync();
        }
        finally
        {
            from?.Dispose();
        }

        _disk.Rename(temporary, Path.Combine(_target, name));
    }

    private void Step()
    {
        _cancel.ThrowIfCancellationRequested();
        Interlocked.Increment(ref _steps);
    }
}
