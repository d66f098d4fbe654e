using Google.Protobuf;
using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Space;
using Predastore.Actors.Stores;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>Asks all nodes what takes space in their directories, and answers for this one. Thread-safe.</summary>
public sealed class NodeSpace
{
    // Other nodes wait two seconds for the whole response.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    private readonly DirectorySurvey _survey;
    private readonly NodeDisks _disks;
    private readonly NodeReplica? _replica;
    private readonly NodePeers _peers;

    internal NodeSpace(IDisk disk, NodeDisks disks, NodeReplica? replica, NodePeers peers, ShardService service)
    {
        (_survey, _disks, _replica, _peers) = (new(disk), disks, replica, peers);
        service.Handle(QuestionKinds.Space, async (_, output, _, cancel)
            => await output.WriteAsync((await OwnAsync().ConfigureAwait(false)).ToByteArray(), cancel).ConfigureAwait(false));
    }

    /// <summary>By node. Those that do not respond within two seconds, or may be too old for the question, are missing.</summary>
    public async Task<IReadOnlyDictionary<uint, SpaceReport>> AllAsync(CancellationToken cancel)
    {
        uint[] nodes = _peers.FeatureLevel() >= Feature.SpaceReports ? [.. _peers.All] : [_peers.Self];
        SpaceReport?[] reports = await Task.WhenAll(nodes.Select(OfAsync)).ConfigureAwait(false);
        return nodes.Zip(reports).Where(pair => pair.Second is not null).ToDictionary(pair => pair.First, pair => pair.Second!);

        async Task<SpaceReport?> OfAsync(uint node) => node == _peers.Self
            ? await OwnAsync().ConfigureAwait(false)
            : await _peers.AskAsync(node, QuestionKinds.Space, [], SpaceReport.Parser, cancel).ConfigureAwait(false);
    }

    private async Task<SpaceReport> OwnAsync()
    {
        Task<GarbageSize?> garbage = _replica is { Leads: true, Answers: true } leader
            ? DiskQueue.Of(leader.Raft.Settings.DataPath)
                .Share(this, () => leader.Machine.Answer(new Query { MeasureGarbage = new() }).GarbageSize, WaitMax)
            : Task.FromResult<GarbageSize?>(null);
        DirectoryReport?[] directories = await Task.WhenAll(Measure()).ConfigureAwait(false);
        return new() { Directories = { directories.OfType<DirectoryReport>() }, Garbage = await garbage.ConfigureAwait(false) };
    }

    private IEnumerable<Task<DirectoryReport?>> Measure()
    {
        foreach ((uint id, OpenDisk disk) in _disks.Open().Where(disk => disk.Value.Failure is null))
        {
            yield return disk.Queue.Share(_survey, () => _survey.OfDisk(id, disk.Folder, disk.Store.Stats()), WaitMax);
            if (disk.Store.ExternalIndex is { } index)
                yield return DiskQueue.Of(index).Share(_survey, () => _survey.OfMetadata(index, isReplica: false), WaitMax);
        }

        if (_replica?.Raft.Settings.DataPath is { } replica)
            yield return DiskQueue.Of(replica).Share(_survey, () => _survey.OfMetadata(replica, isReplica: true), WaitMax);
    }
}
