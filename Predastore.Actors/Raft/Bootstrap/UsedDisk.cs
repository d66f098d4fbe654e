using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Raft.Bootstrap;

/// <summary>A disk of this node that belongs to a cluster. Beside it an empty replica must not found a new one.</summary>
public sealed record UsedDisk(string Folder, Guid ClusterId)
{
    /// <summary>The first of these folders that belongs to a cluster, or null. It changes nothing.</summary>
    public static UsedDisk? Among(IDisk disk, IEnumerable<string> folders)
    {
        foreach (string folder in folders)
        {
            try
            {
                if (StorageIdentity.TryRead(disk, folder) is { } identity)
                    return new UsedDisk(folder, identity.ClusterId);
            }
            catch (IOException)
            {
                // The node reports this when it opens the disk.
            }
        }

        return null;
    }

    /// <summary>What is wrong if the metadata folder beside this disk is empty, and what to do.</summary>
    public string Refusal(string metadataFolder)
        => "the metadata directory is empty: mount it, or restore it with 's3d recover'. "
            + $"{metadataFolder} has no metadata, but the disk {Folder} belongs to cluster {ClusterId}, and a new cluster could "
            + "not read its objects";
}
