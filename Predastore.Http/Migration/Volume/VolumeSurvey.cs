using System.Text.RegularExpressions;
using Predastore.Actors.Metadata;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// One pass over the metadata of all objects, for <c>s3d server --check</c>. It finds what only the objects reveal, before
/// anybody stops MinIO. It only reads, so MinIO may be running.
/// </summary>
public sealed partial class VolumeSurvey
{
    private const int KindsMax = 20, AtOnce = 8, SmallBytesMax = 128 << 10;
    private const string OtherKinds = "~";

    private readonly SortedDictionary<string, (long Count, string Example)> _unreadable = new(StringComparer.Ordinal);

    private VolumeSurvey(MinioFacts facts) => Facts = facts;

    public MinioFacts Facts { get; }

    public int Buckets { get; private set; }

    /// <summary>The number of versions and delete markers.</summary>
    public long Versions { get; private set; }

    /// <summary>The size of all versions.</summary>
    public long Bytes { get; private set; }

    /// <summary>The share of the objects for this host, after compression and before parity.</summary>
    public double LocalBytes { get; private set; }

    /// <summary>The part of <see cref="LocalBytes"/> in objects so small that a store may keep full copies of them.</summary>
    public double LocalSmallBytes { get; private set; }

    /// <summary>The size of the drives of this host.</summary>
    public long LocalCapacity { get; private init; }

    /// <summary>The versions that are encrypted with SSE-C.</summary>
    public long NeedClientKeys { get; private set; }

    /// <summary>One line for each kind of version that cannot be imported.</summary>
    public IEnumerable<string> Unreadable => _unreadable.Select(
        kind => SafeText.Line($"{Plural.Count(kind.Value.Count, "version")}, such as {kind.Value.Example}"));

    /// <param name="options">The drives of this host.</param>
    /// <param name="hasOtherHosts">True if they are only some of the drives. Then one drive of each set is believed.</param>
    /// <param name="cancel">Cancels the pass.</param>
    /// <exception cref="MinioVolumeException">The drives cannot be imported at all.</exception>
    public static async Task<VolumeSurvey> TakeAsync(VolumeImportOptions options, bool hasOtherHosts, CancellationToken cancel)
    {
        IDriveHost[] hosts = [new LocalDrives(options.Directories)];
        var calls = new DriveCalls(() => hosts, null, TimeProvider.System);
        DriveMap map = await calls.FreshMapAsync(cancel);
        MinioSystem.RequireOneDeployment(map);
        MinioFacts facts = hasOtherHosts
            ? MinioFacts.Of(new MinioShape(map.Id, map.Pools.Count, options.Parity), map)
            : await options.InspectAsync([], readsUsers: true, cancel);
        var store = new MinioStore(calls, hasOtherHosts ? null : (await options.InspectAsync(calls, cancel)).Shape);
        var survey = new VolumeSurvey(facts) { LocalCapacity = map.Drives.Sum(drive => drive.State?.BytesTotal ?? 0) };
        foreach (string bucket in (await store.ListBucketsAsync(cancel)).Buckets.Where(VolumeExport.IsAllowed))
        {
            survey.Buckets++;
            await foreach (StoredKey[] keys in store.PagesAsync(bucket, "", cancel).SelectMany(page => page.Keys.Chunk(AtOnce)))
            {
                Array.ForEach(keys, key => survey.Add(bucket, key, options.Kms, hasOtherHosts));
                if (hasOtherHosts)
                    continue;
                List<string>[] faults = await Task.WhenAll(keys.Select(key => CheckFilesAsync(store, bucket, key, cancel)));
                foreach ((StoredKey key, List<string> own) in keys.Zip(faults))
                    own.ForEach(fault => survey.AddUnreadable(bucket, key.Key, fault));
            }
        }

        return survey;
    }

    private void Add(string bucket, StoredKey key, MinioKms kms, bool hasOtherHosts)
    {
        DriveSlot[] set = key.Sets[0].Set;
        double share = hasOtherHosts ? set.Count(drive => drive.State is not null) / (double)set.Length : 1;
        NeedClientKeys += key.Versions.Count(one => one.Version.Encryption == "SSE-C");
        foreach (ListedVersion version in VolumeHeaders.Listed(bucket, key, kms))
        {
            double local = share * (version.StoredSize > 0 ? version.StoredSize : version.Size);
            (Versions, Bytes) = (Versions + 1, Bytes + (long)version.Size);
            (LocalBytes, LocalSmallBytes) = (LocalBytes + local, LocalSmallBytes + (version.Size <= SmallBytesMax ? local : 0));
            if (version.IsDoubtful)
                AddUnreadable(bucket, key.Key, version.Doubt);
        }
    }

    // One text for each version that lacks part files.
    private static async Task<List<string>> CheckFilesAsync(
        MinioStore store, string bucket, StoredKey key, CancellationToken cancel)
    {
        List<string> faults = [];
        foreach (VotedVersion voted in key.Versions.Where(
            one => one is { Doubt: null, Version: { IsDeleteMarker: false, Unsupported: null } }))
        {
            if (await new ShardReader(store.Calls, bucket, key, voted).FindIncompletePartAsync(cancel) is not { } fault)
                continue;

            // A running MinIO may have deleted the version since it was listed.
            StoredKey now = await store.ReadKeyAsync(bucket, key.Key, isStrict: true, cancel);
            if (now.Versions.Any(one => one.Doubt is null && one.Version.DataDirectory == voted.Version.DataDirectory))
                faults.Add($"Its {fault.TrimEnd('.')}. Restore the files, or delete the version.");
        }

        return faults;
    }

    private void AddUnreadable(string bucket, string key, string why)
    {
        string kind = PathOrNumber().Replace(why.Replace($"/{key}", "/", StringComparison.Ordinal), "");
        kind = _unreadable.Count < KindsMax || _unreadable.ContainsKey(kind) ? kind : OtherKinds;
        _unreadable[kind] = (_unreadable.GetValueOrDefault(kind).Count + 1, $"{bucket}/{key}. {why}");
    }

    [GeneratedRegex(@"\S*/\S*|\d+")]
    private static partial Regex PathOrNumber();
}
