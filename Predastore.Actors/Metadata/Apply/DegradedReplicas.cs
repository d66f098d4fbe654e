using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>Counts and indexes the replicas at a third-party target that lack attributes, so the status needs no scan.</summary>
internal static class DegradedReplicas
{
    /// <summary>Call it whenever the foreign copy of a slot is stored, or removed with null.</summary>
    public static void Note(MetadataWriter rows, ReplicationStreamRow link, string key, Position? slot, S3Replica? copy)
    {
        byte[] at = KeySchema.Slot(KeySchema.DegradedTable, link.Id, key, slot);
        bool isDegraded = copy is { Dropped.Count: > 0 };
        if (isDegraded == (link.Degraded > 0 && rows.View.Get(at) is not null))
            return;
        link.Degraded += isDegraded ? 1 : -1;
        if (isDegraded)
            rows.Put(at, new BacklogEntry { Key = key, Slot = slot });
        else
            rows.Delete(at);
    }
}
