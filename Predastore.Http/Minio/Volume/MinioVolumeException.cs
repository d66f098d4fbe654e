using System.Text.Json;

namespace Predastore.Http.Minio.Volume;

/// <summary>A MinIO volume cannot be imported. The message is one line without a final period, and says what to do.</summary>
public sealed class MinioVolumeException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The advice for everything that only MinIO itself can read.</summary>
    public const string MigrateOnline = "start s3d on an empty directory, and migrate from the running MinIO with "
        + "'s3d admin migrate' (docs/guides/migration.md)";

    /// <summary>True if drives or hosts are offline, and may return.</summary>
    public bool IsOutage { get; init; }

    /// <summary>Runs a read of a file or directory, and adds the path to its errors.</summary>
    internal static T Guard<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (UnauthorizedAccessException error)
        {
            throw new MinioVolumeException($"there is no permission to read {path}; run s3d as the user that ran MinIO", error);
        }
        catch (Exception error) when (error is IOException or InvalidDataException or JsonException or FormatException)
        {
            // The message of the JSON reader may quote a secret.
            string cause = error is JsonException ? "it is not the JSON that MinIO writes" : error.Message.TrimEnd('.');
            throw new MinioVolumeException($"cannot read {path}: {cause}; check the disk, or restore it from a backup", error);
        }
    }
}
