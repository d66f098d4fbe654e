using Predastore.Actors.Client;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Replica;
using Predastore.Actors.Raft;
using Predastore.Actors.Raft.Core;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Nodes;

/// <summary>What work on the leader sees of the local replica.</summary>
internal sealed class ReplicaRows(IRaftGroup group, MetadataMachine machine, IMetadata metadata) : ILeaderRows
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public event Action OutboxChanged
    {
        add => machine.OutboxChanged += value;
        remove => machine.OutboxChanged -= value;
    }

    public QueryResult? Ask(Query query)
    {
        try
        {
            // A new leader's outdated rows could name an event target that was removed, or history that was freed already.
            bool isCurrent = group.Status is { Role: RaftRole.Leader, IsCaughtUpLeader: true, Readable: true };
            return isCurrent && machine.ClusterFeatureLevel >= Feature.LeaderJobs ? machine.Answer(query) : null;
        }
        catch (Exception error) when (error is KvException or InvalidOperationException)
        {
            // The replica opens its database anew, and reports why.
            return null;
        }
    }

    public Task<CommandResult> ProposeAsync(Command command, CancellationToken cancel)
        => metadata.ProposeAsync(command.WithLevelAndTime(TimeProvider.System), Timeout, cancel);
}
