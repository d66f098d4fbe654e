using Predastore.Host.Config;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;

namespace Predastore.Host.Deployment.Server;

/// <summary>
/// Reads <c>--import-minio</c>, and checks the drives before a new store writes its first file.
/// </summary>
internal static class MinioImportStart
{
    public const string Flag = "--import-minio", Variable = "S3D_IMPORT_MINIO";

    /// <summary>The value of the setting if the flag has none, so that the data directories are MinIO's drives.</summary>
    public const string Takeover = "on";

    private static readonly string[] KeyServers = ["MINIO_KMS_KES_ENDPOINT", "MINIO_KMS_SERVER"];

    /// <summary><see cref="Takeover"/>, or the absolute path of a single drive.</summary>
    public static string ValueOf(Given given) => given.Text switch
    {
        "" => throw new StartupException($"{Flag} is empty; specify the data directory of MinIO", ExitCode.Usage),
        Takeover when !MinioVolume.IsIn(Takeover) => Takeover,
        _ => Path.TrimEndingDirectorySeparator(Path.GetFullPath(given.Text)),
    };

    /// <summary>
    /// A unit file puts its options before the directories, so the flag takes the first of them for its value. That is given back
    /// if it cannot be a single drive beside other directories.
    /// </summary>
    public static (string[] Directories, Given? Flag) Untangle(string[] directories, Given? flag, bool hasVolumesVariable)
    {
        if (flag is not { Text: not (Takeover or "") and var word })
            return (directories, flag);
        bool isList = word.Contains("://", StringComparison.Ordinal)
            || (word.Contains("...", StringComparison.Ordinal) && !Path.Exists(word));
        return isList || (directories is [] && !hasVolumesVariable)
            ? ([word, .. directories], new Given(flag.Source, Takeover))
            : (directories, flag);
    }

    /// <exception cref="StartupException">The variables name a key server, so the drives cannot be imported.</exception>
    public static void RefuseKeyServer(ServerVariables variables)
    {
        if (variables.Find(KeyServers) is { } server)
        {
            throw new StartupException($"{Flag}: {server.Source} is set, and the keys of KES and other key servers cannot be "
                + $"used; {MinioVolumeException.MigrateOnline}");
        }
    }

    /// <summary>Null if the server has nothing to do with MinIO's drives.</summary>
    /// <exception cref="StartupException">A data directory would be inside the drive.</exception>
    public static VolumeImportOptions? OptionsOf(ServerSettings settings)
    {
        if (settings.MinioDirectory is { } directory && settings.Folders.FirstOrDefault(
            folder => folder.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal)) is { } inner)
        {
            throw new StartupException(
                $"{inner} would be a bucket of MinIO; specify {directory} itself, or a directory outside of it", ExitCode.Usage);
        }

        if (settings.MinioDrives is [])
            return settings.Folders.Where(MinioVolume.IsIn).ToArray() is [_, ..] shared
                ? new(shared, VolumeImportMode.Idle)
                : null;
        return new(settings.MinioDrives, settings.TakesOver ? VolumeImportMode.Takeover : VolumeImportMode.Volume)
        {
            Kms = settings.Kms,
            Parity = settings.MinioParity,
            BytesPerSecond = settings.Values.Of(ServerSetting.ImportLimit),
        };
    }

    /// <summary>Checks the drives for a new single server. Returns MinIO's erasure coding if the store must adopt it.</summary>
    /// <exception cref="StartupException">They cannot be imported.</exception>
    public static async Task<ClusterLayout?> CheckAsync(ServerSettings settings, CancellationToken cancel)
    {
        if (OptionsOf(settings) is not { Mode: not VolumeImportMode.Idle } options)
            return null;
        MinioFacts facts = await GuardAsync(() => options.InspectAsync([], readsUsers: true, cancel));
        int disks = settings.Folders.Count;
        return settings.TakesOver ? TakeoverLayout.Adopt(settings.Parity.LayoutFor(disks), facts, disks) : null;
    }

    /// <exception cref="StartupException">The check has refused the drives.</exception>
    public static async Task<T> GuardAsync<T>(Func<Task<T>> check)
    {
        try
        {
            return await check();
        }
        catch (MinioVolumeException error)
        {
            throw new StartupException($"{Flag}: {error.Message}");
        }
    }
}
