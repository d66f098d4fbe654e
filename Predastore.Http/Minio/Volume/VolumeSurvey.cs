using System.IO.Hashing;
using System.Text;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Minio.Volume;

/// <summary>
/// One pass over all metadata of a volume. Clients write to the store as soon as an import has begun, and then going back to
/// MinIO loses data. So whatever cannot be imported must be found before.
/// </summary>
public sealed class VolumeSurvey
{
    private const int DamagedNamedMax = 5, SmallBytesMax = 128 << 10;

    private readonly MinioVolume _volume;
    private readonly XxHash64 _digest = new();
    private readonly List<ArchiveFile> _identities = [], _settings = [];
    private readonly SortedDictionary<string, (long Count, string Example)> _unsupported = new(StringComparer.Ordinal);
    private readonly List<string> _damaged = [];
    private long _damagedCount;

    private VolumeSurvey(MinioVolume volume) => (_volume, Id, LastUsed) = (volume, volume.ReadId(), volume.LastUsed);

    /// <summary>The number of versions and delete markers.</summary>
    public long Versions { get; private set; }

    /// <summary>The size of all versions.</summary>
    public long Bytes { get; private set; }

    /// <summary>The share of <see cref="Bytes"/> in objects so small that a store may keep full copies of them.</summary>
    public long SmallBytes { get; private set; }

    internal Guid Id { get; }

    /// <inheritdoc cref="MinioVolume.LastUsed"/>
    internal long LastUsed { get; }

    /// <summary>Changes with any version, bucket, setting or user, but not if MinIO only starts and serves reads.</summary>
    internal ulong Digest => _digest.GetCurrentHashAsUInt64();

    /// <exception cref="MinioVolumeException">The volume cannot be read.</exception>
    public static VolumeSurvey Take(MinioVolume volume, CancellationToken cancel)
    {
        var survey = new VolumeSurvey(volume);
        survey._identities.AddRange(VolumeExport.OfIdentities(volume));
        foreach (string bucket in volume.BucketDirectories())
        {
            bool isAllowed = ResourceName.IsValidBucket(bucket) && !ReservedBuckets.Has(bucket);
            string root = Path.Join(volume.Root, bucket);
            if (isAllowed)
                survey._settings.AddRange(VolumeExport.OfBucket(volume, bucket));
            else if (volume.Tree.Keys(root).Any())
                throw new MinioVolumeException($"the bucket name {bucket} is not allowed; in MinIO, move its objects elsewhere");
            foreach (string key in volume.Tree.Keys(root))
            {
                cancel.ThrowIfCancellationRequested();
                survey.AddKey($"{bucket}/{key}", KeyTree.DirectoryOf(root, key));
            }
        }

        foreach (ArchiveFile file in survey._identities.Concat(survey._settings))
            survey.AddToDigest(file.Path, XxHash64.HashToUInt64(file.Bytes));
        return survey;
    }

    /// <exception cref="MinioVolumeException">The volume has versions or settings that cannot be imported.</exception>
    public void RequireImportable()
    {
        if (_unsupported.Count > 0)
        {
            IEnumerable<string> kinds = _unsupported.Select(
                kind => $"{kind.Key} ({Plural.Count(kind.Value.Count, "version")}, such as {SafeText.Line(kind.Value.Example)})");
            throw new MinioVolumeException($"{_volume.Root} cannot be imported, because it has objects that are "
                + $"{string.Join(" or ", kinds)}; {MinioVolumeException.MigrateOnline}");
        }

        if (_damagedCount > 0)
        {
            throw new MinioVolumeException($"{Plural.Count(_damagedCount, "file")} of MinIO cannot be read, such as "
                + $"{string.Join(", ", _damaged)}; restore them, delete the affected versions in MinIO, move an xl.meta out of "
                + $"the volume to go without all versions of its key, or {MinioVolumeException.MigrateOnline}");
        }

        _ = Translate(null, DateTimeOffset.UnixEpoch);
    }

    /// <summary>The users and buckets. The service accounts of <paramref name="rootUser"/> become keys of the account.</summary>
    internal MinioImport Translate(string? rootUser, DateTimeOffset now)
    {
        try
        {
            var import = new MinioImport();
            new MinioIdentities(import, _volume.Root, _identities, rootUser, now).Read();
            MinioBuckets.Read(import, _volume.Root, _settings);
            AddOmissions(import);
            return import;
        }
        catch (MinioArchiveException error)
        {
            // Its second sentence is advice for archives.
            throw new MinioVolumeException($"{error.Message.Split(". ")[0]}; {MinioVolumeException.MigrateOnline}", error);
        }
    }

    private void AddOmissions(MinioImport import)
    {
        foreach (string bucket in _volume.MissingBuckets())
            import.Lose("directory", bucket, "MinIO has settings for this bucket, but its directory is missing");
        string uploads = _volume.SystemPath("multipart");
        if (KeyTree.Exists(uploads) && _volume.Tree.Keys(uploads).Count() is > 0 and int count)
            import.Lose("uploads", "in progress", $"Clients must repeat {Plural.Count(count, "unfinished multipart upload")}");
    }

    private void AddKey(string name, string directory)
    {
        try
        {
            XlMeta meta = _volume.Tree.Read(directory);
            AddToDigest(name, meta.Digest);
            foreach (XlVersion version in meta.Versions)
            {
                Versions++;
                Bytes += version.Size;
                SmallBytes += version.Size <= SmallBytesMax ? version.Size : 0;
                if (version.Unsupported is { } state)
                    _unsupported[state] = (_unsupported.GetValueOrDefault(state).Count + 1, name);
                foreach (string file in XlBlocks.MissingFiles(directory, version))
                    AddDamaged(file, $"it is missing, and version {version.Id} needs it");
            }
        }
        catch (MinioVolumeException error) when (error.InnerException is InvalidDataException cause)
        {
            AddDamaged(Path.Join(directory, XlMeta.FileName), cause.Message);
        }
    }

    private void AddDamaged(string file, string problem)
    {
        if (_damagedCount++ < DamagedNamedMax)
            _damaged.Add(SafeText.Line($"{file} ({problem})"));
    }

    private void AddToDigest(string name, ulong content) => _digest.Append(Encoding.UTF8.GetBytes($"{name}\0{content}\0"));
}
