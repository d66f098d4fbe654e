using System.CommandLine;
using Microsoft.Extensions.Logging;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Terminal;
using Predastore.Http.Outbound;

namespace Predastore.Host.Commands;

/// <summary><c>s3d server</c>: one node on one or more directories, without a cluster file.</summary>
internal static class ServerCommand
{
    public static Command Create(CommandContext context)
    {
        Argument<string[]> directories = new("DIR")
        {
            Description = "The data directory, or one directory per disk. /mnt/disk{1...4} expands to four directories. "
                + "An additional empty directory becomes a disk. "
                + "For a cluster, give every host the same URLs and S3D_CLUSTER_SECRET.",
        };
        Option<string?> address = Text("--address", "[HOST]:PORT", "Where S3 listens. Default: :9000 (all addresses).");
        Option<string?> plain = Text("--plain-address", "[HOST]:PORT", "Where S3 also serves plain HTTP, beside HTTPS.");
        Option<string?> console = Text(
            "--console-address", "[HOST]:PORT", "Where the console listens, or off. Default: :9001, or a free port.");
        Option<string?> cert = Text("--tls-cert", "FILE", "A certificate (PEM). With it, S3 and the console use HTTPS.");
        Option<string?> key = Text("--tls-key", "FILE", "The private key of that certificate (PEM).");
        Option<string?> certs = Text("--certs-dir", "DIR", "A directory with public.crt/private.key or tls.crt/tls.key.");
        certs.Aliases.Add("-S");
        Option<string?> settings = Text(
            "--config", "FILE", "A TOML file with the cluster file tables [s3], [metrics], [backup], [nats] and [vault]. "
            + "A cluster reads it only when it forms; later, use 's3d admin settings set'.");
        Option<string?> local = Text("--local-config", "FILE", "Like --config, but the file overrides the shared settings on "
            + "this host at every start. A cluster that this host founds shares none of its settings.");
        Option<bool> check = new("--check")
        {
            Description = "Only validate the flags, variables, settings file, certificate and key files. "
                + "It opens no port and no data directory.",
        };
        Option<string?> import = Text(MinioImportStart.Flag, "DIR", "Import the data directory of a stopped single-drive MinIO, "
            + $"and serve meanwhile. It may be the server's own directory. Default: {MinioImportStart.Variable}.");
        Option<string[]> masters = new("--encryption-key-file")
        {
            Description = "Keep the master key in this file instead of with the data. A new store creates a missing file.",
            HelpName = "FILE",
        };
        Option<bool> quiet = new("--quiet") { Description = "Do not print addresses, credentials and hints at startup." };
        Option<bool> anonymous = new("--anonymous") { Description = "Do not print the generated root credentials." };
        var command = new Command("server", "Run a single server, or one host of a cluster. It uses plain HTTP by default, "
            + "and takes its root credentials from S3D_ROOT_USER and S3D_ROOT_PASSWORD. It also reads S3D_ADDRESS, "
            + "S3D_CONSOLE_ADDRESS, S3D_CERTS_DIR, S3D_BUCKETS, S3D_REGION, S3D_DOMAINS, S3D_CORS_ORIGINS, S3D_PUBLIC_URL, "
            + "S3D_PUBLIC_ACLS and S3D_DISK_RESERVE, and MinIO's variables, such as MINIO_ROOT_USER, MINIO_ROOT_PASSWORD, "
            + "MINIO_VOLUMES, MINIO_OPTS and MINIO_CONFIG_ENV_FILE.")
        {
            directories, address, plain, console, cert, key, certs, settings, local, check, import, masters, quiet, anonymous,
        };
        var disks = new DiskOptions();
        disks.AddTo(command);
        var cluster = new ClusterOptions();
        cluster.AddTo(command);
        var common = new NodeFlagOptions();
        common.AddCommonTo(command);
        var minio = new MinioServerOptions();
        minio.AddTo(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            context = ServerVariables.WithFile(context);
            if (result.GetValue(settings) is not null && result.GetValue(local) is not null)
                throw new StartupException("give either --config or --local-config", ExitCode.Usage);
            NodeFlags node = common.ReadCommon(result);
            ServerFlags flags = disks.Read(result, minio.Read(result)) with
            {
                Folders = result.GetValue(directories) ?? [],
                Address = result.GetValue(address),
                PlainAddress = result.GetValue(plain),
                ConsoleAddress = result.GetValue(console),
                TlsCert = result.GetValue(cert),
                TlsKey = result.GetValue(key),
                CertsFolder = result.GetValue(certs),
                SettingsFile = result.GetValue(settings) ?? result.GetValue(local),
                AreSettingsLocal = result.GetValue(local) is not null,
                MinioDirectory = result.GetValue(import),
                // Log only warnings, so that a new user finds the guide.
                Node = node with
                {
                    EncryptionKeyFiles = result.GetValue(masters) ?? [],
                    LogLevel = node.LogLevel ?? LogLevel.Warning,
                },
            };
            ServerSettings read = ServerSettings.Read(flags, context);
            DefaultTrust.Extend(read.CertificateSearch.Extras.Authorities);
            ClusterFlags peers = cluster.Read(result, read, context);
            return result.GetValue(check)
                ? ServerCheck.Run(read, peers, context)
                : await MemberLoop.RunAsync(context, new ServerStart(read, peers, context, Guide).PlanAsync, cancel);

            void Guide(TextWriter output, ServerGuide guide)
            {
                if (result.GetValue(quiet))
                    return;
                context.Error.WriteLine(guide.ApiLine());
                guide.Write(output, result.GetValue(anonymous));
            }
        }));
        return command;
    }

    private static Option<string?> Text(string name, string value, string description)
        => new(name) { Description = description, HelpName = value };
}
