using Predastore.Cluster.Tests.Harness;
using Predastore.Host.Commands;
using Predastore.Host.Nodes;
using Predastore.Host.Terminal;

namespace Predastore.Cluster.Tests.Server;

/// <summary>Runs commands for a server in this process, which saves a start of the runtime for each.</summary>
internal static class ServerCommands
{
    /// <summary>Returns all output. The exit code must be the given one, unless that is null.</summary>
    public static async Task<string> RunAsync(this OneServer server, string[] words, int? exit = 0)
    {
        using var launcher = new NodeLauncher();
        using var said = new StringWriter();
        var context = new CommandContext
        {
            Out = said,
            Error = said,
            Environment = server.Variables.GetValueOrDefault,
            Launcher = launcher,
        };
        int code = await CommandLine.RunAsync(words, context).WaitAsync(OneServer.Limit);
        Assert.True(code == (exit ?? code), $"{string.Join(' ', words)} ended with {code}: {said}");
        return said.ToString();
    }

    /// <summary>The same for a command that asks the running server.</summary>
    public static Task<string> TypeAsync(this OneServer server, string line, int? exit = 0)
        => server.RunAsync([.. line.Split(' '), "--endpoint", server.Url], exit);

    public static Task WaitForAsync(this OneServer server, string line, string text) => S3Cluster.WaitUntilAsync(
        async () => (await server.TypeAsync(line, exit: null)).Contains(text), OneServer.Limit, $"'{line}' says '{text}'");
}
