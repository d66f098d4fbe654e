using System.Text;
using Google.Protobuf;

namespace Predastore.Actors.Metadata.Storage;

/// <summary>
/// Stores <see cref="SafetyHolds"/>. A backup of any release must come back paused, and nothing of a higher feature level may be
/// written into it. So holds are job cursors, and below the level of those a mark in the rows of the retired replicas.
/// </summary>
internal static class HoldRows
{
    /// <summary>The reason of the holds that a restore places.</summary>
    public const string Restored = "the metadata was restored";

    private static readonly ByteString Mark = ByteString.CopyFromUtf8("held");

    public static SafetyHolds Read(MetadataReader rows)
    {
        string? marked = null;
        return new SafetyHolds
        {
            Jobs = ReasonOf(SafetyHolds.JobsName),
            Shards = ReasonOf(SafetyHolds.ShardsName),
            ShardsReleased = rows.JobCursor(SafetyHolds.ShardsName) == SafetyHolds.Released,
            Divergence = rows.ReplicaComparison().Divergence,
        };

        string ReasonOf(string name) => rows.JobCursor(name) switch
        {
            SafetyHolds.Released => "",
            "" => marked ??= rows.Replicas().Exists(replica => replica.Nonce == Mark) ? Restored : "",
            var reason => reason,
        };
    }

    /// <summary>Places all holds. Below <see cref="Feature.JobCursors"/> all replicas must have been retired.</summary>
    public static void Place(MetadataWriter rows, string reason)
    {
        if (rows.Cluster()!.FeatureLevel >= Feature.JobCursors)
        {
            rows.PutRaw(KeySchema.JobCursor(SafetyHolds.JobsName), Encoding.UTF8.GetBytes(reason));
            rows.PutRaw(KeySchema.JobCursor(SafetyHolds.ShardsName), Encoding.UTF8.GetBytes(reason));
            return;
        }

        foreach (ReplicaRow replica in rows.Replicas())
            rows.Put(KeySchema.Replica(replica.Node, replica.Incarnation), new ReplicaRow(replica) { Nonce = Mark });
    }
}
