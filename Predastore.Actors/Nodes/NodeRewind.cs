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
        service.WaitForRoom = async (firstRefused, cancel)
            => (await objects.Room.WaitAsync(isMetadata: false, firstRefused, cancel).ConfigureAwait(false)).IsComing;
        service.Handle(QuestionKinds.Room, async (input, output, _, cancel) =>
        {
            ReadOnlyMemory<byte> body =
                await MessageBody.ReadAsync(input, RequestBytesMax, nameof(RoomRequest), cancel).ConfigureAwait(false);
            RoomReply? reply = await MakeRoomAsync(RoomRequest.Parser.ParseFrom(body.Span)).ConfigureAwait(false);
            await output.WriteAsync((reply ?? new()).ToByteArray(), cancel).ConfigureAwait(false);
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

    // The replies of all but the leader are empty. Nodes of older versions do not know the question.
    private async Task<RoomReply> AskLeaderAsync(RoomRequest request)
    {
        IEnumerable<uint> others = _peers.FeatureLevel() >= Feature.RewindByNeed ? _peers.Topology.View.DbNodes : [];
        await foreach (Task<RoomReply?> answer in Task.WhenEach(others.Where(node => node != _peers.Self).Select(AskAsync)
            .Append(MakeRoomAsync(request))).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is ({ IsComing: true } or { Possible.Count: > 0 }) and var reply)
                return reply;
        }

        return new();

        Task<RoomReply?> AskAsync(uint node)
            => _peers.AskAsync(node, QuestionKinds.Room, request.ToByteArray(), RoomReply.Parser, CancellationToken.None);
    }

    private async Task<RoomReply?> MakeRoomAsync(RoomRequest request)
    {
        if (_evictor is not { } evictor)
            return null;
        try
        {
            Task<EvictionResult> round = Task.Run(() => evictor.RunAsync(request, _stopping), _stopping);
            EvictionResult result = await round.WaitAsync(AnswerMax, _stopping).ConfigureAwait(false);
            return new() { IsComing = result.IsRoomComing, Possible = { result.Possible ?? [] } };
        }
        catch (Exception error) when (error is TimeoutException or StoreException or OperationCanceledException)
        {
            // The round goes on, or the leader changes. The next question finds out.
            return new() { IsComing = !_stopping.IsCancellationRequested };
        }
    }
}
