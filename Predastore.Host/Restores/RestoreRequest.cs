using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata.Recovery;
using Predastore.Host.Config;
using Predastore.Host.Features.Backups;
using Predastore.Host.Files;
using Predastore.Host.Status;
using Predastore.Host.Terminal;

namespace Predastore.Host.Restores;

/// <summary>
/// A restore of a stopped node, as the command line describes it. The target is one of <see cref="ServerDirectories"/>,
/// <see cref="ClusterFilePath"/> and <see cref="MetadataDirectory"/>. Each public method handles one kind of source.
/// </summary>
/// <param name="Context">The terminal and environment of the command.</param>
/// <param name="Paths">The rows of <see cref="FileSetting.Paths"/>.</param>
internal sealed record RestoreRequest(CommandContext Context, SettingValues Paths)
{
    private const string MemoryDirectory = "/dev/shm";

    /// <summary>The directories of an <c>s3d server</c>, as the operator wrote them; empty for other targets.</summary>
    public string[] ServerDirectories { get; init; } = [];

    public string? ClusterFilePath { get; init; }

    /// <summary>The absolute path of <c>--out</c>.</summary>
    public string? MetadataDirectory { get; init; }

    /// <summary>Null if no node was specified.</summary>
    public NumberOrName? Node { get; init; }

    public bool AcceptsLoss { get; init; }

    public bool ReplacesMetadata { get; init; }

    public bool SkipsVerification { get; init; }

    public bool InstallsKey { get; init; }

    /// <summary>Takes the place of the key files; null if none was given.</summary>
    public RecoveryPassphrase? Passphrase { get; init; }

    /// <summary>Restores from one backup, or from surviving metadata directories.</summary>
    public Task<ExitCode> RestoreAsync(string[] sources, string? at, CancellationToken cancel)
        => WithKeysAsync(sources, at, request => request.RestoreWithKeysAsync(sources, at, cancel), cancel);

    /// <summary>With a passphrase, runs a restore as if the keys of its backup had been named in a file.</summary>
    public async Task<ExitCode> WithKeysAsync(
        string[] sources, string? at, Func<RestoreRequest, Task<ExitCode>> restore, CancellationToken cancel)
    {
        if (Passphrase is null)
            return await restore(this);
        if (Array.FindAll(sources, RestoreSource.IsAt) is not [var location])
            throw Usage("--passphrase-file needs one backup after --from");
        using IRepositoryFiles files = RepositoryLocation.OpenFullBackup(location, Context);
        byte[] keys = await Passphrase.KeysAsync(files, at, cancel);

        // In memory if possible, because a deleted file stays readable on its disk.
        string directory = Directory.Exists(MemoryDirectory) ? MemoryDirectory : Path.GetTempPath();
        string file = Path.Combine(directory, $"s3d-{Guid.NewGuid():N}.key");
        PrivateFile.WriteNew(file, keys);
        try
        {
            return await restore(this with { Paths = Paths.With(NodeSetting.MasterKeyFiles, [file], "--passphrase-file") });
        }
        finally
        {
            File.Delete(file);
        }
    }

    private async Task<ExitCode> RestoreWithKeysAsync(string[] sources, string? at, CancellationToken cancel)
    {
        using RestoreTarget target = OpenTarget(ReplacesMetadata);
        if (at is null && !sources.Any(RestoreSource.IsAt))
            return await SurvivorRestore.RunAsync(CreateRestorer(), target, sources, cancel);
        if (sources is not [var location])
            throw Usage("--from takes only one backup");
        using RestoreSource backup = await RestoreSource.OpenAsync(location, at, target.Masters, Paths, Context, cancel);
        await using FileStream file = PrivateFile.CreateTemporary();
        using SnapshotFile snapshot = await backup.FetchAsync(file, cancel);
        return await CreateRestorer().RunAsync(target, backup, snapshot, founder: null, cancel);
    }

    /// <summary>Restores from the metadata copies on the data disks. Existing metadata is always set aside.</summary>
    public async Task<ExitCode> RestoreFromDisksAsync(string? copy, CancellationToken cancel)
    {
        using RestoreTarget target = OpenDisks();
        using var restore = new MetadataCopyRestore(target, Context.Out);
        return await restore.RunAsync(CreateRestorer(), copy, cancel);
    }

    /// <summary>Prints the metadata copies on the data disks.</summary>
    public ExitCode ListCopies()
    {
        using RestoreTarget target = OpenDisks();
        new FoundMetadataCopies(target, Context.Out).List();
        return ExitCode.Ok;
    }

    public Restorer CreateRestorer() => new(Context, AcceptsLoss)
    {
        SkipsContent = SkipsVerification,
        InstallsKey = InstallsKey,
        UsesPassphrase = Passphrase is not null,
    };

    /// <summary>The number of <see cref="Node"/> among the nodes of a map; 0 if no node was specified.</summary>
    public uint NodeIn(ClusterMap map) => Node?.NodeAmong(ClusterNames.Of(map).Nodes) ?? 0;

    public RestoreTarget OpenNode(string clusterFile, bool replace)
    {
        var file = ClusterFile.Load(clusterFile);
        return RestoreTargets.OfNode(file, NodeIn(file), Paths, replace);
    }

    private static StartupException Usage(string message) => new(message, ExitCode.Usage);

    private RestoreTarget OpenDisks() => ServerDirectories.Length > 0 || ClusterFilePath is not null
        ? OpenTarget(replace: true)
        : throw Usage("give either --server DIR..., or --config FILE and --node N");

    private RestoreTarget OpenTarget(bool replace)
    {
        if (ServerDirectories.Length > 0)
        {
            if (Node is not null || (ClusterFilePath ?? MetadataDirectory ?? Paths.Of(FileSetting.BasePath)) is not null)
                throw Usage("--server takes no --node, --config, --out or --base-path");
            return RestoreTargets.OfServer(ServerDirectories, Paths, replace);
        }

        if (Node is null)
            throw Usage("--node must be the number of a node");
        return (ClusterFilePath, MetadataDirectory) switch
        {
            ({ } file, null) => OpenNode(file, replace),
            (null, { } directory) => RestoreTarget.OfDirectory(
                directory, Node.Number ?? throw Usage("with --out, --node must be a number, because nothing lists the names"),
                replace),
            _ => throw Usage("give either --config FILE to restore a node, or --out DIR to create only a metadata directory"),
        };
    }
}
