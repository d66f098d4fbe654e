using System.Buffers.Binary;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// What every bucket held after every log index. It reads only the writes to the version table, never a history row or
/// <see cref="VersionRow.Since"/>, so it shares no fault with rewind.
/// </summary>
internal sealed class BucketModel
{
    private readonly Dictionary<ulong, SortedList<string, KeyTimeline>> _buckets = [];

    /// <summary>A copy of a row without the fields that no client sees.</summary>
    public static VersionRow? Visible(VersionRow? row) => row is null ? null : new VersionRow(row) { Since = 0, Stamps = null };

    /// <summary>All keys that the bucket ever had, in listing order.</summary>
    public IList<KeyTimeline> KeysOf(ulong bucketId) => Of(bucketId).Values;

    public KeyTimeline Key(ulong bucketId, string key)
        => Of(bucketId).GetValueOrDefault(key) ?? (Of(bucketId)[key] = new KeyTimeline(bucketId, key));

    /// <summary>Returns the keys that the command has changed.</summary>
    public List<KeyTimeline> Record(Command command, CommandResult result, KvBatch batch)
    {
        if (command.ChangeRewind?.Purge is { } purge && result.Code == ResultCode.ResultOk)
            Purge(purge, result.Index);
        List<KeyTimeline> changed = [];
        foreach (var writes in batch.Operations.Where(write => write.Key[0] == KeySchema.VersionTable)
            .GroupBy(write => Key(write.Key)))
        {
            KeyTimeline key = writes.Key;
            VersionState[] written =
                [.. writes.Where(write => write.Value is not null)
                    .Select(write => new VersionState(Visible(VersionRow.Parser.ParseFrom(write.Value))!))];
            if (command.UpdateVersion is not null && key.Live.Any(old => old.Row.Equals(written[0].Row)))
                continue;
            foreach (VersionState old in key.Live)
            {
                byte[] stored = KeySchema.VersionAt(key.BucketId, key.Key, old.Row.Position);
                if (writes.Any(write => write.Key.AsSpan().SequenceEqual(stored)))
                    old.End = EndOf(old, written, command);
            }

            key.Add(result.Index, key.Live.Where(old => old.End is null).Concat(written));
            changed.Add(key);
        }

        return changed;
    }

    private static PastCause EndOf(VersionState old, VersionState[] written, Command command)
    {
        if (written.Any(version => version.Order == old.Order))
            return PastCause.Updated;
        if (written.Any(version => !version.Row.DeleteMarker))
            return PastCause.Overwritten;
        return command.RenameKey is null ? PastCause.Deleted : PastCause.Renamed;
    }

    private void Purge(PurgeRewind purge, ulong index)
    {
        foreach (KeyTimeline key in KeysOf(purge.BucketId))
        {
            if (purge.Key.Length > 0 ? key.Key == purge.Key : key.Key.StartsWith(purge.Prefix, StringComparison.Ordinal))
                key.Purge(index);
        }
    }

    private KeyTimeline Key(byte[] stored)
        => Key(BinaryPrimitives.ReadUInt64BigEndian(stored.AsSpan(1)), KeySchema.Unescape(KeySchema.EscapedKeyOfVersion(stored)));

    private SortedList<string, KeyTimeline> Of(ulong bucketId)
        => _buckets.GetValueOrDefault(bucketId) ?? (_buckets[bucketId] = new(StringComparer.Ordinal));
}
