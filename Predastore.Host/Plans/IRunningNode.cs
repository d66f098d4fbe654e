using Predastore.Host.Config;

namespace Predastore.Host.Plans;

/// <summary>Starts a node, and returns when its listeners are open. It joins its cluster afterwards. Tests replace it.</summary>
/// <exception cref="StartupException">It cannot start: a port is in use, or a key, a certificate or a disk is wrong.</exception>
internal delegate Task<IRunningNode> NodeStarter(
    NodePlan plan, IMembership membership, NodeProcess process, CancellationToken cancel);

/// <summary>A node that was started. Disposing stops it gracefully.</summary>
internal interface IRunningNode : IAsyncDisposable
{
    NodePlan Plan { get; }

    /// <summary>True while the node answers <c>/_/health/ready</c> with 200.</summary>
    bool IsReady { get; }

    /// <summary>What keeps the node from being ready, for people; empty if nothing does.</summary>
    string WaitsFor => "";

    /// <summary>Completes when the node has stopped by itself: normally never; faulted with what ended it otherwise.</summary>
    Task Completion { get; }

    /// <summary>The default rewind window in words, for the startup banner.</summary>
    Task<string> DescribeRewindAsync(CancellationToken cancel) => Task.FromResult("");
}
