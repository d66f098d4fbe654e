using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Crypto;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <content>What is wrapped under former master keys.</content>
public sealed partial class MetadataQueries
{
    private QueryResult Answer(WalkWrapped query)
    {
        var result = new QueryResult();
        HashSet<ulong> former = [.. (_rows.Cluster()?.MasterKeys ?? []).Where(key => key.State == MasterKeyState.MasterKeyFormer)
            .SelectMany(key => new[] { key.Id, key.SecretsId })];
        if (former.Count == 0) return result;
        int limit = Limit(query.Limit, RowsMax), scanned = 0;
        foreach (byte table in (byte[])[KeySchema.BucketTable, KeySchema.IdentityTable, KeySchema.TargetTable,
            KeySchema.AlertTargetTable, KeySchema.RemoteTable, KeySchema.ReplicationKeyTable])
        {
            if (!query.After.IsEmpty && query.After[0] > table) continue;
            byte[] start = query.After.IsEmpty || query.After[0] < table ? [table] : [.. query.After.Span, 0];
            using IKvCursor cursor = _view.Cursor();
            for (cursor.Seek(start); cursor.Valid && cursor.Key[0] == table; cursor.Next())
            {
                if (result.Wrapped.Count >= limit || scanned++ == ScanMax)
                {
                    result.Truncated = true;
                    return result;
                }

                result.Wrapped.AddRange((table == KeySchema.BucketTable ? BucketKeys(cursor.Value) : Secrets(table, cursor.Value))
                    .Where(item => KeyWrap.TryKeyIdOf(item.Blob.Span, out ulong id) && former.Contains(id)));
                result.NextCursor = ByteString.CopyFrom(cursor.Key);
            }
        }

        return result;
    }

    private static IEnumerable<WrappedSecret> BucketKeys(ReadOnlySpan<byte> value)
    {
        BucketRow bucket = BucketRow.Parser.ParseFrom(value);
        return bucket.Keys.Select(key => new WrappedSecret { BucketId = bucket.Id, KeyVersion = key.KeyVersion, Blob = key.Blob });
    }

    private static WrappedSecret[] Secrets(byte table, ReadOnlySpan<byte> value)
    {
        if (table == KeySchema.TargetTable)
        {
            TargetRow target = TargetRow.Parser.ParseFrom(value);
            return [new WrappedSecret { Target = target.Name, Blob = target.Secrets }];
        }

        if (table == KeySchema.AlertTargetTable)
        {
            TargetRow target = AlertTargetRow.Parser.ParseFrom(value).Connection;
            return [new WrappedSecret { AlertTarget = target.Name, Blob = target.Secrets }];
        }

        if (table == KeySchema.RemoteTable)
        {
            RemoteRow remote = RemoteRow.Parser.ParseFrom(value);
            return [.. remote.Wrapped.Select(blob => new WrappedSecret { Remote = remote.Name, Blob = blob })];
        }

        if (table == KeySchema.ReplicationKeyTable)
        {
            ReplicationKeyRow key = ReplicationKeyRow.Parser.ParseFrom(value);
            return [new WrappedSecret { LinkKey = key.Id, Blob = key.Secret }];
        }

        IdentityRow row = IdentityRow.Parser.ParseFrom(value);
        return [new WrappedSecret { Kind = row.Kind, Identity = row.Id, Blob = row.Secret }];
    }
}
