using Predastore.Actors.Hosting;

namespace Predastore.Actors.Maintenance;

/// <summary>
/// Tells whether any node of the cluster serves S3 requests, from its last answer. A node that does not answer counts as idle, because this node
/// cannot slow it down. Thread-safe.
/// </summary>
internal sealed class ClusterLoad(GateLoad own)
{
    private volatile bool _others;

    /// <summary>True while requests are served anywhere.</summary>
    public bool IsServing => own.IsServing || _others;

    /// <summary>Asks the other nodes every second whether their gates serve requests.</summary>
    public Job JobOf(Func<CancellationToken, Task<bool>> ask)
        => new("watch of the load of other nodes", TimeSpan.FromSeconds(1), async round => _others = await ask(round.Cancel));
}
