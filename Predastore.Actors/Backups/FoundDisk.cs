using Google.Protobuf;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Backups;

/// <summary>A data directory of a stopped node, before a restore changes it.</summary>
/// <param name="StorageId">The id of the disk that the directory holds, or will hold after the restore.</param>
/// <param name="Directory">Its path.</param>
/// <param name="Identity">Null if the directory is empty, so that the restore creates a new disk in it.</param>
public sealed record FoundDisk(uint StorageId, string Directory, DiskIdentity? Identity)
{
    /// <summary>The configured <c>index_path</c>, if any.</summary>
    public string? IndexDirectory { get; init; }

    /// <summary>
    /// Assigns each directory its disk id. It goes by the content, because mount points may have been swapped. It only reads.
    /// </summary>
    /// <exception cref="RestoreRefusedException">A node with the restored metadata would reject one of the disks.</exception>
    public static List<FoundDisk> Identify(IDisk disk, IReadOnlyDictionary<uint, string> directories, BackupRows rows)
    {
        var cluster = new Guid(rows.Cluster().ClusterId.Span, bigEndian: true);
        List<StorageRow> storages = rows.Storages();
        Dictionary<uint, FoundDisk> found = [];
        foreach (string directory in directories.Values)
        {
            if ((IdentityIn(disk, directory) ?? FromSegments(disk, directory)) is not { } identity)
                continue;
            ByteString uuid = ByteString.CopyFrom(identity.DiskUuid.ToByteArray(bigEndian: true));
            if (identity.ClusterId != cluster)
                throw Refuse(directory, $"belongs to cluster {identity.ClusterId:n}, but the metadata to cluster {cluster:n}");
            if (identity.Kind != IdentityKind.Storage || !directories.ContainsKey(identity.Number))
                throw Refuse(directory, "is not a data disk of this node");
            if (storages.Exists(storage => storage.FormerUuids.Contains(uuid)))
                throw Refuse(directory, $"holds a former disk {identity.Number}, which has since been replaced");
            if (!found.TryAdd(identity.Number, new FoundDisk(identity.Number, directory, identity)))
                throw Refuse(directory, $"and {found[identity.Number].Directory} both hold disk {identity.Number}");
        }

        AssignEmptyDirectories(directories, found);
        return [.. found.Values.OrderBy(one => one.StorageId)];
    }

    /// <summary>True if a disk records changes that the metadata lacks, also if that has run on since a rollback.</summary>
    public static bool IsAheadOf(IDisk disk, string directory, QueryResult metadata)
        => IdentityIn(disk, directory) is { } identity
            && new CursorFile<DiskCheckpoint>(disk, directory, DiskCheckpoints.FileName).Read() is { Origin: not 0 } seen
            && DiskCheckpoints.Compare(seen, identity, metadata) == MetadataAge.Older;

    /// <summary>Null if the identity file is missing or damaged.</summary>
    internal static DiskIdentity? IdentityIn(IDisk disk, string directory)
    {
        try
        {
            return IdentityFile.TryRead(disk, directory);
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            return null;
        }
    }

    // A missing disk gets its configured directory if that is empty, and otherwise one of the remaining empty directories.
    private static void AssignEmptyDirectories(IReadOnlyDictionary<uint, string> directories, Dictionary<uint, FoundDisk> found)
    {
        List<string> empty = [.. directories.Values.Except(found.Values.Select(one => one.Directory))];
        uint[] missing = [.. directories.Keys.Except(found.Keys).OrderByDescending(id => empty.Contains(directories[id]))];
        foreach (uint id in missing)
        {
            found[id] = new FoundDisk(id, empty.Contains(directories[id]) ? directories[id] : empty[0], null);
            empty.Remove(found[id].Directory);
        }
    }

    // An interrupted restore leaves segments without an identity file, and so does the loss of that file.
    private static DiskIdentity? FromSegments(IDisk disk, string directory)
    {
        string segments = Path.Combine(directory, SegmentStore.SegmentsFolder);
        byte[] block = new byte[SegmentHeader.Bytes];
        bool hasData = false;
        foreach (string name in disk.Exists(segments) ? disk.List(segments) : [])
        {
            if (Path.GetExtension(name) != ".segment")
                continue;
            using IDiskFile file = disk.Open(Path.Combine(segments, name), DiskOpenMode.ReadOnly);
            if (SegmentHeader.TryDecode(block.AsSpan(0, file.Read(0, block)), out SegmentHeader header))
                return new DiskIdentity(header.ClusterId, IdentityKind.Storage, header.StorageId, header.DiskUuid, 0, Boots: 1);
            hasData |= file.Length > SegmentHeader.Bytes;
        }

        return hasData ? throw Refuse(directory, "has segment files, but no readable disk identity") : null;
    }

    private static RestoreRefusedException Refuse(string directory, string why)
        => new($"{directory} {why}, so nothing was changed; specify the correct directory, or an empty one instead");
}
