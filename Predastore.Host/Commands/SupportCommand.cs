using System.CommandLine;
using System.Globalization;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Features.Support;
using Predastore.Host.Files;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Support;

namespace Predastore.Host.Commands;

/// <summary><c>s3d support</c>: writes one archive for a bug report, with whatever the nodes can still tell.</summary>
internal static class SupportCommand
{
    private const int NodesAtOnce = 8;

    public static Command Create(CommandContext context)
    {
        var command = new Command(
            "support", "Write one archive for a bug report: status, problems, history, and the settings, metrics and recent log "
            + "lines of every node. It has no secrets, no data, and no names of objects, buckets or users.");
        Option<string?> output = new("--output", "-o")
        {
            Description = "The ZIP file to create. It must not exist. Default: s3d-support-TIME.zip in the current directory.",
            HelpName = "FILE",
        };
        command.Options.Add(output);
        var target = new TargetOptions(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            DateTimeOffset now = context.Time.GetUtcNow();
            string path = result.GetValue(output)
                ?? string.Create(CultureInfo.InvariantCulture, $"s3d-support-{now.UtcDateTime:yyyyMMdd-HHmmss}.zip");
            RequireNew(path);
            var archive = new SupportArchive(now);
            archive.Add("client.txt", HostFacts.Read());
            ExitCode exit = await CollectAsync(context, target.Read(result, context), archive, cancel);
            byte[] bytes = archive.ToBytes();
            PrivateFile.WriteNew(path, bytes);
            foreach (string line in archive.Missing)
                context.Out.WriteLine($"Not collected: {line}");
            context.Out.WriteLine($"Wrote {path} ({StatusTable.Bytes(bytes.Length)}). It names your hosts, directories and "
                + "drives, but no objects, buckets or users.");
            return exit;
        }));
        return command;
    }

    private static void RequireNew(string path)
    {
        if (path.Length == 0 || Path.Exists(path))
            throw new StartupException($"'{path}' is not a new file; give --output another name", ExitCode.Usage);
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is var directory && !Directory.Exists(directory))
            throw new StartupException($"there is no directory {directory}; create it, or change --output", ExitCode.Usage);
    }

    // The reason of a failure is printed, but not stored, because it may quote an access key or a URL.
    private static async Task<ExitCode> CollectAsync(
        CommandContext context, StatusTarget target, SupportArchive archive, CancellationToken cancel)
    {
        var client = new AdminClient(context.Time);
        SupportPart cluster;
        try
        {
            cluster = await client.RunAsync(target, SupportActions.Cluster, new NoArguments(), AdminClient.ActionTimeout, cancel);
        }
        catch (StartupException error) when (!error.IsDenial)
        {
            context.Error.WriteLine($"s3d: {error.Message}");
            archive.Lacks("cluster", "all files: no node responded, or all run an older version");
            return error.ExitCode;
        }

        archive.Add("cluster", cluster);
        bool lacksNode = false;
        foreach (uint[] nodes in cluster.Nodes.Chunk(NodesAtOnce))
        {
            foreach ((uint node, SupportPart part) in nodes.Zip(await Task.WhenAll(nodes.Select(PartOfAsync))))
                archive.Add($"node-{node}", part);
        }

        return lacksNode ? ExitCode.Failed : ExitCode.Ok;

        async Task<SupportPart> PartOfAsync(uint node)
        {
            try
            {
                return await client.RunAsync(target, SupportActions.Node, new(node), AdminClient.ActionTimeout, cancel);
            }
            catch (StartupException)
            {
                lacksNode = true;
                return new([], ["all files: the node does not respond"], []);
            }
        }
    }
}
