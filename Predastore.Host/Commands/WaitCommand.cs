using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d wait</c>: returns when every node of a cluster file, or one of them, answers that it is ready.</summary>
internal static class WaitCommand
{
    private const int DefaultTimeoutSeconds = 60;

    public static Command Create(CommandContext context)
    {
        var command = new Command("wait", "Wait until every node of a cluster file, or the node at an endpoint, is ready.");
        Option<string?> config = new("--config", "-c") { Description = "The cluster file.", HelpName = "FILE" };
        Option<string?> endpoint = new("--endpoint") { Description = "The URL of a node, instead of --config.", HelpName = "URL" };
        Option<string?> ca = new("--tls-ca", "--ca") { Description = "The cluster's CA (PEM). Default: [tls] ca of the cluster file.", HelpName = "FILE" };
        Option<double> timeout = new("--timeout") { Description = "How many seconds to wait.", HelpName = "SECONDS", DefaultValueFactory = _ => DefaultTimeoutSeconds };
        timeout.CustomParser = DurationOption.Seconds<double>;
        Option<uint?> only = new("--node") { Description = "Wait for this node only.", HelpName = "N" };
        Option<string?> guide = new("--guide") { Description = "When all nodes are ready, print the endpoint, the credentials and commands to try. DIR is the cluster's data directory.", HelpName = "DIR" };
        command.Options.Add(config);
        command.Options.Add(endpoint);
        command.Options.Add(ca);
        command.Options.Add(timeout);
        command.Options.Add(only);
        command.Options.Add(guide);
        command.SetAction((result, cancellation) => CommandLine.GuardAsync(context, async () =>
        {
            double seconds = result.GetValue(timeout);
            if (seconds is not (> 0 and < 86_400))
                throw new StartupException("--timeout must be between 0 and 86400 seconds", ExitCode.Usage);
            if ((result.GetValue(endpoint), result.GetValue(config) ?? result.GetValue(guide), result.GetValue(only)) is ({ } url, null, null))
            {
                return await new ReadyClient(context.Time).WaitAsync(
                    [StatusTarget.ParseEndpoint(url, allowsHttp: true)], result.GetValue(ca), TimeSpan.FromSeconds(seconds), cancellation)
                    is [var why] ? throw new StartupException($"not ready after {seconds:0.#} s: {why}", ExitCode.Unreachable) : ExitCode.Ok;
            }

            if (result.GetValue(config) is not { } path || result.GetValue(endpoint) is not null)
                throw new StartupException("give either --config FILE, or --endpoint URL without --node and --guide", ExitCode.Usage);
            ClusterFile file = ClusterFile.Load(path);
            uint[] nodes = [.. file.Nodes.Where(node => node == (result.GetValue(only) ?? node))];
            if (nodes.Length == 0)
                throw new StartupException($"{path} does not have node {result.GetValue(only)}; --node must be one of {string.Join(", ", file.Nodes)}", ExitCode.Usage);
            string? caFile = result.GetValue(ca) ?? StatusTarget.TlsCaOf(file);
            IReadOnlyList<string> waiting = await new ReadyClient(context.Time, file.Settings.Has(NodeSetting.Cert)).WaitAsync(
                [.. nodes.Select(node => StatusTarget.EndpointOf(file, node))], caFile, TimeSpan.FromSeconds(seconds), cancellation);
            if (waiting.Count > 0)
                throw new StartupException($"{(nodes.Length < file.Nodes.Count ? $"node {nodes[0]}" : "the cluster")} is not ready after {seconds:0.#} s: {string.Join("; ", waiting)}", ExitCode.Unreachable);
            if (result.GetValue(guide) is { } folder)
                Guide.Write(context.Out, file, Path.GetFullPath(path), caFile ?? "", folder, Guide.MetricsPages(file, context.Environment));
            return ExitCode.Ok;
        }));
        return command;
    }
}
