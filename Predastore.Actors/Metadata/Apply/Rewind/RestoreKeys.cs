using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>Finds the keys that a restore has to examine after its cursor.</summary>
internal static class RestoreKeys
{
    /// <summary>In byte order. Fewer than the limit only at the end.</summary>
    public static List<string> Next(MetadataReader rows, RestorePlan plan, int limit)
    {
        StartRestore request = plan.Job.Request;
        ulong bucketId = plan.Source.Bucket.Id;
        byte[] after = KeySchema.Escape(plan.Job.Cursor.Key);
        var keys = new SortedSet<byte[]>(
            request.Keys.Select(KeySchema.Escape).Where(key => ByteOrder.Instance.Compare(key, after) > 0), ByteOrder.Instance);
        if (request.Keys.Count == 0)
        {
            Scan(KeySchema.PastTable);
            // No history row is left by a new key, a new version above an old one, or a replica below its delete marker.
            bool getsReplicas = rows.Site() is not null || plan.Source.Bucket.HasInboundStreams;
            bool removesKeys = request.Incident is not { Causes: { Count: > 0 } causes } || causes.Contains(PastCause.Renamed)
                || (!plan.Source.IsUnversioned && causes.Contains(PastCause.DeleteMarker));
            if (plan.IsClone || (request.Mode == RestoreMode.Exact && removesKeys)
                || (!plan.Source.IsUnversioned && (request.Mode == RestoreMode.KeepNew || getsReplicas)))
                Scan(KeySchema.VersionTable);
        }

        return [.. keys.Take(limit).Select(key => KeySchema.Unescape(key))];

        void Scan(byte table)
        {
            byte[] range = KeySchema.KeysFrom(table, bucketId, KeySchema.Escape(request.Prefix));
            // After a mass deletion, a cursor without a near end would step over all deleted rows in every step.
            byte[] end = keys.Count == limit ? AfterKey(keys.Max!) : KeySchema.After(range);
            using IKvCursor cursor = rows.View.CursorBefore(end);
            cursor.Seek(ByteOrder.Instance.Compare(AfterKey(after), range) > 0 ? AfterKey(after) : range);
            for (int found = 0; found < limit && cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0; found++)
            {
                byte[] key = KeySchema.EscapedKeyOf(cursor.Key).ToArray();
                keys.Add(key);
                cursor.Seek(AfterKey(key));
            }

            byte[] AfterKey(byte[] key) => KeySchema.After(KeySchema.Slots(table, bucketId, KeySchema.Unescape(key)));
        }
    }
}
