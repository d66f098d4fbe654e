using System.Diagnostics;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;
using Predastore.Actors.Migration;
using Predastore.Shards.Disk;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// Reads one drive of a stopped MinIO. Members block, and throw <see cref="MinioVolumeException"/>. Thread-safe.
/// <code>
/// BUCKET/KEY/xl.meta                       the versions of a key, and this drive's shards of small ones
/// BUCKET/KEY/UUID/part.N                   its shards of the others
/// _reclaiming/BUCKET                       a bucket that is being converted. MinIO ignores it
/// .minio.sys/format.json                   the deployment, and the place of the drive in it
/// .minio.sys/pool.bin                      the pools. This and the following are stored as objects
/// .minio.sys/buckets/BUCKET/.metadata.bin  the settings of a bucket
/// .minio.sys/config/                       the configuration, users, groups and policies
/// </code>
/// </summary>
/// <param name="root">An absolute path.</param>
internal sealed class MinioDrive(string root)
{
    public const string SystemBucket = ".minio.sys", FormatName = "format.json", ReclaimingName = "_reclaiming";
    public const int FormatBytesMax = 1 << 20, PageBytesMax = 4 << 20, VersionsBytesMax = 128 << 20;

    // A spinning disk lists about 30 keys a second, and a client may be waiting.
    private static readonly TimeSpan PageTimeMax = TimeSpan.FromSeconds(3);

    private readonly KeyTree _tree = new();

    // Without it, each version would parse the whole history of its key.
    private readonly FileCache<XlMeta> _files = new(2, meta => meta.Versions.Count > 8);
    private bool? _ignoresCase;

    public string Root => root;

    /// <summary>Changes whenever MinIO starts or writes, because it does both through its directory of temporary files.</summary>
    public long LastUsed => MinioVolumeException.Guard(root, () => Directory.GetLastWriteTimeUtc(SystemPath("tmp")).Ticks);

    /// <summary>Never throws.</summary>
    public DriveState Describe()
    {
        try
        {
            string path = SystemPath(FormatName);
            return !KeyTree.Exists(path) ? new DriveState { Path = root } : MinioVolumeException.Guard(path, () =>
            {
                DiskSpace space = new FileDisk().Space(root);
                return new DriveState
                {
                    Path = root,
                    Format = UnsafeByteOperations.UnsafeWrap(ReadAll(new FileInfo(path), FormatBytesMax)),
                    LastUsed = LastUsed,
                    IsHealing = KeyTree.Exists(SystemPath("buckets/.healing.bin")),
                    BytesTotal = space.TotalBytes,
                    BytesFree = space.FreeBytes,
                };
            });
        }
        catch (MinioVolumeException error)
        {
            return new DriveState { Path = root, Failure = error.Message };
        }
    }

    public DriveResponse ListBuckets() => MinioVolumeException.Guard(root, () =>
    {
        FileInfo? broken = new DirectoryInfo(root).EnumerateFiles()
            .FirstOrDefault(file => MinioVolume.IsBucketName(file.Name) && file.ResolveLinkTarget(true) is { Exists: false });
        if (broken is not null)
        {
            throw new MinioVolumeException(
                $"{broken.FullName} is a symbolic link whose target is missing; mount the target, or remove the link");
        }

        var response = new DriveResponse { Buckets = { BucketsIn(root) }, Conversions = { new ConversionRecords(this).All } };
        RequireMounted();
        return response;
    });

    public DriveResponse List(string bucket, DriveListing listing) => InBucket(bucket, directory =>
    {
        var walk = new KeyWalk(directory, listing.Prefix, listing.After) { OnlyShrinks = directory == ReclaimedPath(bucket) };
        var response = new DriveResponse();
        (long started, long bytes) = (Stopwatch.GetTimestamp(), 0);
        foreach ((string key, FileInfo file) in _tree.Keys(walk))
        {
            if (response.Files is [.., var last]
                && (response.Files.Count >= listing.Limit || bytes > PageBytesMax
                    || Stopwatch.GetElapsedTime(started) > PageTimeMax))
            {
                response.Last = last.Key;
                break;
            }

            if (Read(key, file) is not { } read)
                continue;
            response.Files.Add(read);
            bytes += read.Versions.Length;
        }

        response.Newest = walk.Newest;
        response.HasNewBucket = walk.OnlyShrinks && KeyTree.Exists(OriginalPath(bucket))
            && MinioVolumeException.Guard(root, () => Directory.EnumerateFileSystemEntries(OriginalPath(bucket)).Any());
        return response;
    });

    public DriveResponse ReadKey(string bucket, string key) => InBucket(bucket, directory =>
    {
        // A path would also find a key that differs in case, for which the client may have no permission.
        FileInfo? file = (_ignoresCase ??= KeyTree.Exists(Path.Join(root, SystemBucket.ToUpperInvariant())))
            ? _tree.Keys(new KeyWalk(directory, key)).Take(1).FirstOrDefault(first => first.Key == key).File
            : KeyTree.Find(directory, key);
        return file is not null && Read(key, file) is { } read ? new DriveResponse { Files = { read } } : new DriveResponse();
    });

