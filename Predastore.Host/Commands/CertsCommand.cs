using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Files;
using Predastore.Host.Setup;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d certs</c>: makes a CA and a certificate for each node, without openssl.</summary>
internal static class CertsCommand
{
    public static Command Create(CommandContext context)
    {
        var command = new Command(
            "certs", "Make a development CA and one certificate per node. Certificates that fit the cluster file are kept; those for other addresses, and those that end within 30 days, are replaced.");
        Option<string> config = new("--config", "-c") { Description = "The cluster file that names the nodes and their hosts.", HelpName = "FILE", Required = true };
        Option<string> output = new("--out", "-o") { Description = "The folder for ca.pem, ca-key.pem, node-N.pem and node-N-key.pem.", HelpName = "DIR", Required = true };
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
                context.Out.WriteLine($"'s3d grow --out {result.GetRequiredValue(output)}' puts these into the folders of the hosts.");
            if (file.Nodes.All(node => HostAddress.IsAddress(file.HostOf(node))) && file.Nodes.Any(node => !HostAddress.IsLoopback(file.HostOf(node))))
                context.Out.WriteLine("Some programs (pgBackRest) ignore IP addresses in certificates; host names in the cluster file work with all.");
            return Task.FromResult(ExitCode.Ok);
        }));
        return command;
    }
}
