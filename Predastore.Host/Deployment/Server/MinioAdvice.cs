using Predastore.Host.Config;
using Predastore.Host.Deployment.Directories;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using static Predastore.Host.Deployment.Server.MinioImportStart;

namespace Predastore.Host.Deployment.Server;

/// <summary>The error of a start on MinIO's data without <c>--import-minio</c>. It advises no import that must fail.</summary>
internal static class MinioAdvice
{
    /// <summary>The error for one directory, as far as its format decides.</summary>
    /// <param name="folder">Contains MinIO's data.</param>
    /// <param name="imported">The other drives that this start imports.</param>
    public static string For(string folder, IReadOnlyList<string> imported)
    {
        try
        {
            string advice = (MinioVolume.DrivesInPoolOf(folder), imported) switch
            {
                ( > 1, _) => $"to take over all its drives, stop MinIO and end the command line with {Flag} without a value, "
                    + $"or else {MinioVolumeException.MigrateOnline}",
                (_, []) => $"to import it, stop MinIO and run 's3d server' with {Flag} {folder} or {Variable}={folder}, "
                    + $"or else {MinioVolumeException.MigrateOnline}",
                _ => $"the import takes only {imported[0]}, so omit this directory, and use 's3d admin migrate' for it",
            };
            return $"{Untouched(folder)}; {advice}";
        }
        catch (MinioVolumeException error)
        {
            return error.Message;
        }
    }

    /// <summary>If all directories are MinIO's drives, this makes the checks of an import before <see cref="For"/>.</summary>
    /// <exception cref="StartupException">The import would be refused.</exception>
    public static async Task RefuseUnimportableAsync(ServerSettings settings, CancellationToken cancel)
    {
        if (settings is { MinioDrives: [], Folders: [var first, ..] }
            && settings.Folders.All(folder => MinioVolume.HasFormat(folder) && !Path.Exists(StorePaths.OwnOf(folder)))
            && await FindRefusalAsync(settings, cancel) is { } refusal)
            throw new StartupException($"{Untouched(first)} and cannot import as it is: {refusal}");
    }

    private static string Untouched(string folder) => $"{folder} contains MinIO data, which s3d has not touched";

    private static async Task<string?> FindRefusalAsync(ServerSettings settings, CancellationToken cancel)
    {
        try
        {
            var options = new VolumeImportOptions(settings.Folders, VolumeImportMode.Takeover)
            { Kms = settings.Kms, Parity = settings.MinioParity };
            await options.InspectAsync([], readsUsers: true, cancel);
            return null;
        }
        catch (MinioVolumeException error)
        {
            // The other drives may be on other hosts, and the advice asks for all of them.
            return error.IsOutage ? null : error.Message;
        }
    }
}
