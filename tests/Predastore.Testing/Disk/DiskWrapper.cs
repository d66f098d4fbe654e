using Predastore.Shards.Disk;

namespace Predastore.Testing.Disk;

/// <summary>Passes every call on to another disk. A subclass changes some of them.</summary>
public abstract class DiskWrapper(IDisk inner) : IDisk
{
    public virtual IDiskFile Open(string path, DiskOpenMode mode) => inner.Open(path, mode);

    public bool Exists(string path) => inner.Exists(path);

    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    public void DeleteFile(string path) => inner.DeleteFile(path);

    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    public void Rename(string from, string to) => inner.Rename(from, to);

    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    public virtual DiskSpace Space(string path) => inner.Space(path);

    public virtual void SyncFileSystem(string path) => inner.SyncFileSystem(path);

    public long UsedBytes(string path) => inner.UsedBytes(path);
}
