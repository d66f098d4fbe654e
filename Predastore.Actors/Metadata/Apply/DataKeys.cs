using Google.Protobuf.Collections;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Actors.Metadata.Apply.CommandResults;

namespace Predastore.Actors.Metadata.Apply;

/// <summary>
/// A data row has its key once for each bucket that shares it, which may be thousands. Data that is written again has a new key,
/// and so many wrappings of it fit into no command. They are staged in the row first. Invariant: staged keys belong to one object
/// hash, and open nothing until the shards of that hash replace the row's.
/// </summary>
internal static class DataKeys
{
    // So at most a quarter of the keys stays dead while buckets come and go.
    private const int ExaminedKeys = 4;

    /// <summary>Stages keys, in the place of those of another write. Only buckets that share the row get one.</summary>
    public static CommandResult Stage(MetadataWriter rows, StageKeys stage)
    {
        if (rows.Data(stage.DataId) is not { } data)
            return Refuse(ResultCode.ResultNotFound);
        if (data.Generation != stage.Generation)
            return Refuse(ResultCode.ResultConflict);
        if (stage.Keys is not { } given)
            return Refuse(ResultCode.ResultInvalidArgument, "keys");
        if (data.Staged?.ObjectHash != given.ObjectHash)
            data.Staged = new StagedKeys { ObjectHash = given.ObjectHash };
        HashSet<ulong> lacking = [.. BucketsOf(data.Keys).Except(BucketsOf(data.Staged.Keys))];
        data.Staged.Keys.AddRange(given.Keys.Where(key => lacking.Remove(key.BucketId)));
        rows.PutData(data);
        return Ok();
    }

    /// <summary>Adds the staged keys to a replacement. False if a bucket that shares the old row would have no key.</summary>
    public static bool TryComplete(MetadataReader rows, DataRow old, DataRow replacement)
    {
        HashSet<ulong> keyed = [.. BucketsOf(replacement.Keys)];
        if (old.Staged?.ObjectHash == replacement.ObjectHash)
            replacement.Keys.AddRange(old.Staged.Keys.Where(key => keyed.Add(key.BucketId)));
        return BucketsOf(old.Keys).All(bucket => keyed.Contains(bucket) || rows.Bucket(bucket) is null);
    }

    /// <summary>Drops the keys of deleted buckets among a few, which the log index chooses. Call it for each new key.</summary>
    public static void DropSomeDead(MetadataReader rows, RepeatedField<WrappedKey> keys, ulong index)
    {
        int first = (int)(unchecked(index * 0x9E3779B97F4A7C15) >> 33) % Math.Max(1, keys.Count - ExaminedKeys + 1);
        for (int at = Math.Min(keys.Count, first + ExaminedKeys) - 1; at >= first; at--)
        {
            if (rows.View.Get(KeySchema.BucketById(keys[at].BucketId)) is null)
                keys.RemoveAt(at);
        }
    }

    private static IEnumerable<ulong> BucketsOf(IEnumerable<WrappedKey> keys) => keys.Select(key => key.BucketId);
}