    /// <summary>Reads a range of a part file. The caller checks the length and the bit rot checksums.</summary>
    public DriveResponse ReadShard(string bucket, ShardRange range, Memory<byte> buffer) => InBucket(bucket, directory =>
    {
        if (KeyTree.DirectoryOf(directory, range.Key) is not { } home || !Guid.TryParse(range.DataDirectory, out Guid data)
            || range.Offset < 0)
            throw new MinioVolumeException("MinIO cannot have stored this shard");
        KeyTree.RequireNoLinks(directory, home);
        string path = Path.Join(home, $"{data}", $"part.{range.Part}");
        var meta = new FileInfo(Path.Join(home, XlMeta.FileName));
        XlVersion? small = !range.MayBeInline ? null : MinioVolumeException.Guard(
            meta.FullName, () => _files.Get(meta, () => XlMeta.Parse(ReadAll(meta, XlMeta.FileBytesMax)))).Versions
            .FirstOrDefault(one => (one.Id, one.ModifiedNs) == (range.VersionId, range.ModifiedNs) && !one.Inline.IsEmpty);
        if (small is null || (!small.PrefersInline && KeyTree.Exists(path)))
            return new() { ShardBytes = MinioVolumeException.Guard(path, () => ReadFile(path, range.Offset, buffer.Span)) };
        ReadOnlyMemory<byte> inline = small.Inline[(int)Math.Min(range.Offset, small.Inline.Length)..];
        inline = inline[..Math.Min(inline.Length, buffer.Length)];
        inline.CopyTo(buffer);
        return new DriveResponse { ShardBytes = (uint)inline.Length };
    });

    /// <summary>Where a bucket is while it is converted.</summary>
    public string ReclaimedPath(string bucket) => Path.Join(root, ReclaimingName, NameOf(bucket));

    /// <summary>Where MinIO expects a bucket.</summary>
    public string OriginalPath(string bucket) => Path.Join(root, NameOf(bucket));

    /// <summary>The files of an unmounted drive must not look deleted.</summary>
    public void RequireMounted()
    {
        if (!KeyTree.Exists(SystemPath(FormatName)))
            throw new MinioVolumeException($"{root} no longer has MinIO's {FormatName}; mount the drive again");
    }

    private static string NameOf(string bucket)
        => bucket == SystemBucket
            || (bucket.Length > 0 && MinioVolume.IsBucketName(bucket) && !bucket.AsSpan().ContainsAny('/', '\\', '\0'))
            ? bucket
            : throw new MinioVolumeException("MinIO cannot have stored this bucket");

    private static IEnumerable<string> BucketsIn(string directory)
        => Directory.EnumerateDirectories(directory).Select(path => Path.GetFileName(path)).Where(MinioVolume.IsBucketName);

    private static byte[] ReadAll(FileInfo file, int bytesMax) => file.Length <= bytesMax
        ? File.ReadAllBytes(file.FullName)
        : throw new InvalidDataException($"it is larger than {bytesMax >> 20} MiB");

    private static uint ReadFile(string path, long offset, Span<byte> buffer)
    {
        using SafeFileHandle file = File.OpenHandle(path);
        int filled = 0;
        while (filled < buffer.Length && RandomAccess.Read(file, buffer[filled..], offset + filled) is > 0 and int count)
            filled += count;
        return (uint)filled;
    }

    // Null if the file has just been deleted.
    private static KeyFile? Read(string key, FileInfo file)
    {
        var read = new KeyFile { Key = key, Modified = file.LastWriteTimeUtc.Ticks };
        try
        {
            ReadOnlyMemory<byte> versions = file.Name == XlMeta.FileName
                ? XlMeta.WithoutInlineData(ReadAll(file, XlMeta.FileBytesMax))
                : throw new InvalidDataException("it has MinIO's old format xl.json");
            read.Versions = versions.Length <= VersionsBytesMax
                ? ByteString.CopyFrom(versions.Span)
                : throw new InvalidDataException($"its versions take more than {VersionsBytesMax >> 20} MiB");
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (Exception error) when (error is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            read.Damage = $"{file.FullName}: {error.Message.TrimEnd('.')}";
        }

        return read;
    }

    private string SystemPath(string name) => Path.Join(root, SystemBucket, name);

    // A MinIO that starts by accident may create the directory of a renamed bucket again. That one is never used.
    private string? DirectoryOf(string bucket)
        => new[] { ReclaimedPath(bucket), OriginalPath(bucket), ReclaimedPath(bucket) }.FirstOrDefault(KeyTree.Exists);

    // The directory may be renamed or unmounted during the read, and what is then missing has not been deleted.
    private DriveResponse InBucket(string bucket, Func<string, DriveResponse> read)
    {
        for (string? directory = DirectoryOf(bucket); directory is not null; directory = DirectoryOf(bucket))
        {
            try
            {
                DriveResponse response = read(directory);
                if (KeyTree.Exists(directory))
                    return response;
            }
            catch (MinioVolumeException) when (!Path.Exists(directory))
            {
                // It is looked for again.
            }
        }

        RequireMounted();
        return new DriveResponse { LacksBucket = true };
    }
}
