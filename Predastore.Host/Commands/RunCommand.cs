using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Members;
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

        ClusterFile? running = null;
        return await MemberLoop.RunAsync(context, attempt => Task.FromResult(Plan(attempt)), cancellation);

        StartPlan Plan(StartAttempt attempt)
        {
            running = FileStart.Load(config, running, flags.Node, attempt);
            Membership[] nodes = FileStart.Plan(running, attempt.Adjust(flags), attempt, context);
            return new StartPlan(nodes, (output, rewind) =>
            {
                if (rewind.Length > 0)
                    output.WriteLine($"rewind: {rewind}");
                local?.PrintGuide(output, [.. nodes.Select(node => node.Options)]);
            });
        }
    }
}
