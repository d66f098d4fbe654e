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
        var command = new Command(
            "check", "Validate a cluster file without starting a node. It also checks the certificates and master keys that the file or the options name, and prints the digest of the file, which must be equal on all nodes.");
        Option<string> config = new("--config", "-c") { Description = "The cluster file.", HelpName = "FILE", Required = true };
        Option<bool> list = new("--list-nodes") { Description = "Print only the number and host of each node, one per line." };
        Option<uint?> node = new("--node") { Description = "Check the files of this node only.", HelpName = "N" };
        Option<string?> ca = new("--tls-ca") { Description = "The cluster's CA (PEM).", HelpName = "FILE" };
        Option<string?> cert = new("--tls-cert") { Description = "The node's certificate (PEM); {node} in a TLS path stands for the node number.", HelpName = "FILE" };
        Option<string?> key = new("--tls-key") { Description = "The node's private key (PEM).", HelpName = "FILE" };
        Option<string[]> masterKeys = new("--encryption-key-file")
        {
            Description = "A master key file. Repeat the option for several keys.", HelpName = "FILE", Arity = ArgumentArity.OneOrMore,
        };
        foreach (Option option in new Option[] { config, list, node, ca, cert, key, masterKeys })
            command.Options.Add(option);
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            ClusterFile file = ClusterFile.Load(result.GetRequiredValue(config));
            if (result.GetValue(list))
            {
                foreach (uint number in file.Nodes)
                    context.Out.WriteLine($"{number} {file.HostOf(number)}");
                return Task.FromResult(ExitCode.Ok);
            }

            var flags = new NodeFlags
            {
                Node = result.GetValue(node),
                TlsCa = result.GetValue(ca),
                TlsCert = result.GetValue(cert),
                TlsKey = result.GetValue(key),
                EncryptionKeyFiles = result.GetValue(masterKeys) ?? [],
            };
            IReadOnlyList<string> checkedFiles = [.. NodeFilesCheck.Run(file, flags, context)];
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
