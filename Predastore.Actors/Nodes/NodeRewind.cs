using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Client;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Rewind;
using Predastore.Actors.Serialization;
using Predastore.Actors.Stores;

namespace Predastore.Actors.Nodes;

/// <summary>Connects the rewind jobs to a node, and brings the requests of waiting writes to the leader. Thread-safe.</summary>
internal sealed class NodeRewind
{
    private const int RequestBytesMax = 64;
    private static readonly TimeSpan AnswerMax = NodePeers.Timeout / 2, CollectionPause = TimeSpan.FromSeconds(1);

    private readonly ObjectLayer _objects;
    private readonly NodePeers _peers;
    private readonly GarbageWork _garbage;
    private readonly CancellationToken _stopping;
    private volatile Evictor? _evictor;
    private volatile bool _isGarbageUrgent;

    public NodeRewind(ObjectLayer objects, NodePeers peers, ShardService service, ILogger log, CancellationToken stopping)
    {
        (_objects, _peers, _garbage, _stopping) = (objects, peers, new(objects.Maintenance, log), stopping);
        objects.Room.Ask = AskLeaderAsync;
        service.WaitForRoom = (firstRefused, cancel) => objects.Room.WaitAsync(isMetadata: false, firstRefused, cancel);
        service.Handle(QuestionKinds.Room, async (input, output, _, cancel) =>
        {
            ReadOnlyMemory<byte> body =
                await MessageBody.ReadAsync(input, RequestBytesMax, nameof(RoomRequest), cancel).ConfigureAwait(false);
            bool isComing = await MakeRoomAsync(RoomRequest.Parser.ParseFrom(body.Span)).ConfigureAwait(false);
            await output.WriteAsync(new RoomReply { IsComing = isComing }.ToByteArray(), cancel).ConfigureAwait(false);
        });
    }

    /// <summary>Call it once, after the node has joined.</summary>
    public Job[] Jobs(ClusterNode node, NodeReplica? replica)
    {
        if (node.LeaderRows is not { } rows)
            return [];
        var parts = new ExpiryParts(
            rows, () => replica!.Machine.News?.RewindChanges ?? 0, node.Reports.AllAsync, node.Maintenance.MakeClockGuard(),
            TimeProvider.System, () => _isGarbageUrgent = true);
        _evictor = new Evictor(parts);
        var collection = new Job("urgent garbage collection", JobEffects.DeletesData, CollectionPause, CollectAsync)
        {
            Place = JobPlace.Leader,
            Tolerates = error => error is StoreException,
        };
        return [new ExpiryJob(parts, _evictor).Job, collection];
    }

    // The keepers of the partitions would take ten seconds longer. Two rounds over one partition do no harm.
    private async Task CollectAsync(JobRound round)
    {
        if (!_isGarbageUrgent || _objects.MaintenanceSessions.Current is not { Closed: false })
            return;
        _isGarbageUrgent = false;
        for (uint partition = 0;
            partition < KeySchema.Partitions && !_objects.Cluster.Require().Holds.PausesDeletions; partition++)
            await _garbage.RunAsync(partition, round.Cancel).ConfigureAwait(false);
    }

    // Only the leader answers with yes. Nodes of older versions do not know the question.
    private async Task<bool> AskLeaderAsync(RoomRequest request)
    {
        IEnumerable<uint> others = _peers.FeatureLevel() >= Feature.RewindByNeed ? _peers.Topology.View.DbNodes : [];
        await foreach (Task<bool> answer in Task.WhenEach(others.Where(node => node != _peers.Self).Select(AskAsync)
            .Append(MakeRoomAsync(request))).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false))
                return true;
        }

        return false;

        async Task<bool> AskAsync(uint node)
            => await _peers.AskAsync(node, QuestionKinds.Room, request.ToByteArray(), RoomReply.Parser, CancellationToken.None)
                .ConfigureAwait(false) is { IsComing: true };
    }

    private async Task<bool> MakeRoomAsync(RoomRequest request)
    {
        if (_evictor is not { } evictor)
            return false;
        try
        {
            Task<EvictionResult> round = Task.Run(() => evictor.RunAsync(request, _stopping), _stopping);
            return (await round.WaitAsync(AnswerMax, _stopping).ConfigureAwait(false)).IsRoomComing;
        }
        catch (Exception error) when (error is TimeoutException or StoreException or OperationCanceledException)
        {
            // The round goes on, or the leader changes. The next question finds out.
            return !_stopping.IsCancellationRequested;
        }
    }
}
