using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Shards.Disk;
using Predastore.Shards.Segments;

namespace Predastore.Actors.Backups;

/// <summary>A data directory of a stopped node, before a restore changes it.</summary>
/// <param name="StorageId">The disk that it holds or will hold.</param>
/// <param name="Folder">The directory.</param>
/// <param name="Identity">Null if it holds no disk.</param>
public sealed record FoundDisk(uint StorageId, string Folder, DiskIdentity? Identity)
{
    /// <summary>The configured <c>index_path</c>, if any.</summary>
    public string? IndexFolder { get; init; }

    /// <summary>Identifies the disks by their content, because mount points may be swapped. It only reads.</summary>
    /// <exception cref="RestoreRefusedException">A node with this metadata would refuse one of the disks.</exception>
    public static List<FoundDisk> Identify(IDisk disk, IReadOnlyDictionary<uint, string> folders, BackupRows rows)
    {
        var cluster = new Guid(rows.Cluster().ClusterId.Span, bigEndian: true);
        List<StorageRow> storages = rows.Storages();
        Dictionary<uint, FoundDisk> found = [];
        foreach (string folder in folders.Values)
        {
            if ((IdentityIn(disk, folder) ?? FromSegments(disk, folder)) is not { } identity)
                continue;
            ByteString uuid = ByteString.CopyFrom(identity.DiskUuid.ToByteArray(bigEndian: true));
            if (identity.ClusterId != cluster)
                throw Refuse(folder, $"belongs to cluster {identity.ClusterId:n}, and the metadata to cluster {cluster:n}");
            if (identity.Kind != IdentityKind.Storage || !folders.ContainsKey(identity.Number))
                throw Refuse(folder, "is not a data disk of this node");
            if (storages.Exists(storage => storage.FormerUuids.Contains(uuid)))
                throw Refuse(folder, $"holds a disk that was replaced as disk {identity.Number}");
            if (!found.TryAdd(identity.Number, new FoundDisk(identity.Number, folder, identity)))
                throw Refuse(folder, $"and {found[identity.Number].Folder} both hold disk {identity.Number}");
        }

        List<string> empty = [.. folders.Values.Except(found.Values.Select(one => one.Folder))];
        foreach (uint id in folders.Keys.Except(found.Keys).OrderByDescending(id => empty.Contains(folders[id])).ToArray())
        {
            found[id] = new FoundDisk(id, empty.Contains(folders[id]) ? folders[id] : empty[0], null);
            empty.Remove(found[id].Folder);
        }

        return [.. found.Values.OrderBy(one => one.StorageId)];
    }

    /// <summary>Null if the identity file is missing or damaged.</summary>
    internal static DiskIdentity? IdentityIn(IDisk disk, string folder)
    {
        try
        {
            return IdentityFile.TryRead(disk, folder);
        }
        catch (IdentityException error) when (error.Fault == IdentityFault.Damaged)
        {
            return null;
        }
    }

    // An interrupted restore leaves segments without an identity file, and so does the loss of that file.
    private static DiskIdentity? FromSegments(IDisk disk, string folder)
    {
        string segments = Path.Combine(folder, SegmentStore.SegmentsFolder);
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

        return hasData ? throw Refuse(folder, "has segment files, but nothing readable says which disk it is") : null;
    }

    private static RestoreRefusedException Refuse(string folder, string why)
        => new($"{folder} {why}, so nothing was changed; name the right directory, or a new one in its place");
}
