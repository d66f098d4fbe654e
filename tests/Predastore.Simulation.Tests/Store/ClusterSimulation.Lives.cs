using Predastore.Actors.Metadata;
using Predastore.Actors.Raft.Core;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Store;

/// <content>
/// What a process has sent may arrive after it has started anew. That harms only in rare runs, so these checks look at what
/// prevents it.
/// </content>
internal sealed partial class ClusterSimulation
{
    private readonly Dictionary<(ReplicaId Replica, ulong Id), int> _requests = [];
    private readonly Dictionary<(uint Node, SessionKind Kind), uint> _newestSessions = [];
    private readonly HashSet<uint> _closedSessions = [];

    /// <summary>No two lives of a replica use the same request id, or a late answer would be taken for a new one.</summary>
    public override void ObserveRequest(SimReplica replica, ulong id)
    {
        if (!_requests.TryAdd((replica.Id, id), replica.Life) && _requests[(replica.Id, id)] != replica.Life)
            Fail(new InvariantException($"{replica.Id} has used the request id {id} before it started anew"));
    }

    // Called once for each command that took effect. The shards of a closed session count as orphans, so none of its writes may.
    private void CheckSessionOpen(Command command, CommandResult result)
    {
        uint session = (uint)(command.WriteId >> 32);
        InvariantException.Check(
            !_closedSessions.Contains(session), $"{command.OpCase} of closed session {session} was applied");
        if (command.CloseSession is { } close)
            _closedSessions.Add(close.Session);
        if (command.OpenSession is not { } open)
            return;
        if (_newestSessions.TryGetValue((open.Node, open.Kind), out uint older) && older != result.Session)
            _closedSessions.Add(older);
        _newestSessions[(open.Node, open.Kind)] = result.Session;
    }
}
