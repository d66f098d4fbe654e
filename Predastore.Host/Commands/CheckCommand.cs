using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Shards;

namespace Predastore.Host.Commands;

/// <summary><c>s3d check</c>: reads a cluster file, certificates and keys as a node would, and says what it makes of them; starts nothing.</summary>
internal static class CheckCommand
{
    public static Command Create(CommandContext context)
    {
        Option<string> config = new("--config", "-c") { Description = "The cluster file.", HelpName = "FILE", Required = true };
        Option<bool> list = new("--list-nodes") { Description = "Print only the number and host of each node, one per line." };
        NodeOption node = new("Check the files of this node only, by name or number.");
        var command = new Command(
            "check", "Validate a cluster file without starting a node. It also checks the certificates and master keys that the file or the options name, and prints the digest of the file, which must be equal on all nodes.")
        { config, list, node };
        var files = new SettingFlags([.. FileSetting.Tls.Rows, NodeSetting.MasterKeyFiles]);
        files.AddTo(command);
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            ClusterFile file = ClusterFile.Load(result.GetRequiredValue(config));
            if (result.GetValue(list))
            {
                foreach (uint number in file.Nodes)
                    context.Out.WriteLine($"{number} {file.HostOf(number)}");
                return Task.FromResult(ExitCode.Ok);
            }

            // The variable names the key of a node, and this machine may run none.
            SettingValues flags = files.Read(result, result.GetValue(node) is null ? _ => null : context.Environment);
            IReadOnlyList<string> checkedFiles = [.. NodeFilesCheck.Run(file, node.NumberIn(file, result), flags, context.Time)];
            context.Out.WriteLine(
                $"{file.Source}: {Plural.Count(file.Nodes.Count, "node")}, {Plural.Count(file.Dbs.Count, "metadata replica")}, "
                + $"{Plural.Count(file.Storages.Count, "disk")}, "
                + $"RS({file.Rs.Data},{file.Rs.Parity}), digest {Convert.ToHexStringLower(file.SharedDigest())}");
            foreach (string line in checkedFiles)
                context.Out.WriteLine(line);
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
