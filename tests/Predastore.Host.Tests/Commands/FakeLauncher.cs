using System.Collections.Concurrent;
using Predastore.Host.Plans;

namespace Predastore.Host.Tests.Commands;

/// <summary>Starts nothing; lets a test say how a node behaves.</summary>
internal sealed class FakeLauncher
{
    public ConcurrentQueue<FakeNode> Nodes { get; } = new();

    public Func<NodePlan, Exception?> Refuse { get; set; } = _ => null;

    public Action<FakeNode> Started { get; set; } = _ => { };

    public Task<IRunningNode> StartAsync(NodePlan plan, IMembership membership, NodeProcess process, CancellationToken _)
    {
        if (Refuse(plan) is { } refused)
            return Task.FromException<IRunningNode>(refused);
        var node = new FakeNode(plan, membership, process);
        Nodes.Enqueue(node);
        Started(node);
        return Task.FromResult<IRunningNode>(node);
    }
}

internal sealed class FakeNode(NodePlan plan, IMembership membership, NodeProcess process) : IRunningNode
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodePlan Plan => plan;

    public IMembership Membership => membership;

    public NodeProcess Process => process;

    public bool IsReady { get; set; } = true;

    public bool Stopped { get; private set; }

    public Task Stopping { get; set; } = Task.CompletedTask;

    public Task Completion => _completion.Task;

    public void Fail(Exception exception) => _completion.SetException(exception);

    public ValueTask DisposeAsync()
    {
        Stopped = true;
        return new ValueTask(Stopping);
    }
}
