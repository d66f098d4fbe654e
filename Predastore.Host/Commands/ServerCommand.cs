using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Standalone;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d server</c>: one node on one or more folders, without a cluster file.</summary>
internal static class ServerCommand
{
    public static Command Create(CommandContext context)
    {
        Argument<string[]> folders = new("DIR") { Description = "The folder for the data, or one on each disk. {1...4} counts." };
        Option<string?> address = Text("--address", "[HOST]:PORT", "Where S3 listens. The default is :9000, on all addresses.");
        Option<string?> console = Text(
            "--console-address", "[HOST]:PORT", "Where the console listens, or off. The default is :9001.");
        Option<string?> cert = Text("--tls-cert", "FILE", "A certificate (PEM). With it, S3 and the console speak HTTPS.");
        Option<string?> key = Text("--tls-key", "FILE", "The private key of that certificate (PEM).");
        Option<string?> certs = Text("--certs-dir", "DIR", "A folder with public.crt and private.key, or tls.crt and tls.key.");
        certs.Aliases.Add("-S");
        Option<string?> settings = Text(
            "--config", "FILE", "More settings: [s3], [metrics], [backup], [nats] and [vault] of a cluster file.");
        Option<string[]> masters = new("--encryption-key-file")
        {
            Description = "Keeps the master key in this file, and not beside the data. A new store makes it if it is missing.",
            HelpName = "FILE",
        };
        Option<bool> quiet = new("--quiet") { Description = "Print no addresses, keys and hints at the start." };
        Option<bool> anonymous = new("--anonymous") { Description = "Do not print the key that the store has made." };
        var command = new Command("server", "Run a store on one machine: no cluster file, plain HTTP, keys from two variables.")
        {
            folders, address, console, cert, key, certs, settings, masters, quiet, anonymous,
        };
        var common = new NodeFlagOptions();
        common.AddCommonTo(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            NodeFlags node = common.ReadCommon(result);
            var flags = new ServerFlags
            {
                Folders = result.GetValue(folders) ?? [],
                Address = result.GetValue(address),
                ConsoleAddress = result.GetValue(console),
                TlsCert = result.GetValue(cert),
                TlsKey = result.GetValue(key),
                CertsFolder = result.GetValue(certs),
                SettingsFile = result.GetValue(settings),
                // Log only warnings, so that a new user finds the guide.
                Node = node with
                {
                    EncryptionKeyFiles = result.GetValue(masters) ?? [],
                    LogLevel = node.LogLevel ?? LogLevel.Warning,
                },
            };
            ServerStart start = await ServerStart.PrepareAsync(ServerSettings.Read(flags, context), context, cancel);
            using ITimer? keys = start.Keys?.Watch(context.Time);
            return await RunCommand.RunAsync(context, start.Nodes, Guide, cancel);

            void Guide(TextWriter output)
                => ServerGuide.Write(result.GetValue(quiet) ? TextWriter.Null : output, start, result.GetValue(anonymous));
        }));
        return command;
    }

    private static Option<string?> Text(string name, string value, string description)
        => new(name) { Description = description, HelpName = value };
}
