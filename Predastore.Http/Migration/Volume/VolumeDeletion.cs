using System.Globalization;
using Predastore.Actors.Metadata;
using Predastore.Actors.Migration;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// Deletes migrated keys from MinIO's drives. The mark of a consent is the time at which MinIO last used them, so any start of
/// MinIO stops the deletion. A key goes from all drives that respond, including the remains that a drive has of versions which
/// MinIO had already deleted. Members throw <see cref="MinioVolumeException"/>.
/// </summary>
internal sealed class VolumeDeletion(MinioAccess access, MinioKms kms)
{
    // Short requests, so that reads of the drive get their turn.
    private const int KeysPerRequest = 64;

    public async Task<ReclaimTerms> GetTermsAsync(MinioStore store, MigrationRow migration, CancellationToken cancel)
    {
        VolumeImportState state = await StateAsync(cancel);
        DriveMap map = await store.Calls.FreshMapAsync(cancel);
        if ((await store.ListBucketsAsync(cancel)).Conversions.Any(
            one => one.Bucket == migration.Bucket && one.Owner != migration.StartedMs))
        {
            throw new MinioVolumeException(
                $"another store has begun to convert the bucket {migration.Bucket}, and has objects of it that this one lacks");
        }

        await store.ListAsync(migration.Bucket, "", "", 1, cancel);
        return new ReclaimTerms(map.LastUsed.ToString(CultureInfo.InvariantCulture))
        {
            HasRun = state.HasRun || state.Diverged || map.HasRunSince(state.LastUsed),
        };
    }

    public async Task<LeftoverPage> ListAsync(
        MinioStore store, MigrationRow migration, string after, int limit, CancellationToken cancel)
    {
        if (after.Length == 0)
            await RenameAsync(store, migration, batch: 0, cancel);
        long changedAfter = (await StateAsync(cancel)).ChangedAfter(migration);
        StoredPage page = await store.ListAsync(migration.Bucket, "", after, limit, cancel);
        return new LeftoverPage([.. page.Keys.Select(LeftoverOf)], page.Last)
        {
            Unseen = page switch
            {
                { HasNewBucket: true } => "MinIO has created this bucket again, and the objects in it are not imported. Copy "
                    + "them with an S3 client, and delete that bucket in MinIO.",
                { Silent: { } cause } => $"A drive may still have files of it: {cause}. Bring the drive back.",
                _ => null,
            },
        };

        Leftover LeftoverOf(StoredKey key) => new(key.Key, VolumeHeaders.Listed(migration.Bucket, key, kms))
        {
            Files = key,
            Objection = key.Damage is { } damage ? VolumeHeaders.DamageText(damage)
                : key.Modified > changedAfter ? "MinIO has changed it after the takeover, and this cluster may lack that change."
                : null,
        };
    }

    public static async Task<string?[]> DeleteAsync(
        MinioStore store, MigrationRow migration, IReadOnlyList<Leftover> keys, CancellationToken cancel)
    {
        await RenameAsync(store, migration, migration.Reclaim.Batch, cancel);
        var files =
            from key in keys.Select(leftover => (StoredKey)leftover.Files!)
            from set in key.Sets
            let directories = set.Parsed.SelectMany(meta => meta?.Versions ?? []).Select(version => version.DataDirectory)
                .Where(directory => directory != Guid.Empty).Distinct().Select(directory => $"{directory}").ToArray()
            from file in set.Files.Index()
            where file.Item is not null
            select (Drive: set.Set[file.Index], Key: new KeyDeletion
            {
                Key = key.Key,
                FileModified = file.Item!.Modified,
                DataDirectories = { directories },
            });
        Dictionary<string, string>[] refusals = await Task.WhenAll(files.GroupBy(one => one.Drive.Id).Select(
            drive => DeleteAsync(store, migration, drive.First().Drive, drive.Select(one => one.Key), cancel)));
        return [.. keys.Select(
            key => refusals.Select(drive => drive.GetValueOrDefault(key.Key)).FirstOrDefault(text => text is not null))];
    }

    private static DriveRequest RequestOf(MigrationRow migration, ulong batch, IEnumerable<KeyDeletion> keys) => new()
    {
        Bucket = migration.Bucket,
        Delete = new DriveDeletion
        {
            LastUsed = MarkOf(migration),
            Conversion = new BucketConversion { Owner = migration.StartedMs, Batch = batch },
            Keys = { keys },
        },
    };

    private static long MarkOf(MigrationRow migration)
        => long.TryParse(migration.Reclaim.Consent.SourceMark, CultureInfo.InvariantCulture, out long ticks) ? ticks : 0;

    // Nothing is deleted before most drives of every set have hidden the bucket from MinIO.
    private static async Task RenameAsync(MinioStore store, MigrationRow migration, ulong batch, CancellationToken cancel)
    {
        DriveMap map = await store.Calls.FreshMapAsync(cancel);
        if (map.Pools.Count > 0 && map.HasRunSince(MarkOf(migration)))
        {
            throw new MinioVolumeException("MinIO has run since the consent, so nothing is deleted. Stop MinIO and disable its "
                + "service. Then run 's3d admin migrate reclaim' again, with --accept-minio-start");
        }

        foreach (DriveResponse[] set in await Task.WhenAll(
            map.Sets.Select(set => store.Calls.CallAllAsync(set, RequestOf(migration, batch, []), cancel))))
        {
            if (set.Count(response => response.Failure.Length > 0) * 2 > set.Length)
                throw new MinioVolumeException(Array.Find(set, response => response.Failure.Length > 0)!.Failure);
        }
    }

    // Returns why keys stay on the drive.
    private static async Task<Dictionary<string, string>> DeleteAsync(
        MinioStore store, MigrationRow migration, DriveSlot drive, IEnumerable<KeyDeletion> keys, CancellationToken cancel)
    {
        Dictionary<string, string> refusals = [];
        foreach (KeyDeletion[] some in keys.Chunk(KeysPerRequest))
        {
            DriveRequest request = RequestOf(migration, migration.Reclaim.Batch, some);
            DriveResponse response = await store.Calls.CallAsync(drive, request, default, cancel);
            foreach (string key in response.Failure.Length > 0 ? some.Select(one => one.Key) : response.ChangedKeys)
                refusals[key] = response.Failure.Length > 0
                    ? $"A drive keeps its files: {response.Failure}."
                    : "It has just been changed.";
        }

        return refusals;
    }

    private async Task<VolumeImportState> StateAsync(CancellationToken cancel)
        => await access.StateAsync(cancel) ?? throw new MinioVolumeException("this store has no record of an import");
}
