using Microsoft.Extensions.Logging.Abstractions;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Stores;
using Predastore.Actors.Tests.Topology;
using Predastore.Shards.Protocol;
using Predastore.Shards.Transport;

namespace Predastore.Actors.Tests.Nodes;

public sealed class NodeTransfersSpecs
{
    [Theory]
    [InlineData(Feature.Transfers, true, new uint[] { 2 })]
    [InlineData(Feature.Transfers, false, new uint[0])]
    [InlineData(Feature.Transfers - 1, true, new uint[0])]
    public void Storage_node_should_be_a_worker_only_while_it_is_usable_and_knows_transfers(uint level, bool isUp, uint[] workers)
    {
        using var hub = new InProcessHub();
        var service = new ShardService();
        var topology = new OnePeerTopology { IsUp = isUp, StorageNodes = [new(7, 2), new(8, 2)] };
        var peers = new NodePeers(1, new Dictionary<uint, Peer>(), topology, new ShardClient(hub.Transport(1)), service)
        {
            FeatureLevel = () => level,
        };

        Assert.Equal(workers, new NodeTransfers(peers, service, NullLogger.Instance, default).Workers());
    }
}
