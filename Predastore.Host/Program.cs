using Predastore.Host.Commands;
using Predastore.Host.Files;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;
using Predastore.Http.Outbound;

namespace Predastore.Host;

internal static class Program
{
    private static Task<int> Main(string[] args)
    {
        // Libraries such as the OpenTelemetry exporter create their own clients.
        HttpClient.DefaultProxy = EnvironmentProxy.OfProcess;
        OpenFilesLimit.Raise();
        RuntimeTuning.FitYoungGeneration(args);
        RuntimeTuning.FitThreads(disks: 0);
        return CommandLine.RunAsync(args, CommandContext.OfProcess(RunningNode.StartAsync));
    }
}
