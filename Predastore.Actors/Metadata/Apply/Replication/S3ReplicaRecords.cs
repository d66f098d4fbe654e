using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply.Replication;

/// <summary>
/// What a third-party S3 target holds for each slot. Such a target issues its own version ids, so only this record leads to the
/// replica. Replicas that lack attributes are also counted and indexed as degraded, so that the status needs no scan.
/// </summary>
internal static class S3ReplicaRecords
{
    /// <summary>Stores the record of a slot. An empty record is removed.</summary>
    public static void Put(MetadataWriter rows, ReplicationStreamRow stream, string key, Position? slot, S3Replica replica)
    {
        if (replica.CalculateSize() == 0)
        {
            Remove(rows, stream, key, slot);
            return;
        }

        SetDegraded(rows, stream, key, slot, isDegraded: replica.Dropped.Count > 0);
        rows.Put(KeySchema.Slot(KeySchema.S3ReplicaTable, stream.Id, key, slot), replica);
    }

    public static void Remove(MetadataWriter rows, ReplicationStreamRow stream, string key, Position? slot)
    {
        SetDegraded(rows, stream, key, slot, isDegraded: false);
        byte[] recordKey = KeySchema.Slot(KeySchema.S3ReplicaTable, stream.Id, key, slot);
        if (rows.View.Get(recordKey) is not null)
            rows.Delete(recordKey);
    }

    private static void SetDegraded(MetadataWriter rows, ReplicationStreamRow stream, string key, Position? slot, bool isDegraded)
    {
        byte[] indexKey = KeySchema.Slot(KeySchema.DegradedTable, stream.Id, key, slot);
        bool wasDegraded = stream.Degraded > 0 && rows.View.Get(indexKey) is not null;
        if (isDegraded == wasDegraded)
            return;
        stream.Degraded += isDegraded ? 1 : -1;
        if (isDegraded)
            rows.Put(indexKey, new BacklogEntry { Key = key, Slot = slot });
        else
            rows.Delete(indexKey);
    }
}
