using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>What the command line of <c>s3d server</c> says about MinIO's drives.</summary>
/// <param name="Directories">The drives of this host, as absolute paths.</param>
/// <param name="Mode">What to do with them.</param>
public sealed record VolumeImportOptions(IReadOnlyList<string> Directories, VolumeImportMode Mode)
{
    public MinioKms Kms { get; init; } = MinioKms.None;

    /// <summary>Of <c>MINIO_STORAGE_CLASS_STANDARD</c>.</summary>
    public int? Parity { get; init; }

    /// <summary>The bandwidth limit with which the migrations start; 0 for none.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>How messages name the drives.</summary>
    public string Name => Mode == VolumeImportMode.Volume || Directories.Count == 1 ? Directories[0] : "MinIO's drives";

    /// <summary>Checks the drives of all hosts, as a start does. It changes nothing.</summary>
    /// <param name="others">The other hosts.</param>
    /// <param name="readsUsers">True to read all users and bucket settings too.</param>
    /// <param name="cancel">Cancels the check.</param>
    /// <exception cref="MinioVolumeException">They cannot be imported into a new store.</exception>
    public async Task<MinioFacts> InspectAsync(IEnumerable<IDriveHost> others, bool readsUsers, CancellationToken cancel)
    {
        IDriveHost[] hosts = [new LocalDrives(Directories), .. others];
        var calls = new DriveCalls(() => hosts, null, TimeProvider.System);
        (MinioShape shape, DriveMap map) = await InspectAsync(calls, cancel);
        if (readsUsers)
            await VolumeExport.ReadAsync(
                new MinioSystem(new MinioStore(calls, shape), Kms), null, DateTimeOffset.UnixEpoch, cancel);
        return MinioFacts.Of(shape, map);
    }

    internal async Task<(MinioShape Shape, DriveMap Map)> InspectAsync(DriveCalls calls, CancellationToken cancel)
    {
        if (Mode == VolumeImportMode.Volume && MinioVolume.IsIn(Name) && MinioVolume.DrivesInPoolOf(Name) > 1)
        {
            throw new MinioVolumeException($"{Name} is one of several drives of a MinIO; specify all of them as on MinIO's "
                + $"command line, followed by --import-minio without a value, or {MinioVolumeException.MigrateOnline}");
        }

        (MinioShape shape, DriveMap map) = await MinioSystem.InspectAsync(calls, Kms, Parity, cancel);
        return (await new MinioStore(calls, shape).ListBucketsAsync(cancel)).Conversions is [{ Bucket: var bucket }, ..]
            ? throw new MinioVolumeException(
                $"another store has begun to convert the bucket {bucket} on these drives, and has the only copy of its objects; "
                + "put the directories _predastore of that store back, or recover it with 's3d recover'")
            : (shape, map);
    }
}

/// <summary>How a server uses MinIO's drives.</summary>
public enum VolumeImportMode
{
    /// <summary>They are data directories of the server, but no import was requested. Nothing of them is served.</summary>
    Idle,

    /// <summary><c>--import-minio DIR</c>: a single drive is copied, and the import ends by itself.</summary>
    Volume,

    /// <summary>
    /// <c>--import-minio</c>: the data directories are the drives, and the import waits for a consent to convert them.
    /// </summary>
    Takeover,
}
