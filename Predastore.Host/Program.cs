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
        return CommandLine.RunAsync(args, CommandContext.OfProcess(new NodeLauncher()));
    }
}
