using System.Buffers.Binary;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;
using Predastore.Simulation.Tests.Raft;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>
/// What every bucket held after every log index. It reads only the writes to the version table, never a history row or
/// <see cref="VersionRow.Since"/>, so it shares no fault with rewind. It is only told which rows were freed early.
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
            Purge(purge, command.Fence?.Ticket ?? result.Index);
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

    /// <summary>Notes what was evicted or given up, and which former names a purge has followed.</summary>
    public void RecordLosses(Command command, MetadataReader before, KvBatch batch)
    {
        if (command.ChangeRewind is not ({ Evict: not null } or { Purge: not null }) && command.ChangeLoss is null)
            return;
        List<(PastRow Row, bool IsGone)> losses = [.. batch.Operations.Where(write => write.Key[0] == KeySchema.PastTable)
            .Where(write => write.Value is null || PastRow.Parser.ParseFrom(write.Value).Evicted)
            .Select(write => (before.Past(write.Key) ?? PastRow.Parser.ParseFrom(write.Value), write.Value is null))];
        foreach ((PastRow row, bool isGone) in losses)
        {
            KeyTimeline key = Key(row.Version.BucketId, row.Version.Key);
            key.PurgedAt = Math.Max(key.PurgedAt, isGone ? row.Until : 0);
            VersionState? state = key.At(row.Until - 1).FirstOrDefault(one => one.Row.Position.Equals(row.Version.Position));
            if (row.IsLogOnly || state is null)
                continue;
            InvariantException.Check(
                command.ChangeRewind?.Purge is null
                    || losses.Exists(next => next.Row.Version.Since == row.Until && next.Row.Version.Etag == state.Row.Etag),
                $"A purge has erased the unrelated {state} of {key}");
            (state.IsPurged, state.IsEvicted) = (isGone, !isGone);
        }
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
