using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Plans;
using Predastore.Host.Terminal;

namespace Predastore.Host.Nodes;

/// <summary>The nodes that this process has started. It says when they are ready, and disposing it stops them together.</summary>
/// <param name="context">The terminal and systemd.</param>
/// <param name="restarts">True if the nodes stop only to start again. systemd would then kill a stopping service.</param>
internal sealed class NodeGroup(CommandContext context, Func<bool> restarts) : IAsyncDisposable
{
    /// <summary>An orderly stop lets requests end and leaves the cluster; longer than this, after the grace time of load balancers, is given up.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After this long without being ready the log says so; the nodes go on trying.</summary>
    private static readonly TimeSpan ReadyNotice = TimeSpan.FromSeconds(60);

    private static readonly TimeSpan QuickStop = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100);

    private readonly List<IRunningNode> _running = [];
    private readonly ServiceNotice _notice = new(context);
    private string? _cause;

    public void Add(IRunningNode node)
    {
        _running.Add(node);
        (string scheme, HostPort address) = node.Plan.Self.Ports.Main;
        if (node.Plan.OpensPeerPorts)
            context.Out.WriteLine($"node {node.Plan.Node}: S3 on {scheme}://{address}, data in {node.Plan.Self.Folder}");
    }

    /// <summary>Runs until asked to stop or until a node ends by itself.</summary>
    /// <param name="onReady">Called once, when all nodes are ready, with the rewind setting in words.</param>
    /// <param name="stop">Asks to stop.</param>
    public async Task<ExitCode> ServeAsync(Action<string> onReady, CancellationToken stop)
    {
        EndpointFile.Write(context, _running[0].Plan);
        if (_running[0].Plan.OpensPeerPorts)
            _notice.Started();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task ready = AnnounceReadyAsync(onReady + (_ => _notice.Ready()), ended.Token);
        Task first = await Task.WhenAny([Task.Delay(Timeout.Infinite, ended.Token), .. _running.Select(node => node.Completion)]);
        await ended.CancelAsync();
        await ready;
        if (stop.IsCancellationRequested)
        {
            context.Out.WriteLine("stopping");
            return ExitCode.Ok;
        }

        string reason = first.Exception?.GetBaseException().Message ?? "it stopped unexpectedly";
        _cause = $"s3d: node {_running.First(node => node.Completion == first).Plan.Node} failed: {reason.ReplaceLineEndings(" ")}";
        return ExitCode.Failed;
    }

    // The cause must be the last line. But a stop may take long, so then it is also printed first.
    public async ValueTask DisposeAsync()
    {
        Task stopping = StopAsync(restarts());
        if (_cause is not null
            && await Task.WhenAny(stopping, Task.Delay(QuickStop, context.Time, CancellationToken.None)) != stopping)
            context.Error.WriteLine(_cause);
        await stopping;
        if (_cause is not null)
            context.Error.WriteLine(_cause);
    }

    private async Task AnnounceReadyAsync(Action<string> onReady, CancellationToken ended)
    {
        long started = context.Time.GetTimestamp();
        bool noticed = false;
        try
        {
            for (long attempt = 0; !_running.TrueForAll(node => node.IsReady); attempt++)
            {
                await Task.Delay(StartupPolling.Pause(attempt, ReadyPoll), context.Time, ended);
                if (noticed || context.Time.GetElapsedTime(started) < ReadyNotice)
                    continue;
                noticed = true;
                foreach (IRunningNode waiting in _running.Where(node => !node.IsReady))
                {
                    string reason = waiting.WaitsFor is { Length: > 0 } why ? $": {why}" : "";
                    string late = $"node {waiting.Plan.Node} is still not ready after {ReadyNotice.TotalSeconds:0} s{reason}";
                    context.Out.WriteLine(late);
                    _notice.Late(late);
                }
            }
            string rewind = await _running[0].DescribeRewindAsync(ended);
            context.Out.WriteLine("ready");
            onReady(rewind);
            await context.Out.FlushAsync(ended);
        }
        catch (OperationCanceledException)
        {
            // The nodes were stopped before they were ready.
        }
    }

    private async Task StopAsync(bool startsAgain)
    {
        TimeSpan limit = StopTimeout + _running.Select(node => node.Plan.StopGrace).DefaultIfEmpty().Max();
        if (!startsAgain)
            _notice.Stopping(limit);
        Task all = Task.WhenAll(_running.Select(node => node.DisposeAsync().AsTask()));
        try
        {
            await all.WaitAsync(limit, context.Time);
        }
        catch (TimeoutException)
        {
            // Locks belong to the process, so a restart within it could move files that the old nodes still use.
            string message = $"the nodes did not stop within {limit.TotalSeconds:0} s; exiting";
            if (startsAgain)
                throw new IOException($"{message}. Check the drives, and start s3d again");
            context.Error.WriteLine($"s3d: {message}");
        }
    }
}
