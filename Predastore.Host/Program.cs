using Predastore.Host.Commands;
using Predastore.Host.Files;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;

namespace Predastore.Host;

internal static class Program
{
    private static Task<int> Main(string[] args)
    {
        OpenFilesLimit.Raise();
        RuntimeTuning.FitYoungGeneration(args);
        RuntimeTuning.FitThreads(disks: 0);
        return CommandLine.RunAsync(args, CommandContext.OfProcess(RunningNode.StartAsync));
    }
}
