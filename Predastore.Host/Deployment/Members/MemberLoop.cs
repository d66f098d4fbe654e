using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Nodes;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;
using Predastore.Http.Server;

namespace Predastore.Host.Deployment.Members;

/// <summary>One run of the nodes of this process.</summary>
/// <param name="Nodes">They start and restart together.</param>
/// <param name="Guide">Says how to go on, once they are ready. It gets the rewind setting in words.</param>
internal sealed record StartPlan(IReadOnlyList<Membership> Nodes, Action<TextWriter, string> Guide);

/// <summary>The life of every process that runs nodes: plan a start, check it, run it, and plan again after a restart.</summary>
internal static class MemberLoop
{
    /// <exception cref="StartupException">A node cannot start.</exception>
    public static async Task<ExitCode> RunAsync(
        CommandContext context, Func<StartAttempt, Task<StartPlan>> plan, CancellationToken cancel)
    {
        // Planning starts threads too, before the disks are known.
        VirtualMemory.Require(disks: 0);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel, context.Stop);
        using var signals = new StopSignals(
            stop, reload: () => context.Out.WriteLine("SIGHUP is ignored, because a node reloads its files automatically"));
        StartAttempt? attempt = null;
        using var ports = new ReservedPorts(Restarts, context.Time);
        var process = new NodeProcess(ports) { Announce = (node, own) => EndpointFile.WriteRecord(context, node, own) };
        while (true)
        {
            using var restart = CancellationTokenSource.CreateLinkedTokenSource(stop.Token);
            attempt = new StartAttempt(restart, context.Error, attempt) { Ports = ports };
            try
            {
                ExitCode code = await RunOnceAsync(context, await plan(attempt), attempt, process, Restarts);
                if (!Restarts())
                    return code;
            }
            catch (OperationCanceledException) when (restart.IsCancellationRequested)
            {
                if (!Restarts())
                    return ExitCode.Ok;
            }
            catch (Exception error) when (error is StartupException or ClusterFileException && attempt.HasNewSettings)
            {
                attempt.RejectSettings(error.Message);
            }
        }

        bool Restarts() => attempt is { Restart.IsCancellationRequested: true } && !stop.IsCancellationRequested;
    }

    private static async Task<ExitCode> RunOnceAsync(
        CommandContext context, StartPlan plan, StartAttempt attempt, NodeProcess process, Func<bool> restarts)
    {
        NodePlan[] nodes = [.. plan.Nodes.Select(node => node.Run.Plan)];
        if (OpenFiles.Check(nodes, OpenFiles.Limit()) is { } few)
            attempt.Warn([few]);
        VirtualMemory.Require(nodes.Sum(node => node.Disks.Count));
        DirectoryAliases.Refuse(
            nodes.SelectMany(node => node.UnfencedDisks.Select(disk => disk.Folder).Append(node.Db).OfType<string>()));
        using var locks = new FolderLocks();
        foreach (NodePlan node in nodes)
        {
            await Preflight.CheckAsync(node, locks, process.Ports, attempt.Cancel);
            EndpointFile.WriteEarlyRecord(context, node);
        }

        foreach (Membership node in plan.Nodes)
            node.FollowRecovery(warning => attempt.Warn([warning]));
        attempt.Warn(nodes.SelectMany(NodeFiles.WarningsOf));
        try
        {
            foreach (Membership node in plan.Nodes)
                await node.ListenAsync(attempt.Cancel);
            attempt.Warn(await Preflight.FindUnknownNamesAsync(nodes, ListenAddress.ResolveAsync, attempt.Cancel));
            await using var running = new NodeGroup(context, restarts);
            foreach (Membership node in plan.Nodes)
                running.Add(await context.StartNode(node.Run.Plan, node, process, attempt.Cancel));
            return await running.ServeAsync(rewind =>
            {
                attempt.WasReady = true;
                plan.Guide(context.Out, rewind);
            }, attempt.Cancel);
        }
        finally
        {
            foreach (Membership node in plan.Nodes)
                await node.Port.CloseAsync();
        }
    }
}
