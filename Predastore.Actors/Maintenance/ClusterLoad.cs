using Predastore.Actors.Hosting;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Tells whether clients wait at any gate of the cluster, from its last answer. A node that does not answer counts as idle, because
/// this node cannot slow it down. Thread-safe.
/// </summary>
internal sealed class ClusterLoad(GateLoad own)
{
    private volatile bool _others;

    /// <summary>True while clients wait anywhere.</summary>
    public bool ClientsWait => own.ClientsWait || _others;

    /// <summary>Asks the other nodes every second whether their clients wait.</summary>
    public Job JobOf(Func<CancellationToken, Task<bool>> ask)
        => new(
            "watch of the load of other nodes", JobEffects.None, TimeSpan.FromSeconds(1),
            async round => _others = await ask(round.Cancel));
}
