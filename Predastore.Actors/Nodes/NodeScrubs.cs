using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Scrub;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Nodes;

/// <summary>The scrubs of this node's disks. They outlive the actors that run them. Thread-safe.</summary>
public sealed class NodeScrubs
{
    private const int RequestBytesMax = 64 << 10;

    private readonly IDisk _disk;
    private readonly MaintenanceParts _maintenance;
    private readonly NodePeers _peers;
    private readonly ILogger _log;
    private readonly Dictionary<uint, ScrubWork> _scrubs = [];
    private readonly Dictionary<uint, DiskQueue> _queues = [];
    private readonly HashSet<uint> _rebuilt = [];

    internal NodeScrubs(IDisk disk, MaintenanceParts maintenance, NodePeers peers, ILogger log)
    {
        (_disk, _maintenance, _peers, _log) = (disk, maintenance, peers, log);
        peers.Serve(QuestionKinds.Scrub, ScrubRequest.Parser, RequestBytesMax, (_, request) => BeginHere(request));
    }

    /// <summary>Begins a scrub at full rate on every node that answers; returns the storage ids it was begun on.</summary>
    /// <param name="storageIds">Which; empty for all.</param>
    public async Task<IReadOnlyList<uint>> BeginAsync(IReadOnlyCollection<uint> storageIds, CancellationToken cancel)
    {
        var request = new ScrubRequest();
        request.StorageIds.AddRange(storageIds);
        ScrubReply?[] replies = await Task.WhenAll(_peers.All.Select(async node => node == _peers.Self ? BeginHere(request)
            : await _peers.AskAsync(node, QuestionKinds.Scrub, request.ToByteArray(), ScrubReply.Parser, cancel).ConfigureAwait(false))).ConfigureAwait(false);
        return [.. replies.OfType<ScrubReply>().SelectMany(reply => reply.StorageIds).Order()];
    }

    /// <summary>The scrub of this node's metadata replica; null if it has none.</summary>
    internal ReplicaScrub? Replica { get; init; }

    /// <summary>Verifies single extents of a disk for its compaction.</summary>
    internal ExtentCheck CheckOf(uint storageId) => new(_maintenance, storageId, _log);

    /// <summary>The search of a disk for orphans. It goes on from its file.</summary>
    internal OrphanSearch OrphansOf(uint storageId, SegmentStore store, string folder) => new(
        _maintenance, storageId, () => store.Shards, new(_disk, folder, OrphanSearch.FileName) { NeedsIdentity = true }, _log);

    internal void IndexRebuilt(uint storageId)
    {
        lock (_scrubs)
            _rebuilt.Add(storageId);
    }

    /// <summary>Begins a scrub of a disk at full rate, unless one is running. It does not wait for the disk.</summary>
    internal void Hurry(uint storageId)
    {
        lock (_scrubs)
        {
            if (_scrubs.GetValueOrDefault(storageId) is { State.Urgent: false })
                _ = BeginAsync(storageId);
        }
    }

    /// <summary>Drops the scrub of a disk that was closed.</summary>
    internal void Forget(uint storageId)
    {
        lock (_scrubs)
            _scrubs.Remove(storageId);
    }

    internal ScrubWork Of(uint storageId, SegmentStore store, string folder)
    {
        lock (_scrubs)
        {
            if (_scrubs.TryGetValue(storageId, out ScrubWork? scrub))
                return scrub;
            scrub = new ScrubWork(
                _maintenance, storageId, store, new(_disk, folder, ScrubWork.FileName) { NeedsIdentity = true }, _log);

            // A rebuilt index trusts the extent headers, so verify every fragment now.
            if (_rebuilt.Contains(storageId))
                scrub.BeginNow();
            _queues[storageId] = DiskQueue.Of(folder);
            return _scrubs[storageId] = scrub;
        }
    }

    internal ScrubReport? Report(uint storageId)
    {
        ScrubWork? scrub;
        lock (_scrubs)
            scrub = _scrubs.GetValueOrDefault(storageId);
        if (scrub?.State is not { } state)
            return null;
        return new ScrubReport
        {
            Running = state.Running,
            Percent = state.Running ? (uint)(ScrubWork.ShareOf(state) * 100) : 0,
            BeganMs = state.BeganMs,
            EndedMs = state.EndedMs,
            Faults = state.Running ? state.Faults : state.LastFaults,
            Rate = state.Running ? (ulong)scrub.BytesPerSecond : 0,
        };
    }

    // It saves its position, and the disk may hang.
    private Task BeginAsync(uint storageId) => _queues[storageId].Call(_scrubs[storageId].BeginNow);

    private ScrubReply BeginHere(ScrubRequest request)
    {
        var reply = new ScrubReply();
        Task[] beginning;
        lock (_scrubs)
        {
            reply.StorageIds.AddRange(_scrubs.Keys.Where(id => request.StorageIds.Count == 0 || request.StorageIds.Contains(id)));
            beginning = [.. reply.StorageIds.Select(BeginAsync)];
        }

        Task.WhenAll(beginning).Wait(NodePeers.Timeout / 2);
        if (request.StorageIds.Count == 0 || reply.StorageIds.Count > 0)
            Replica?.BeginWithComparison();
        return reply;
    }
}
