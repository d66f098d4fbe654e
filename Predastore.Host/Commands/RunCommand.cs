using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Deployment.ClusterFiles;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d</c> itself: runs one node, all nodes of a file, or the built-in cluster.</summary>
internal static class RunCommand
{
    private static readonly SettingRow[] NeedFile =
    [
        FileSetting.Node, NodeSetting.Bind, NodeSetting.HttpsPort, .. FileSetting.Tls.Rows, NodeSetting.MasterKeyFiles, NodeSetting.NewReplica,
        NodeSetting.NewDisks,
    ];

    public static RootCommand Create(CommandContext context)
    {
        var root = new RootCommand("Predastore: a distributed, S3-compatible object store. Start one with 's3d server DIR'. "
            + "Without a command, s3d runs the nodes of a cluster file.");
        var flags = new SettingFlags([.. FileSetting.Flags.Rows, .. FileSetting.Tls.Rows, .. NodeSetting.All]);
        flags.AddTo(root);
        root.SetAction((result, cancellation) => CommandLine.GuardAsync(
            context, () => RunAsync(context, flags.Read(result, FileStart.VariablesIn(context.Environment)), cancellation)));
        return root;
    }

    private static async Task<ExitCode> RunAsync(CommandContext context, SettingValues given, CancellationToken cancellation)
    {
        context = context.WithLastingOutput();
        foreach (string warning in new ServerVariables(context.Environment, context.Variables()).UnknownOwn())
            context.Error.WriteLine($"s3d: warning: {warning}");
        LocalCluster? local = null;
        if (given.Of(FileSetting.ConfigFile) is not { } config)
        {
            if (NeedFile.Any(row => given.SourceOf(row) is { IsFlag: true }))
                throw new StartupException("these options work only with a cluster file; add --config FILE", ExitCode.Usage);
            local = LocalCluster.Prepare(given.Of(FileSetting.BasePath) ?? LocalCluster.DefaultFolder(context.Environment), context.Time);
            config = local.ConfigFile;
            // Log only warnings, so that a new user finds the guide.
            given = local.With(given).OrDefault(NodeSetting.MinimumLogLevel, LogLevel.Warning, LocalCluster.Source);
        }

        ClusterFile? running = null;
        return await MemberLoop.RunAsync(context, attempt => Task.FromResult(Plan(attempt)), cancellation);

        StartPlan Plan(StartAttempt attempt)
        {
            running = FileStart.Load(config, running, given.Of(FileSetting.Node), attempt);
            given = FileStart.WithNumbers(running, given);
            Membership[] nodes = FileStart.Plan(running, attempt.Adjust(given), attempt, context);
            return new StartPlan(nodes, (output, rewind) =>
            {
                if (rewind.Length > 0)
                    output.WriteLine($"rewind: {rewind}");
                local?.PrintGuide(context, running, nodes.Select(node => node.Run.Plan));
            });
        }
    }
}
