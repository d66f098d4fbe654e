using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Restores;
using Predastore.Host.Terminal;

namespace Predastore.Host.Commands;

/// <summary>The flags of the commands that restore a stopped node. Each command has its own instance and uses a subset.</summary>
internal sealed class RestoreFlags
{
    public Option<string[]> From { get; } = new("--from")
    {
        Description = "A repository or a full backup (a directory, or s3://BUCKET/PREFIX), or the metadata directories of the "
            + "surviving nodes. They are only read.",
        HelpName = "LOCATION",
        AllowMultipleArgumentsPerToken = true,
    };

    public Option<string?> At { get; } = RepositoryOptions.At();

    public Option<string?> Copy { get; } = new("--copy")
    {
        Description = "Restore the history of this copy: a name from 's3d restore list-copies', or the directory of a copy.",
        HelpName = "NAME",
    };

    public Option<string[]> Server { get; } = new("--server")
    {
        Description = "All data directories of an 's3d server'. For a cluster, use --config and --node instead.",
        HelpName = "DIR",
        AllowMultipleArgumentsPerToken = true,
    };

    public Option<string?> Config { get; } = new("--config", "-c")
    {
        Description = "The cluster file, which has the directories of the node.",
        HelpName = "FILE",
    };

    public NodeOption Node { get; } = new("The node, by name or number.");

    public Option<string?> Out { get; } = new("--out") { Description = "The metadata directory to create.", HelpName = "DIR" };

    public SettingFlags Paths { get; } = new(FileSetting.Paths);

    public Option BasePath => Paths[FileSetting.BasePath];

    public Option Keys => Paths[NodeSetting.MasterKeyFiles];

    public PassphraseOption Passphrase { get; } = new(
        "A file with the recovery passphrase of the backup, instead of the master key. An 's3d server' gets the key in its "
        + "data directories.");

    public Option<bool> Accept { get; } = new("--accept-loss", "--yes")
    {
        Description = "Do not ask for confirmation. Changes that the restored metadata lacks are lost.",
    };

    public Option<bool> Replace { get; } = new(RestoreTarget.ReplaceFlag)
    {
        Description = "Restore over existing metadata. It is set aside and not deleted, and object data is kept.",
    };

    public Option<bool> SkipVerify { get; } = new("--skip-verify")
    {
        Description = "Check only that the surviving shards exist; do not read them.",
    };

    /// <summary>A flag that the command lacks has its default value.</summary>
    public RestoreRequest Read(ParseResult result, CommandContext context)
        => new(context, Paths.Read(result, context.Environment))
        {
            ServerDirectories = result.GetValue(Server) ?? [],
            ClusterFilePath = result.GetValue(Config),
            MetadataDirectory = result.GetValue(Out) is { Length: > 0 } path
                ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) : null,
            Node = Node.Read(result) is { Number: not 0 } node ? node : null,
            AcceptsLoss = result.GetValue(Accept),
            ReplacesMetadata = result.GetValue(Replace),
            SkipsVerification = result.GetValue(SkipVerify),
            Passphrase = result.GetValue(Passphrase) is not null && result.GetResult(Keys) is { Implicit: false }
                ? throw new StartupException("give either --passphrase-file or --encryption-key-file", ExitCode.Usage)
                : Passphrase.Read(result),
        };
}
