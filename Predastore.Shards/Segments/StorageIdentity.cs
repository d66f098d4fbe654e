using Predastore.Shards.Disk;

namespace Predastore.Shards.Segments;

/// <summary>Identifies a data disk even if its identity file is damaged or missing: segments and index name it too.</summary>
public static class StorageIdentity
{
    /// <summary>The identity of a directory, or null. One that is not from the file has a boot count of 0.</summary>
    /// <param name="disk">The files.</param>
    /// <param name="directory">The directory of a data disk.</param>
    /// <param name="databases">Opens the index of a closed store that has no segments; null to change nothing.</param>
    /// <exception cref="IOException">The file cannot be used, and nothing else names the disk.</exception>
    public static DiskIdentity? TryRead(IDisk disk, string directory, IOrderedKvFactory? databases = null)
    {
        try
        {
            if (IdentityFile.TryRead(disk, directory) is { } sound)
                return sound;
        }
        catch (IOException error) when (error is not IdentityException { Fault: IdentityFault.UnknownFormat })
        {
            if (Derive() is { } derived)
                return derived;
            throw;
        }

        return Derive();

        DiskIdentity? Derive() => OfSegments(disk, directory) ?? (databases is null ? null : OfIndex(disk, databases, directory));
    }

    // Segments that contradict each other identify nothing.
    private static DiskIdentity? OfSegments(IDisk disk, string directory)
    {
        if (!disk.Exists(Path.Combine(directory, SegmentStore.SegmentsFolder)))
            return null;
        HashSet<DiskIdentity> found = [];
        foreach (string path in SegmentStore.ListSegments(disk, directory).Values)
        {
            using IDiskFile file = disk.Open(path, DiskOpenMode.ReadOnly);
            if (SegmentStore.ReadHeader(file) is { } header)
                found.Add(new DiskIdentity(header.ClusterId, IdentityKind.Storage, header.StorageId, header.DiskUuid, 0, 0));
        }

        return found.Count == 1 ? found.Single() : null;
    }

    private static DiskIdentity? OfIndex(IDisk disk, IOrderedKvFactory databases, string directory)
    {
        string path = Path.Combine(directory, SegmentStore.IndexFolder);
        if (!disk.Exists(RocksKvFactory.MarkOf(path)))
            return null;
        using IOrderedKv index = databases.Open(path, new OrderedKvOptions());
        return SegmentStore.OwnerOf(index);
    }
}
