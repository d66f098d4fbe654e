using System.Collections.Concurrent;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Transfers;
using Predastore.Http.Tests.Door;
using Predastore.Http.Tests.Replication.S3;

namespace Predastore.Http.Tests.Transfers;

/// <summary>Three nodes share the requests with data to a model of another Predastore.</summary>
public sealed class PeerTransferSpecs : IAsyncLifetime, IDisposable
{
    private static readonly string Small = new('s', 150_000), Large = new('l', 300_000);

    private readonly ModelStore _store = new();
    private readonly ThreeNodes _nodes = new();
    private readonly ConcurrentQueue<(uint Node, string Key, string Text)> _arrived = [];
    private readonly S3TargetSource _source;
    private uint _blockedNode;

    public PeerTransferSpecs()
    {
        _source = new S3TargetSource(_store) { Transfers = new TransferDispatcher(_nodes[1], "far", TimeProvider.System) };
        foreach (uint node in (uint[])[2, 3])
            _nodes[node].Serve(TransferKind.Peer, new PeerTransfers(_source.Sender, _ => new Target(this, node)).RunAsync);
    }

    public async Task InitializeAsync()
    {
        await _source.CreateAsync();
        await _source.LinkAsync(deletes: true);
    }

    public async Task DisposeAsync() => await _nodes.DisposeAsync();

    public void Dispose()
    {
        _source.Dispose();
        _store.Dispose();
    }

    [Theory]
    [InlineData(0u, 2u, 3u)]
    [InlineData(2u, 1u, 3u)]
    [InlineData(3u, 2u, 1u)]
    public async Task Batch_and_large_version_should_each_leave_from_a_worker_or_else_from_the_leader(
        uint blocked, uint ofBatch, uint ofLarge)
    {
        _blockedNode = blocked;
        await _source.PutAsync("a", ["a" + Small]);
        await _source.PutAsync("b", ["b" + Small]);
        await _source.PutAsync("c", [Large]);

        DeliveryResult result = await DeliverAsync(await BacklogAsync());

        Assert.Equal([(ofBatch, "a", "a" + Small), (ofBatch, "b", "b" + Small), (ofLarge, "c", Large)], _arrived);
        Assert.Equal([("a", null), ("b", null), ("c", null)], result.Rows.Select(row => (row.Key, row.Error?.Text)));
        Assert.Equal(blocked == 0 ? [] : [blocked], _nodes.Suspended.Select(one => one.Node));
        Assert.InRange(_source.Paced, _arrived.Sum(one => one.Text.Length), long.MaxValue);
    }

    [Fact]
    public async Task Version_that_is_deleted_meanwhile_should_neither_fail_its_batch_nor_suspend_the_worker()
    {
        string id = await _source.PutAsync("gone", [Small]);
        await _source.PutAsync("kept", [Small]);
        IReadOnlyList<BacklogVersion> backlog = await BacklogAsync();
        await _source.DeleteAsync("gone", id);

        DeliveryResult result = await DeliverAsync(backlog);

        Assert.Equal([(1u, "kept", Small)], _arrived);
        Assert.Equal("kept", Assert.Single(result.Rows).Key);
        Assert.Empty(_nodes.Suspended);
    }

    private async Task<IReadOnlyList<BacklogVersion>> BacklogAsync()
    {
        var list = new ListBacklog { Link = (await _source.ViewAsync()).Stream.Id, Limit = 10 };
        return (await _store.QueryAsync(new Query { ListBacklog = list }, default)).Links.Versions;
    }

    private async Task<DeliveryResult> DeliverAsync(IReadOnlyList<BacklogVersion> rows)
        => await new PeerTarget(_source.Sender, new Target(this, 1), null!)
            .DeliverAsync(await _source.ViewAsync(), rows, default);

    // It asks for all data that an offer lacks.
    private sealed class Target(PeerTransferSpecs test, uint from) : IReplicationPeer
    {
        public async Task<ReplicationResponse> CallAsync(ReplicationRequest request, Stream? body, CancellationToken cancel)
        {
            if (from == test._blockedNode)
                throw new ReplicationException(ReplicationFaultKind.Unreachable, "A firewall blocks this node.");
            var response = new ReplicationResponse { Peer = new PeerMark() };
            foreach (OfferedVersion item in request.Offer?.Items ?? [request.Bytes.Item])
            {
                byte[] data = body is null ? item.Body.ToByteArray() : new byte[item.Version.Size];
                await (body?.ReadExactlyAsync(data, cancel) ?? default);
                if (data.Length > 0)
                    test._arrived.Enqueue((from, item.Key, Encoding.UTF8.GetString(data)));
                response.Outcomes.Add(new MergeOutcome { Merged = data.Length > 0 ? Merged.Done : Merged.WantsBytes });
            }

            return response;
        }
    }
}
