using Predastore.Actors.Client;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Nodes;
using Predastore.Http.Admin.Recovery;
using Predastore.Http.Admin.Storages;
using Predastore.Http.Minio.Volume;
using Predastore.Http.Remotes;

namespace Predastore.Http.Migration.Volume;

/// <summary>
/// Refuses the actions of other features that would destroy what a takeover still needs. The store moves only its own shards
/// away, so a drive with MinIO's files would look safe to unplug. And after a restore, the unknown shards may be the only copy of
/// converted objects.
/// </summary>
public sealed class DriveGuard(MinioAccess access, Func<CancellationToken, Task<IReadOnlyDictionary<uint, NodeReport>>> reports)
{
    private static readonly AdminContract[] Retiring =
        [StorageActions.Drain, StorageActions.Replace, StorageActions.Remove, NodeActions.Remove];

    public IEnumerable<AdminAction> Protect(IEnumerable<AdminAction> actions) => actions.Select(action =>
        action.Contract == RecoveryActions.ReleaseShards ? action.GuardedBy((_, cancel) => RequireNothingForgottenAsync(cancel))
        : Retiring.Contains(action.Contract)
            ? action.GuardedBy((body, cancel) => CheckAsync(action.Contract.Validate(body), cancel))
        : action);

    internal static string ForgottenText(string[] buckets)
        => $"This metadata is older than the conversion of {RemoteResponse.QuoteAll(buckets)}. MinIO's files of the converted "
            + "objects are gone, and the unknown shards are their only copy. Stop all hosts, and choose a newer source of "
            + "'s3d recover' (docs/guides/recovery.md#undo-a-recovery). If there is none, give those objects up with "
            + "'s3d admin migrate finish --drop-unreadable'.";

    private async Task RequireNothingForgottenAsync(CancellationToken cancel)
    {
        try
        {
            if (await access.FindForgottenAsync(cancel) is [_, ..] buckets)
                throw new AdminException(AdminFault.Refused, $"Nothing was released. {ForgottenText(buckets)}");
        }
        catch (MinioVolumeException error)
        {
            throw new AdminException(AdminFault.Refused, "Nothing was released, because the shards may be objects that were "
                + $"converted after the time of this metadata, and MinIO's drives cannot tell: {error.Message}. If the drives "
                + "are gone, first try 's3d recover', and else cancel the migration.");
        }
    }

    // A drive that is already offline can be retired.
    private async Task CheckAsync(object request, CancellationToken cancel)
    {
        request = request is StorageReplacement replacement ? new StorageIds { Ids = [replacement.Old] } : request;
        IReadOnlyList<(uint Node, string Directory)> needed = await access.NeededDrivesAsync(cancel);
        if (needed.Count == 0)
            return;
        IReadOnlyDictionary<uint, NodeReport> nodes = await reports(cancel);
        foreach ((uint node, string directory) in needed)
        {
            bool isRetired = request is StorageIds disks
                ? nodes.GetValueOrDefault(node)?.Storages.Any(disk => disks.Ids.Contains(disk.Id)
                    && disk.Folder.StartsWith(directory + Path.DirectorySeparatorChar, StringComparison.Ordinal)) == true
                : ((NodeTarget)request).Node == node;
            if (isRetired)
            {
                throw new AdminException(AdminFault.Refused, $"{directory} on node {node} still has objects in MinIO's format, "
                    + "which nothing would move. First convert them with 's3d admin migrate reclaim', or finish the migration.");
            }
        }
    }
}
