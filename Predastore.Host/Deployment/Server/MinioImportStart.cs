using Predastore.Host.Config;
using Predastore.Host.Deployment.Definition;
using Predastore.Host.Deployment.Directories;
using Predastore.Http.Migration.Volume;
using Predastore.Http.Minio.Volume;
using Predastore.Shards.Disk;

namespace Predastore.Host.Deployment.Server;

/// <summary>Reads <c>--import-minio</c>, and checks the volume before a new store writes its first file.</summary>
internal static class MinioImportStart
{
    public const string Flag = "--import-minio", Variable = "S3D_IMPORT_MINIO";

    /// <summary>The absolute path of the volume.</summary>
    public static string DirectoryOf(Given given) => given.Text is ""
        ? throw new StartupException($"{Flag} is empty; specify the data directory of MinIO", ExitCode.Usage)
        : Path.TrimEndingDirectorySeparator(Path.GetFullPath(given.Text));

    /// <summary>Null if the server has nothing to do with a MinIO volume.</summary>
    /// <exception cref="StartupException">The volume cannot be imported into these directories.</exception>
    public static VolumeImportOptions? Prepare(
        ServerSettings settings, ClusterDefinition definition, bool isNewStore, TextWriter output, CancellationToken cancel)
    {
        // Other hosts cannot read a MinIO volume, so none is admitted before its import has ended.
        if (definition.Members is not [var only])
            return null;
        var note = new StoreNote(only.Disks.Count, definition.Data, definition.Parity, definition.Region);
        if (settings.MinioDirectory is not { } directory)
            return settings.Folders.FirstOrDefault(MinioVolume.IsIn) is { } shared ? new(new MinioVolume(shared), null) : null;
        string below = directory + Path.DirectorySeparatorChar;
        if (settings.Folders.FirstOrDefault(folder => folder.StartsWith(below, StringComparison.Ordinal)) is { } inner)
        {
            throw new StartupException(
                $"{inner} would be a bucket of MinIO; specify {directory} itself, or a directory outside of it", ExitCode.Usage);
        }

        var volume = new MinioVolume(directory);
        VolumeSurvey? passed = null;
        try
        {
            // For an existing store, only its metadata knows whether the import has begun.
            if (isNewStore)
                Check(cancel);
            return new VolumeImportOptions(volume, Check);
        }
        catch (MinioVolumeException error)
        {
            throw new StartupException($"{Flag}: {error.Message}");
        }

        VolumeSurvey Check(CancellationToken stop)
        {
            if (passed is not null)
                return passed;
            if (MinioVolume.IsIn(directory))
                output.WriteLine($"checking the metadata of all objects in {directory}");
            var survey = VolumeSurvey.Take(volume, stop);
            survey.RequireImportable();
            long bytes = ImportSpace.BytesPerDisk(note, survey.Bytes, survey.SmallBytes, survey.Versions);
            ImportSpace.Require(
                settings.Folders, bytes, new SpaceLedger(new FileDisk(), settings.Values.Of(NodeSetting.DiskReserve)).Measure);
            return passed = survey;
        }
    }
}
