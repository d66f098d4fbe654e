using Predastore.Actors.Metadata;
using Predastore.Host.Operate;

namespace Predastore.Host.Tests.Operate;

public sealed class MemberAdminSpecs
{
    [Fact]
    public void Node_above_the_highest_of_the_definition_should_be_known_by_a_former_disk_or_replica()
    {
        var rows = new QueryResult { Storages = { new StorageRow { Node = 4 } }, Replicas = { new ReplicaRow { Node = 5 } } };

        Assert.Equal([0, 6], Enumerable.Range(0, 7).Where(node => MemberAdmin.NeverExisted((uint)node, highestNode: 3, rows)));
    }
}
