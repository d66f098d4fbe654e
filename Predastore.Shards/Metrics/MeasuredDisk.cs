using Predastore.Shards.Disk;

namespace Predastore.Shards.Metrics;

/// <summary>Measures the files that are opened on another disk.</summary>
public sealed class MeasuredDisk(IDisk inner, DiskMetrics.OfStorage metrics) : IDisk
{
    /// <inheritdoc/>
    public IDiskFile Open(string path, DiskOpenMode mode) => new MeasuredFile(inner.Open(path, mode), metrics);

    /// <inheritdoc/>
    public bool Exists(string path) => inner.Exists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path) => inner.CreateDirectory(path);

    /// <inheritdoc/>
    public void DeleteFile(string path) => inner.DeleteFile(path);

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => inner.DeleteDirectory(path);

    /// <inheritdoc/>
    public void Rename(string from, string to) => inner.Rename(from, to);

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory) => inner.List(directory);

    /// <inheritdoc/>
    public void SyncDirectory(string path) => inner.SyncDirectory(path);

    /// <inheritdoc/>
    public DiskSpace Space(string path) => inner.Space(path);

    /// <inheritdoc/>
    public long UsedBytes(string path) => inner.UsedBytes(path);
}
