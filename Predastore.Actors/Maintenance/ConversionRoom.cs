using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Admits a converted row only if it fits on the fullest disk. The metadata learns free space once a minute, in which a
/// conversion could fill a disk. So this asks the nodes, and subtracts what was admitted since, as if all nodes had admitted as
/// much. Thread-safe.
/// </summary>
internal sealed class ConversionRoom(MaintenanceParts parts)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private Task<IReadOnlyDictionary<uint, NodeReport>>? _reports;
    private long _askedAt, _writingBytes, _unmeasuredBytes;

    /// <summary>Runs a write of so many bytes to each of its disks. False if it does not fit, or fails.</summary>
    public async Task<bool> TryWriteAsync(Conversion conversion, long bytes, Func<Task<bool>> write, CancellationToken cancel)
    {
        if (parts.NodeReports is not { } ask)
            return await write().ConfigureAwait(false);
        Task<IReadOnlyDictionary<uint, NodeReport>> reports;
        lock (_lock)
        {
            if (_reports is null || (_reports.IsCompleted && parts.Time.GetElapsedTime(_askedAt) > AgeMax))
                (_reports, _askedAt, _unmeasuredBytes) = (ask(), parts.Time.GetTimestamp(), _writingBytes);
            reports = _reports;
        }

        ClusterView cluster = parts.Cluster.Require();
        long room = (await reports.WaitAsync(cancel).ConfigureAwait(false)).Values
            .SelectMany(node => node.Storages.Where(disk => disk.BytesTotal > 0 && cluster.Ring.Nodes.ContainsKey(disk.Id))
                .GroupBy(disk => disk.FileSystem.Length > 0 ? disk.FileSystem : $"disk {disk.Id}"))
            .Select(same => same.Min(disk => ConversionPause.RoomOf(conversion, disk.BytesTotal, disk.BytesFree)) / same.Count())
            .DefaultIfEmpty().Min();
        lock (_lock)
        {
            if (bytes + (_unmeasuredBytes * cluster.StorageNodes) > room)
                return false;
            (_writingBytes, _unmeasuredBytes) = (_writingBytes + bytes, _unmeasuredBytes + bytes);
        }

        try
        {
            return await write().ConfigureAwait(false);
        }
        finally
        {
            lock (_lock)
                _writingBytes -= bytes;
        }
    }
}
