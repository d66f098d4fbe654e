using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;
using Predastore.Shards;

namespace Predastore.Host.Commands;

/// <summary><c>s3d certs</c>: makes a CA and a certificate for each node, without openssl.</summary>
internal static class CertsCommand
{
    public static Command Create(CommandContext context)
    {
        var command = new Command(
            "certs", "Create a development CA and one certificate per node. A node uses it for S3, control and data connections. Existing files are kept. "
                + "A certificate that is for other addresses than the cluster file has, or expires within 30 days, is replaced, and the old one is kept as .old.");
        Option<string> config = new("--config", "-c") { Description = "The cluster file that lists the nodes and their hosts.", HelpName = "FILE", Required = true };
        Option<string> output = new("--out", "-o") { Description = "The directory for ca.pem, ca-key.pem, node-N.pem and node-N-key.pem.", HelpName = "DIR", Required = true };
        command.Options.Add(config);
        command.Options.Add(output);
        command.SetAction((result, _) => CommandLine.GuardAsync(context, () =>
        {
            ClusterFile file = ClusterFile.Load(result.GetRequiredValue(config));
            var folder = new CertificateFolder(result.GetRequiredValue(output));
            foreach (CertificateNote note in folder.Fill(file, context.Time))
                context.Out.WriteLine((note.Made ? "made " : "kept ") + note.File + (note.Why is null ? "" : $" ({note.Why})"));
            context.Out.WriteLine($"CA: {folder.CaFile}");
            if (new ClusterFolder(result.GetRequiredValue(output)).HostFiles(Path.GetFileName(folder.CaFile)).Any())
                context.Out.WriteLine($"Run 's3d grow --out {ShellText.Word($"{result.GetRequiredValue(output)}")}' "
                    + "to copy the certificates into the directory of each host.");
            if (file.Nodes.All(node => HostAddress.IsAddress(file.HostOf(node))) && file.Nodes.Any(node => !HostAddress.IsLoopback(file.HostOf(node))))
                context.Out.WriteLine("Some programs (pgBackRest) ignore IP addresses in certificates; host names in the cluster file work with all clients.");
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
