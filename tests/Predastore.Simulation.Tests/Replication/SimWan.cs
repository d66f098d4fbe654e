using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>One direction of the network between two clusters.</summary>
internal sealed class SimWan(ReplicationWorld world)
{
    private int _cuts;

    /// <summary>Requests that are still under way.</summary>
    public int Late { get; private set; }

    public void Cut(long ms)
    {
        _cuts++;
        world.Clock.After(ms, () => _cuts--);
    }

    /// <returns>False if it does not arrive in time.</returns>
    public bool Carry(Action arrive, bool isRequest)
    {
        if ((_cuts > 0 && !world.Calm) || world.Strikes(ReplicationTrouble.Loss, 60))
            return false;
        bool isInTime = false;
        for (int copies = isRequest && world.Strikes(ReplicationTrouble.Doubles, 150) ? 2 : 1; copies > 0; copies--)
        {
            bool isLate = isRequest && world.Strikes(ReplicationTrouble.Late, copies == 2 ? 700 : 80);
            (Late, isInTime) = (Late + (isLate ? 1 : 0), isInTime || !isLate);
            world.Clock.After(isLate ? world.Random.Next(world.Random.Pick([3_000, 40_000])) : 5 + world.Random.Next(100), () =>
            {
                Late -= isLate ? 1 : 0;
                arrive();
            });
        }

        return isInTime;
    }
}

/// <summary>
/// The way from a node to the other cluster with one replication key. It stands for HTTP and the gateway there.
/// </summary>
internal sealed class SimPeer(TwoClusters pair, SimNode from, string keyId) : IReplicationPeer
{
    private const int BreakMs = 2_000, TimeoutMs = 20_000;

    private readonly ReplicationWorld _world = pair.World;
    private readonly SimCluster _to = pair.Other(from.Cluster);

    public async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
    {
        using var sent = new MemoryStream();
        if (body is not null)
            await body.CopyToAsync(sent, cancel);

        // A slow upload holds the low-water mark of its stream down, while other versions pass it.
        if (body is not null && _world.Strikes(ReplicationTrouble.Late, 200))
            await from.DelayAsync(_world.Random.Next(10_000)).WaitAsync(cancel);
        (byte[] head, byte[] bytes) = (request.ToByteArray(), sent.ToArray());
        if ((ulong)bytes.Length != request.BodyBytes)
            _world.Fail(new InvariantException($"a request names {request.BodyBytes} bytes, and has {bytes.Length}"));
        _world.Digest.Add(head);
        _world.Trace(() => $"{from.Cluster.Name} sends {Brief.Of(request)}");
        var response = new TaskCompletionSource<ReplicationResponse>();
        int rollbacks = _to.Rollbacks + from.Cluster.Rollbacks;
        bool arrives = pair.WanFrom(from.Cluster).Carry(
            () =>
            {
                if (rollbacks == _to.Rollbacks + from.Cluster.Rollbacks)
                    _world.Watch(ServeAsync(head, bytes, response));
            },
            isRequest: true);
        GiveUp(response, arrives ? TimeoutMs : _world.Random.Next(BreakMs));
        return await response.Task.WaitAsync(cancel);
    }

    private void GiveUp(TaskCompletionSource<ReplicationResponse> response, int afterMs) => from.After(afterMs, () =>
    {
        if (!response.Task.IsCompleted)
            response.SetException(new ReplicationException(ReplicationFaultKind.Unreachable, "No answer came."));
    });

    private async Task ServeAsync(byte[] head, byte[] bytes, TaskCompletionSource<ReplicationResponse> response)
    {
        SimNode gate = _to.AnyNode;
        bool breaksOff = bytes.Length > 0 && _world.Strikes(ReplicationTrouble.Loss, 50);
        using var body = new MemoryStream(bytes, 0, breaksOff ? _world.Random.Next(bytes.Length) : bytes.Length);
        Action reply;
        try
        {
            var query = new Query { ListLinkKeys = new ListLinkKeys { Id = keyId } };
            ReplicationKeyRow key = (await gate.Store.QueryAsync(query, CancellationToken.None)).Links?.Keys.FirstOrDefault()
                ?? throw new ReplicationException(ReplicationFaultKind.Denied, "The target does not know the key.");
            ReplicationResponse given = (await pair.AnswerAsync(gate, key, ReplicationRequest.Parser.ParseFrom(head), body))
                .Clone();
            _world.Trace(() => $"{_to.Name} answers {Brief.Of(given)}");
            reply = () => response.TrySetResult(given);
        }
        catch (Exception error) when (error is ReplicationException or StoreException)
        {
            reply = ()
                => response.TrySetException(
                    error as ReplicationException ?? new ReplicationException(ReplicationFaultKind.Unreachable, error.Message));
        }

        if (!pair.WanFrom(_to).Carry(() => from.After(0, reply), isRequest: false))
            GiveUp(response, _world.Random.Next(BreakMs));
    }
}
