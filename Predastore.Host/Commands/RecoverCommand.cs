using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Deployment.Server;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary><c>s3d recover</c>: the command line of <see cref="HostRecovery"/>.</summary>
internal sealed class RecoverCommand(CommandContext context)
{
    private readonly RestoreFlags _flags = new()
    {
        From =
        {
            AllowMultipleArgumentsPerToken = false,
            Description = "A backup (a directory, or s3://BUCKET/PREFIX), or a metadata directory from another host "
                + "(repeat the flag for several). It is only read.",
        },
        Node =
        {
            Description = "The name or number of the node: with --config, or for a backup of a cluster and empty directories.",
        },
    };

    private readonly Argument<string[]> _directories = new("DIR")
    {
        Description = "All data directories of the 's3d server' on this host, with an empty one for each lost disk.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _metadata = new("--metadata-dir")
    {
        Description = "The metadata directory of the server, or an empty one if it is lost.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _hosts = new("--hosts")
    {
        Description = "New addresses for the nodes of a backup, in the order of their numbers. If all are new, the restored "
            + "cluster never contacts the original one.",
        HelpName = "HOST,...",
    };

    private readonly Option<string?> _source = new("--source")
    {
        Description = "The source to use, by its name in the list. Default: the recommended one.",
        HelpName = "NAME",
    };

    private readonly Option<bool> _dryRun = CommonOptions.Switch("--dry-run", "Only list the sources and the recommendation.");
    private readonly Option<bool> _installKey = CommonOptions.Switch(
        "--install-key", "Copy the keys of --encryption-key-file into the data directories, where 's3d server' keeps them by "
            + "default. The server then starts without that option, but whoever steals a disk can decrypt it.");

    private readonly Option<bool> _yes = CommonOptions.Yes();

    public Command Create()
    {
        var command = new Command(
            "recover", "Recover a stopped host after a lost quorum, lost metadata or a rollback, or restore a backup. It lists "
                + "the sources and what each would lose, and deletes nothing.")
        {
            _directories, _metadata, _flags.From, _flags.At, _source, _dryRun, _yes, _flags.SkipVerify, _hosts, _flags.Node,
            _flags.Config, _flags.Passphrase, _installKey,
        };
        _flags.Paths.AddTo(command);
        command.SetAction((result, cancel) => RepositoryOptions.GuardAsync(context, () =>
        {
            HostRecovery recovery = Read(result);
            return recovery.Request.WithKeysAsync(
                recovery.From, recovery.At, request => (recovery with { Request = request }).RunAsync(cancel), cancel);
        }));
        return command;
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private HostRecovery Read(ParseResult result)
    {
        (string[] words, string? metadata) = (result.GetValue(_directories) ?? [], result.GetValue(_metadata));
        if (Array.Find(words, word => word.StartsWith('-')) is { } flag)
            throw Usage($"'s3d recover' has no flag {flag} (--help lists the flags)");
        RestoreRequest request = _flags.Read(result, context);
        bool hasFile = request.ClusterFilePath is not null;
        if (hasFile == (words.Length > 0 || metadata is not null) || (hasFile && request.Node is null))
            throw Usage("give either the directories of 's3d server', or --config FILE and --node N");
        if (!hasFile && request.Paths.Rows.Any(row => row != NodeSetting.MasterKeyFiles))
            throw Usage("--base-path and the TLS files need --config");
        if (hasFile && result.GetValue(_hosts) is not null)
            throw Usage("the cluster file has the addresses; remove --hosts");
        request = request with
        {
            ServerDirectories = words,
            AcceptsLoss = result.GetValue(_yes),
            InstallsKey = result.GetValue(_installKey),
        };
        if (request.InstallsKey
            && (hasFile || (request.Passphrase is null && request.Paths.Of(NodeSetting.MasterKeyFiles) is [])))
            throw Usage("--install-key needs the directories of 's3d server', and --encryption-key-file");
        return new HostRecovery(request, result.GetValue(_flags.From) ?? [], result.GetValue(_flags.At))
        {
            MetadataHome = metadata is null ? null : ServerWords.Folders([metadata])[0],
            Hosts = result.GetValue(_hosts) is { } hosts ? HostsAndDisks.ReadHosts(hosts.Split(',')) : [],
            Source = result.GetValue(_source),
            IsDryRun = result.GetValue(_dryRun),
        };
    }
}
