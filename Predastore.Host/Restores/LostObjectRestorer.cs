using System.Runtime.CompilerServices;
using Predastore.Actors.Backups;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Host.Client;
using Predastore.Http.Admin.Damage;

namespace Predastore.Host.Restores;

/// <summary>
/// <c>s3d admin damage restore --from</c>: repairs the lost versions that a snapshot has. Unlike <see cref="ObjectRestorer"/>, it
/// sends no other version, so nothing comes back that was deleted on purpose.
/// </summary>
internal static class LostObjectRestorer
{
    private const int VersionsAtOnce = 8;

    public static async IAsyncEnumerable<DamageOutcome> RunAsync(
        VersionSender sender, Repository repository, SnapshotManifest manifest, IAsyncEnumerable<DamagedObject> lost,
        [EnumeratorCancellation] CancellationToken cancel)
    {
        using SnapshotObjects objects = await sender.OpenAsync(repository, manifest, cancel);
        await foreach (DamagedObject[] some in lost.Chunk(VersionsAtOnce).WithCancellation(cancel))
        {
            foreach (DamageOutcome outcome in await Task.WhenAll(some.Select(RestoreAsync)))
                yield return outcome;
        }

        async Task<DamageOutcome> RestoreAsync(DamagedObject item)
        {
            string? failure = item switch
            {
                { Kind: DamageWords.Upload } => "Open uploads cannot be restored.",
                { Kind: DamageWords.History } => "It was deleted or overwritten.",
                _ => await RepairAsync(sender, objects, item, manifest.Number, cancel),
            };
            return new DamageOutcome(item, failure is null ? DamageWords.Restored : DamageWords.Skipped, failure);
        }
    }

    private static async Task<string?> RepairAsync(
        VersionSender sender, SnapshotObjects objects, DamagedObject item, long snapshot, CancellationToken cancel)
    {
        var selection = new ObjectSelection(item.Bucket, item.Key, "", item.Bucket, MakesCurrent: false);
        RestoreHead? head = await objects.HasBucketAsync(item.Bucket, cancel)
            ? await objects.FindAsync(selection, cancel)
                .FirstOrDefaultAsync(one => VersionId.Format(one.Version) == item.VersionId, cancel)
            : null;
        if (head is null)
        {
            // A backup finds known data by its ID, and so gives it its new name without reading it.
            return $"Snapshot {snapshot} does not have this version. If it was copied or renamed from an object that has a "
                + "backup, make a new backup in this repository, and restore from that.";
        }

        head.WasCurrent = false;
        return await sender.SendAsync(objects, head, cancel) switch
        {
            { Outcome: RestoreOutcome.AlreadyPresent or RestoreOutcome.Merged } => null,
            { Outcome: RestoreOutcome.Failed } failed => $"Snapshot {snapshot} cannot repair it: {failed.Message}.",
            _ => $"Snapshot {snapshot} has another upload of this key. 's3d restore object --make-current' brings that back.",
        };
    }
}
