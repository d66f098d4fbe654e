using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>The MinIO volume of <c>s3d server</c>.</summary>
/// <param name="Volume">The directory.</param>
/// <param name="Check">
/// Surveys the volume, and throws <see cref="MinioVolumeException"/> unless it can be imported and fits on the disks. Null if the
/// volume is a data directory of the server, but no import was requested.
/// </param>
public sealed record VolumeImportOptions(MinioVolume Volume, Func<CancellationToken, VolumeSurvey>? Check);
