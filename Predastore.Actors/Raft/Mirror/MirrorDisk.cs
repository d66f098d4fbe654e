using System.Collections.Concurrent;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Raft.Mirror;

/// <summary>
/// Shows the copies of a replica as its own folder. The files at its top and in <c>journal</c> are on all members. All other
/// folders are on the primary: <see cref="MirroredState"/> copies the state, and the rest is a cache. Thread-safe.
/// </summary>
internal sealed class MirrorDisk(MirrorSet set) : IDisk
{
    private IDisk Disk => set.Disk;

    public IDiskFile Open(string path, DiskOpenMode mode)
    {
        if (Shared(path, isFolder: false) is not { } name)
            return Disk.Open(OnPrimary(path), mode);
        return mode == DiskOpenMode.ReadOnly
            ? set.First(place => Disk.Open(place[name], mode))
            : new SharedFile(set, name, mode);
    }

    // A member that has vanished is dropped a moment later. Until then it must not look as if the replica had vanished.
    public bool Exists(string path) => Disk.Exists(OnPrimary(path))
        || (Shared(path, isFolder: true) is { } folder && set.Members.Any(place => Disk.Exists(place[folder])))
        || (Shared(path, isFolder: false) is { } name && set.Members.Any(place => File.Exists(place[name])));

    public void CreateDirectory(string path) => Change(path, isFolder: true, Disk.CreateDirectory);

    public void DeleteFile(string path) => Change(path, isFolder: false, Disk.DeleteFile);

    public void DeleteDirectory(string path) => Change(path, isFolder: true, Disk.DeleteDirectory);

    public void SyncDirectory(string path)
    {
        // A start syncs the parent of the own folder, whose drive may be dead.
        if (set.Members.Contains(set.Places[0]) || path != Path.GetDirectoryName(set.Places[0].Folder))
            Change(path, isFolder: true, Disk.SyncDirectory);
    }

    public void Rename(string from, string to)
    {
        if (!Directory.Exists(OnPrimary(from))
            && (Shared(from, isFolder: false), Shared(to, isFolder: false)) is ({ } old, { } name))
            set.Each(place => Disk.Rename(place[old], place[name]));
        else
            Disk.Rename(OnPrimary(from), OnPrimary(to));
    }

    public IReadOnlyList<string> List(string directory) => Disk.List(OnPrimary(directory));

    // Another member that fills up is dropped, and its copy goes to another disk.
    public DiskSpace Space(string path) => Disk.Space(OnPrimary(path));

    public long UsedBytes(string path) => Disk.UsedBytes(OnPrimary(path));

    private void Change(string path, bool isFolder, Action<string> change)
    {
        if (Shared(path, isFolder) is { } name)
            set.Each(place => change(place[name]));
        else
            change(OnPrimary(path));
    }

    private string? Shared(string path, bool isFolder) => set.Inside(path) is { } name
        && (isFolder ? name : Path.GetDirectoryName(name)) is "" or MirrorFiles.Journal ? name : null;

    private string OnPrimary(string path) => set.Inside(path) is { } name ? set.Primary[name] : path;

    private sealed class SharedFile : IDiskFile
    {
        private readonly MirrorSet _set;
        private readonly string _name;
        private readonly ConcurrentDictionary<(MirrorPlace Place, ulong Id), IDiskFile> _files = [];

        public SharedFile(MirrorSet set, string name, DiskOpenMode mode)
        {
            (_set, _name) = (set, name);
            set.Each(place => _files[(place, place.Id)] = set.Disk.Open(place[name], mode));
            set.Dropped += Close;
        }

        public long Length => _set.First(place => On(place).Length);

        public int Read(long offset, Span<byte> buffer)
        {
            byte[] bytes = new byte[buffer.Length];
            int count = _set.First(place => On(place).Read(offset, bytes));
            bytes.AsSpan(0, count).CopyTo(buffer);
            return count;
        }

        public ValueTask<int> ReadAsync(long offset, Memory<byte> buffer, CancellationToken cancel = default)
            => new(Read(offset, buffer.Span));

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            byte[] copy = bytes.ToArray();
            _set.Each(place => On(place).Write(offset, copy));
        }

        public void Allocate(long offset, long length) => _set.Each(place => On(place).Allocate(offset, length));

        public bool PunchHole(long offset, long length) => false;

        public void SetLength(long length) => _set.Each(place => On(place).SetLength(length));

        public void Sync() => _set.Each(place => On(place).Sync());

        public void Dispose()
        {
            _set.Dropped -= Close;
            foreach (IDiskFile file in _files.Values)
                file.Dispose();
        }

        // An open file would keep the operator from unmounting the disk.
        private void Close(MirrorPlace place)
        {
            if (_files.TryRemove((place, place.Id), out IDiskFile? file))
                _ = place.Start(file.Dispose);
        }

        // A place that has become a member meanwhile has got the file with its copy.
        private IDiskFile On(MirrorPlace place)
            => _files.GetOrAdd((place, place.Id), key => _set.Disk.Open(key.Place[_name], DiskOpenMode.Existing));
    }
}
