using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>The nodes of this process: started one after the other, stopped together.</summary>
internal static class NodeGroup
{
    /// <summary>An orderly stop lets requests end and leaves the cluster; longer than this, after the grace time of load balancers, is given up.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After this long without being ready the log says so; the nodes go on trying.</summary>
    private static readonly TimeSpan ReadyNotice = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan QuickStop = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100);

    /// <summary>Runs until asked to stop or until a node ends by itself.</summary>
    /// <param name="onReady">Called once, when all nodes are ready, with the rewind setting in words.</param>
    /// <param name="restarts">True if the nodes stop only to start again. systemd would then kill a stopping service.</param>
    /// <exception cref="StartupException">A node could not start; those started before it have been stopped.</exception>
    public static async Task<ExitCode> RunAsync(
        CommandContext context, IReadOnlyList<NodeOptions> nodes, Action<string> onReady, Func<bool> restarts,
        CancellationToken stop)
    {
        var running = new List<IRunningNode>();
        var notice = new ServiceNotice(context);
        string? cause = null;
        try
        {
            foreach (NodeOptions options in nodes)
            {
                running.Add(await context.Launcher.StartAsync(options, stop));
                if (!options.Cluster.IsAlone)
                    context.Out.WriteLine($"node {options.Node}: S3 on {options.Door.Scheme}://{options.Door.Address}, data in {options.NodeFolder}");
            }

            EndpointFile.Write(context, nodes[0]);
            if (!nodes[0].Cluster.IsAlone)
                notice.Started();
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
            Task ready = AnnounceReadyAsync(context, running, onReady + (_ => notice.Ready()), ended.Token);
            Task first = await Task.WhenAny([WaitAsync(stop), .. running.Select(node => node.Completion)]);
            await ended.CancelAsync();
            await ready;
            if (stop.IsCancellationRequested)
            {
                context.Out.WriteLine("stopping");
                return ExitCode.Ok;
            }
            IRunningNode failed = running.First(node => node.Completion == first);
            string reason = first.Exception?.GetBaseException().Message ?? "it stopped unexpectedly";
            cause = $"s3d: node {failed.Options.Node} failed: {reason.ReplaceLineEndings(" ")}";
            return ExitCode.Failed;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }
        finally
        {
            // The cause must be the last line. But a stop may take long, so then it is also printed first.
            Task stopping = StopAsync(context, running, notice, restarts());
            if (cause is not null
                && await Task.WhenAny(stopping, Task.Delay(QuickStop, context.Time, CancellationToken.None)) != stopping)
                context.Error.WriteLine(cause);
            await stopping;
            if (cause is not null)
                context.Error.WriteLine(cause);
        }
    }

    private static async Task AnnounceReadyAsync(
        CommandContext context, List<IRunningNode> running, Action<string> onReady, CancellationToken ended)
    {
        long started = context.Time.GetTimestamp();
        bool noticed = false;
        try
        {
            for (long attempt = 0; !running.TrueForAll(node => node.IsReady); attempt++)
            {
                await Task.Delay(StartupPolling.Pause(attempt, ReadyPoll), context.Time, ended);
                if (noticed || context.Time.GetElapsedTime(started) < ReadyNotice)
                    continue;
                noticed = true;
                foreach (IRunningNode waiting in running.Where(node => !node.IsReady))
                {
                    string reason = waiting.WaitsFor is { Length: > 0 } why ? $": {why}" : "";
                    string late = $"node {waiting.Options.Node} is still not ready after {ReadyNotice.TotalSeconds:0} s{reason}";
                    context.Out.WriteLine(late);
                    new ServiceNotice(context).Late(late);
                }
            }
            string rewind = await running[0].DescribeRewindAsync(ended);
            context.Out.WriteLine("ready");
            onReady(rewind);
            await context.Out.FlushAsync(ended);
        }
        catch (OperationCanceledException)
        {
            // The nodes were stopped before they were ready.
        }
    }

    private static async Task StopAsync(CommandContext context, List<IRunningNode> running, ServiceNotice notice, bool restarts)
    {
        TimeSpan limit = StopTimeout + running.Select(node => node.Options.StopGrace).DefaultIfEmpty().Max();
        if (!restarts)
            notice.Stopping(limit);
        Task all = Task.WhenAll(running.Select(node => node.DisposeAsync().AsTask()));
        try
        {
            await all.WaitAsync(limit, context.Time);
        }
        catch (TimeoutException)
        {
            // Locks belong to the process, so a restart within it could move files that the old nodes still use.
            string message = $"the nodes did not stop within {limit.TotalSeconds:0} s; exiting";
            if (restarts)
                throw new IOException($"{message}. Check the drives, and start s3d again");
            context.Error.WriteLine($"s3d: {message}");
        }
    }

    private static async Task WaitAsync(CancellationToken stop)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = stop.Register(asked.SetResult);
        await asked.Task;
    }
}
