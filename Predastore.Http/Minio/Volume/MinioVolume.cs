using System.Text.Json;
using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// The data directory of a stopped single-drive MinIO. It is only read. Members throw <see cref="MinioVolumeException"/>.
/// <code>
/// BUCKET/KEY/xl.meta                       the versions of a key, and the data of small ones
/// BUCKET/KEY/UUID/part.N                   the data of the others
/// .minio.sys/format.json                   the kind and ID of the deployment
/// .minio.sys/buckets/BUCKET/.metadata.bin  the settings of a bucket, stored as an object
/// .minio.sys/config/iam/                   users, groups and policies, stored as objects
/// </code>
/// </summary>
/// <param name="root">An absolute path.</param>
public sealed class MinioVolume(string root)
{
    private const string SystemName = ".minio.sys";
    private const int SystemObjectBytesMax = 16 << 20, LinksMax = 8;

    /// <summary>The absolute path.</summary>
    public string Root => root;

    internal KeyTree Tree { get; } = new();

    /// <summary>Changes whenever MinIO starts, because MinIO replaces its directory of temporary files.</summary>
    internal long LastUsed => MinioVolumeException.Guard(root, () => Directory.GetLastWriteTimeUtc(SystemPath("tmp")).Ticks);

    /// <summary>True if any kind of MinIO has used the directory.</summary>
    public static bool IsIn(string directory) => Directory.Exists(Path.Join(directory, SystemName));

    /// <summary>
    /// The directory at or above an absolute path that a MinIO on that drive would list as a bucket; null if there is none.
    /// Neither directory need exist.
    /// </summary>
    /// <exception cref="IOException">A symbolic link cannot be resolved.</exception>
    public static string? FindBucketAround(string path) => FindBucketAround(path, LinksMax);

    /// <summary>Why the kind of this MinIO directory cannot be imported, and what to do instead; null if it can.</summary>
    public string? WhyNotImportable()
    {
        if (!File.Exists(SystemPath("format.json")))
            return $"{root} contains MinIO data without a readable format.json; {MinioVolumeException.MigrateOnline}";
        try
        {
            ReadId();
            return null;
        }
        catch (MinioVolumeException error)
        {
            return error.Message;
        }
    }

    internal string SystemPath(string name) => Path.Join(root, SystemName, name);

    /// <summary>Returns the deployment ID, and refuses all other kinds of MinIO directories.</summary>
    internal Guid ReadId()
    {
        string path = SystemPath("format.json");
        if (!KeyTree.Exists(path))
            throw new MinioVolumeException($"{path} does not exist; mount and specify the directory that 'minio server' used");
        VolumeFormat? format = MinioVolumeException.Guard(
            path, () => JsonSerializer.Deserialize(File.ReadAllBytes(path), VolumeJson.Default.VolumeFormat));
        if (format is { Format: "xl-single" or "xl", Xl.Sets: [[_]] })
            return format.Id;
        string kind = format?.Format switch
        {
            "xl" => "is one of several drives of a MinIO",
            "fs" => "has the format of MinIO's old filesystem mode",
            _ => "has an unknown MinIO format",
        };
        throw new MinioVolumeException($"{root} {kind}, which cannot be imported; {MinioVolumeException.MigrateOnline}");
    }

    /// <summary>The directories that MinIO may treat as buckets, sorted.</summary>
    internal string[] BucketDirectories() => MinioVolumeException.Guard(root, () =>
    {
        FileInfo? broken = new DirectoryInfo(root).EnumerateFiles()
            .FirstOrDefault(file => IsBucketName(file.Name) && file.ResolveLinkTarget(true) is { Exists: false });
        return broken is null ? BucketsIn(root) : throw new MinioVolumeException(
            $"{broken.FullName} is a symbolic link whose target is missing; mount the target, or remove the link");
    });

    /// <summary>The buckets for which MinIO has settings, but no directory.</summary>
    internal string[] MissingBuckets() => MinioVolumeException.Guard<string[]>(root, () =>
        SystemPath("buckets") is var settings && !Directory.Exists(settings) ? [] :
        [.. BucketsIn(settings).Except(BucketsIn(root)).Where(name => Path.Exists(Path.Join(settings, name, ".metadata.bin")))]);

    /// <summary>The content of one of MinIO's own objects; null if it does not exist.</summary>
    internal byte[]? ReadSystemObject(string directory)
    {
        if (Tree.Read(directory).Versions is not [{ IsDeleteMarker: false } version, ..])
            return null;
        if ((version.Size > SystemObjectBytesMax ? "too large" : version.Unsupported) is { } state)
            throw new MinioVolumeException($"{directory} is {state}; {MinioVolumeException.MigrateOnline}");
        using var content = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in XlBlocks.Read(directory, version, 0, version.Size))
            content.Write(piece.Span);
        return content.ToArray();
    }

    private static string? FindBucketAround(string path, int linksLeft)
    {
        for (var directory = new DirectoryInfo(path); directory.Parent is { } parent; directory = parent)
        {
            if (IsBucketName(directory.Name) && IsIn(parent.FullName))
                return directory.FullName;
            if (linksLeft > 0 && directory.LinkTarget is not null
                && FindBucketAround(directory.ResolveLinkTarget(returnFinalTarget: true)!.FullName, linksLeft - 1) is { } bucket)
                return bucket;
        }

        return null;
    }

    private static bool IsBucketName(string name) => char.IsAsciiLetterOrDigit(name[0]) && !StrayFiles.IsStray(name);

    private static string[] BucketsIn(string directory) =>
    [
        .. Directory.EnumerateDirectories(directory).Select(path => Path.GetFileName(path)).Where(IsBucketName)
            .Order(StringComparer.Ordinal),
    ];
}
