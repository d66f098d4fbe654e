using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Formation;
using Predastore.Host.Nodes;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d</c> itself: runs one node, all nodes of a file, or the built-in cluster.</summary>
internal static class RunCommand
{
    public static RootCommand Create(CommandContext context)
    {
        var root = new RootCommand(
            "Predastore: a distributed, S3-compatible object store. Without a command, s3d runs the nodes of a cluster file.");
        var flags = new NodeFlagOptions();
        flags.AddTo(root);
        root.SetAction((result, cancellation) => CommandLine.GuardAsync(
            context, () => RunAsync(context, result.GetValue(flags.Config), flags.Read(result), cancellation)));
        return root;
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, string? config, NodeFlags flags, CancellationToken cancellation)
    {
        LocalCluster? local = null;
        if (config is null)
        {
            if (flags.NeedFile)
                throw new StartupException("these options work only with a cluster file; add --config FILE", ExitCode.Usage);
            local = LocalCluster.Prepare(flags.BasePath ?? LocalCluster.DefaultFolder(context.Environment), context.Time);
            config = local.ConfigFile;
            // Log only warnings, so that a new user finds the guide.
            flags = local.With(flags) with { LogLevel = flags.LogLevel ?? LogLevel.Warning };
        }

        return await MemberLoop.RunAsync(context, attempt => Task.FromResult(Plan(attempt)), cancellation);

        StartPlan Plan(StartAttempt attempt)
        {
            Membership[] nodes = FileStart.Plan(ClusterFile.Load(config), flags, attempt, context);
            return new StartPlan(nodes, (output, rewind) =>
            {
                if (rewind.Length > 0)
                    output.WriteLine($"rewind: {rewind}");
                local?.PrintGuide(output, [.. nodes.Select(node => node.Options)]);
            });
        }
    }

    /// <summary>Checks the nodes, and runs them until they are stopped.</summary>
    /// <param name="context">The world.</param>
    /// <param name="nodes">Those of this process.</param>
    /// <param name="guide">Says how to go on, once they are ready. It gets the rewind setting in words.</param>
    /// <param name="cancellation">Stops them.</param>
    public static async Task<ExitCode> RunAsync(
        CommandContext context, IReadOnlyList<NodeOptions> nodes, Action<TextWriter, string> guide,
        CancellationToken cancellation)
    {
        if (OpenFiles.Check(nodes, OpenFiles.Limit()) is { } few)
            context.Error.WriteLine($"s3d: warning: {few}");
        using var locks = new FolderLocks();
        foreach (NodeOptions node in nodes)
            await Preflight.CheckAsync(node, locks, cancellation);
        foreach (string exposed in nodes.SelectMany(NodeFiles.WarningsOf).Distinct())
            context.Error.WriteLine($"s3d: warning: {exposed}");
        foreach (string unknown in await Preflight.FindUnknownNamesAsync(nodes, ListenAddress.ResolveAsync, cancellation))
            context.Error.WriteLine($"s3d: warning: {unknown}");

        // A terminal that is closed takes no more lines, and the stop goes on all the same.
        context = context with { Out = new LastingWriter(context.Out), Error = new LastingWriter(context.Error) };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, context.Stop);
        using var signals = new StopSignals(
            stop, reload: () => context.Out.WriteLine("SIGHUP is ignored, because a node reloads its files automatically"));
        return await NodeGroup.RunAsync(context, nodes, rewind => guide(context.Out, rewind), () => false, stop.Token);
    }
}
