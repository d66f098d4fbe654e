using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Members;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Setup;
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
        Option<bool> check = CommonOptions.Switch(
            "--check", "Only validate the flags, variables, settings file, certificate and key files. It opens no port, and "
                + "writes nothing. With --import-minio, it also checks all of MinIO's objects, and prints the space plan.");
        Option<bool> verbose = CommonOptions.Switch(
            "--verbose", "With --check: print each setting with its value and its source. It also reads the shared settings "
                + "from the data directories.");
        Option<bool> quiet = CommonOptions.Switch("--quiet", "Do not print addresses, credentials and hints at startup.");
        Option<bool> anonymous = CommonOptions.Switch(
            "--anonymous", "Do not print the generated root credentials, even on a terminal.");
        var command = new Command("server", "Run a single server, or one host of a cluster. It uses plain HTTP by default, "
            + "and takes its root credentials from S3D_ROOT_USER and S3D_ROOT_PASSWORD. It keeps the master key with "
            + "the data, unless --encryption-key-file names a file, which a new store creates. It also reads MinIO's "
            + "variables, such as MINIO_ROOT_USER, MINIO_ROOT_PASSWORD, MINIO_VOLUMES, MINIO_OPTS and MINIO_CONFIG_ENV_FILE, "
            + $"and {string.Join(", ", WithoutFlag())}.")
        {
            directories, check, verbose, quiet, anonymous,
        };
        var flags = new SettingFlags(ServerSetting.All);
        flags.AddTo(command);
        flags[ServerSetting.MinioConfig].Hidden = true;
        var minio = new MinioServerOptions();
        minio.AddTo(command);
        command.SetAction((result, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            if (result.GetValue(verbose) && !result.GetValue(check))
                throw new StartupException("--verbose needs --check; for a longer log, use --log-level", ExitCode.Usage);
            context = ServerVariables.WithFile(context);
            var settings = ServerSettings.Read(
                result.GetValue(directories) ?? [], row => flags.Find(result, row), result.Tokens.Select(token => token.Value),
                minio.Warnings(result), context);
            DefaultTrust.Extend(settings.CertificateSearch.Extras.Authorities);
            var peers = ClusterFlags.Read(settings, context.Environment);
            if (result.GetValue(check))
                return await ServerCheck.RunAsync(settings, peers, result.GetValue(verbose), context, cancel);
            context = context.WithLastingOutput();
            var start = new ServerStart(settings, peers, context, Guide)
            {
                TryOther = (now, attempt) => BuiltInStart.TryPlan(now, peers, attempt, context),
            };
            return await new ServerFailure(settings, context).WatchAsync(
                () => MemberLoop.RunAsync(context, start.PlanAsync, cancel));

            void Guide(TextWriter output, ServerGuide guide)
            {
                if (result.GetValue(quiet))
                    return;
                context.Error.WriteLine(guide.ApiLine());
                guide.Write(output, result.GetValue(anonymous), context.MayShowSecrets);
            }
        }));
        return command;
    }

    // The help of a flag names its variable.
    private static IEnumerable<string> WithoutFlag() => ServerSetting.All.Where(row => row.Flag is "")
        .SelectMany(row => row.Variables).Where(name => name.StartsWith(OwnVariables.Prefix, StringComparison.Ordinal));
}
