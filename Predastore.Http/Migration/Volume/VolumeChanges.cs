using Predastore.Actors.Metadata;
using Predastore.Http.Minio.Volume;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// Finds out whether a MinIO that has run during or after an import has changed anything, or has only served reads. Every change
/// gives a file or its directory a new time.
/// </summary>
internal static class VolumeChanges
{
    /// <summary>True if an object, a bucket, a setting or a user has changed.</summary>
    /// <exception cref="MinioVolumeException">The drives cannot be read.</exception>
    public static async Task<bool> FindAsync(
        MinioStore store, VolumeImportState state, IReadOnlyList<MigrationRow> migrations, CancellationToken cancel)
    {
        long since = migrations.Select(state.ChangedAfter).DefaultIfEmpty(Math.Max(state.Began, state.LastUsed)).Min();
        since = state.Began > 0 ? state.Began : since;
        string[] buckets = (await store.ListBucketsAsync(cancel)).Buckets;
        if (migrations.Any(migration => migration.Reclaim is null && !buckets.Contains(migration.Bucket)))
            return true;
        foreach (string prefix in VolumeExport.IdentityPrefixes)
        {
            if (await HasChangedAsync(MinioDrive.SystemBucket, prefix))
                return true;
        }

        // A bucket that is being converted was hidden from MinIO. If it is there again, MinIO has created it.
        foreach (string bucket in buckets.Where(VolumeExport.IsAllowed))
        {
            StoredKey settings =
                await store.ReadKeyAsync(MinioDrive.SystemBucket, VolumeExport.SettingsKeyOf(bucket), true, cancel);
            if (settings.Modified > since || await HasChangedAsync(bucket, ""))
                return true;
        }

        return false;

        ValueTask<bool> HasChangedAsync(string bucket, string prefix)
            => store.PagesAsync(bucket, prefix, cancel).AnyAsync(page => page.Newest > since, cancel);
    }
}
