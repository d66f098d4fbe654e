using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d wait</c>: returns when a node, or every node of a cluster file, answers that it is ready.</summary>
internal static class WaitCommand
{
    private const int DefaultTimeoutSeconds = 60;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(2);

    public static Command Create(CommandContext context)
    {
        var command = new Command("wait", "Wait until a node, or every node of a cluster file, is ready. It needs no access key, "
            + "and prints what it waits for to standard error.");
        Option<double> timeout = new("--timeout") { Description = "How many seconds to wait.", HelpName = "SECONDS", DefaultValueFactory = _ => DefaultTimeoutSeconds };
        timeout.CustomParser = DurationOption.Seconds<double>;
        NodeOption only = new("With a cluster file: wait for this node only, by name or number.");
        Option<string?> guide = new("--guide") { Description = "When all nodes are ready, print the endpoint, the credentials and commands to try. DIR is the cluster's data directory.", HelpName = "DIR" };
        command.Options.Add(timeout);
        command.Options.Add(only);
        command.Options.Add(guide);
        var target = new TargetOptions(command);
        command.SetAction((result, cancellation) => CommandLine.GuardAsync(context, async () =>
        {
            double seconds = result.GetValue(timeout);
            if (seconds is not (> 0 and < 86_400))
                throw new StartupException("--timeout must be between 0 and 86400 seconds", ExitCode.Usage);
            string? path = target.HasEndpoint(result) ? null : target.ConfigOf(result, context);
            ClusterFile? file = path is null ? null : ClusterFile.Load(path);
            (uint? node, string? folder) = (file is null ? null : only.NumberIn(file, result), result.GetValue(guide));
            if (file is null && (result.GetValue(only) ?? folder) is not null)
                throw new StartupException("--node and --guide need --config FILE, without --endpoint", ExitCode.Usage);
            if (node is not null && !file!.Nodes.Contains(node.Value))
            {
                throw new StartupException(
                    $"{path} does not have node {node}; --node must be one of {string.Join(", ", file.Nodes)}", ExitCode.Usage);
            }

            if (await WaitAsync(context, Find, TimeSpan.FromSeconds(seconds), cancellation) is { } why)
            {
                string subject = file is null ? "" : node is null ? "the cluster is " : $"node {node} is ";
                throw new StartupException($"{subject}not ready after {seconds:0.#} s: {why}", ExitCode.Unreachable);
            }

            if (folder is not null)
            {
                Guide.Write(context, file!, Path.GetFullPath(path!), Find().CaFile ?? "", folder,
                    Guide.MetricsPages(file!, context.Environment));
            }

            return ExitCode.Ok;

            StatusTarget Find() => target.ReadUnsigned(result, context) is var all && node is { } number
                ? all with { Endpoints = [StatusTarget.EndpointOf(file!, number)] }
                : all;
        }));
        return command;
    }

    // Each round looks for the target again, because a server on this host tells its scheme only once it has started.
    private static async Task<string?> WaitAsync(
        CommandContext context, Func<StatusTarget> find, TimeSpan limit, CancellationToken cancellation)
    {
        long started = context.Time.GetTimestamp();
        string? said = null;
        for (TimeSpan left = limit; ;)
        {
            IReadOnlyList<string> waiting =
                await new ReadyClient(context.Time).WaitAsync(find(), left < Round ? left : Round, cancellation);
            string? why = waiting.Count == 0 ? null : string.Join("; ", waiting);
            bool wasLast = left <= Round;
            left = limit - context.Time.GetElapsedTime(started);
            if (why is null || wasLast || left <= TimeSpan.Zero)
                return why;
            if (why != said)
                context.Error.WriteLine($"Waiting for {said = why}");
        }
    }
}
