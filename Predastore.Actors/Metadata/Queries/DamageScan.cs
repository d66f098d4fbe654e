using System.Buffers.Binary;
using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// Answers one page of <see cref="ListDamage"/>. An index from data to versions would slow down every write for a rare event, so
/// this scans the three tables that refer to data, and looks each data id up in the heal queue. Their keys all begin with the
/// table, the bucket and the object key, and the cursor is such a key.
/// </summary>
internal sealed class DamageScan(MetadataReader rows, ListDamage query)
{
    /// <summary>The data rows that one version names at most.</summary>
    public const int DataMax = 64;

    // Versions and parts that one page looks at. It ends with a whole version.
    private const int LookedMax = 20_000;
    private const int BucketKeyBytes = 1 + sizeof(ulong);
    private const int NamedDataMax = 4096;

    private static readonly byte[] Tables = [KeySchema.VersionTable, KeySchema.OpenUploadTable, KeySchema.PastTable];

    private readonly HashSet<uint> _offline = [.. query.OfflineDisks];
    private readonly HashSet<ByteString> _wanted =
        [.. query.ObjectHashes.Select(rows.DataByHash).OfType<DataRow>().Select(data => data.DataId)];

    private readonly QueryResult _result = new();
    private (ulong Id, string Name, bool IsDeleted, bool HasLockedHistory)? _bucket;
    private int _looked, _namedData;

    private bool IsFull => _looked >= LookedMax || _namedData >= NamedDataMax
        || _result.Damaged.Count >= (query.Limit == 0 ? MetadataQueries.RowsMax : Math.Min(query.Limit, MetadataQueries.RowsMax));

    public QueryResult Answer()
    {
        if (query.Bucket.Length > 0 && rows.Bucket(query.Bucket) is null
            && rows.Page(KeySchema.Bucket($"{KeySchema.DeletedBucketPrefix}{query.Bucket}/"), [], 1) is [])
            return new QueryResult { Code = ResultCode.ResultNoSuchBucket };
        Counters counters = _result.Counters = rows.Counters();
        if (Bounds(counters) is not var (first, end))
            return _result;
        byte[] start = Later(first, query.After.IsEmpty ? [] : [.. query.After.Span, 0]);
        foreach (byte table in Tables.TakeWhile(_ => !_result.Truncated))
            Scan(Later(start, [table]), Earlier(end, KeySchema.After([table])));
        return _result;
    }

    private static byte[] Later(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other) > 0 ? one : other;

    private static byte[] Earlier(byte[] one, byte[] other) => one.AsSpan().SequenceCompareTo(other) < 0 ? one : other;

    // Null if the counters show that nothing can match.
    private (byte[] First, byte[] End)? Bounds(Counters counters)
    {
        if (query.ObjectHashes.Count > 0)
            return _wanted.Count > 0 ? ([], [0xFF]) : null;
        bool mayBeAnywhere = query.States.Any(state => state switch
        {
            DamageState.DamageShards => counters.HealBacklog > 0,
            DamageState.DamageUnavailable => _offline.Count > 0,
            DamageState.DamageGivenUp => counters.Loss?.GivenUpRows > 0,
            _ => false,
        });
        if (mayBeAnywhere)
            return ([], [0xFF]);
        if (counters.Loss is not { NeedsDecision: true } loss || !query.States.Contains(DamageState.DamageLost))
            return null;
        return loss.CurrentSurvey is { } survey ? (survey.FirstRow.ToByteArray(), [.. survey.LastRow.Span, 0]) : ([], [0xFF]);
    }

    private void Scan(byte[] start, byte[] end)
    {
        if (start.AsSpan().SequenceCompareTo(end) >= 0)
            return;
        byte[] keys = [.. KeySchema.Escape(query.Prefix), .. query.IsWholeKey ? (byte[])[0, 1] : []];
        using IKvCursor cursor = rows.View.CursorBefore(end);
        for (cursor.Seek(start); cursor.Valid && cursor.Key.SequenceCompareTo(end) < 0;)
        {
            _result.Truncated = IsFull;
            if (_result.Truncated)
                return;
            _looked++;
            byte[] key = cursor.Key.ToArray();
            _result.NextCursor = UnsafeByteOperations.UnsafeWrap(key);
            ReadOnlySpan<byte> inBucket = key.AsSpan(BucketKeyBytes);
            if (!IsInBucket(key) || (!inBucket.StartsWith(keys) && inBucket.SequenceCompareTo(keys) > 0))
            {
                cursor.Seek(KeySchema.After(key.AsSpan(0, BucketKeyBytes)));
            }
            else if (!inBucket.StartsWith(keys))
            {
                cursor.Seek([.. key.AsSpan(0, BucketKeyBytes), .. keys]);
            }
            else
            {
                Add(key, cursor.Value);
                cursor.Next();
            }
        }
    }

    private bool IsInBucket(byte[] key)
    {
        ulong id = BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1));
        if (_bucket?.Id != id)
        {
            (BucketRow? row, RewindRow? history) = (rows.Bucket(id), rows.Rewind(id));
            string? name = row is { Dropped: false } ? row.Name : history?.Name ?? rows.Dropped(id)?.Name;
            _bucket = (id, name ?? "", row is not { Dropped: false }, history?.Setting.Locked == true);
        }

        return query.Bucket.Length == 0 || query.Bucket == _bucket.Value.Name;
    }

    private void Add(byte[] key, ReadOnlySpan<byte> value)
    {
        DamagedVersion? found = key[0] switch
        {
            KeySchema.VersionTable => OfVersion(VersionRow.Parser.ParseFrom(value)),
            KeySchema.PastTable => OfHistory(PastRow.Parser.ParseFrom(value).Version),
            _ => OfUpload(ByteString.CopyFrom(KeySchema.UploadIdOfOpenUpload(key))),
        };
        if (found is null)
            return;
        (found.Row, found.Bucket, found.IsBucketDeleted) = (_result.NextCursor, _bucket!.Value.Name, _bucket.Value.IsDeleted);
        _namedData += found.Data.Count;
        _result.Damaged.Add(found);
    }

    private DamagedVersion? OfVersion(VersionRow row)
    {
        if (Judge(row) is not { } found)
            return null;
        bool isCurrent = rows.Newest(row.BucketId, row.Key)!.Position.Equals(row.Position);
        found.Place = isCurrent ? DamagePlace.PlaceCurrent : DamagePlace.PlaceNoncurrent;
        (found.IsLocked, found.RetainedUntilMs) = (row.LegalHold, row.Retention?.UntilMs ?? 0);
        return found;
    }

    private DamagedVersion? OfHistory(VersionRow row)
    {
        if (Judge(row) is not { } found)
            return null;
        (found.Place, found.IsLocked) = (DamagePlace.PlaceHistory, _bucket!.Value.HasLockedHistory);
        return found;
    }

    private DamagedVersion? OfUpload(ByteString id)
    {
        if (Judge(rows.DataIdsOfUpload(id)) is not { } found)
            return null;
        (found.Place, found.UploadId, found.Key) = (DamagePlace.PlaceUpload, id, rows.Upload(id)!.Key);
        foreach (PartRow part in rows.PartsWithData(id))
            (found.Size, found.Parts) = (found.Size + part.Size, found.Parts + 1);
        return found;
    }

    private DamagedVersion? Judge(VersionRow row)
    {
        if (Judge(rows.DataIdsOf(row)) is not { } found)
            return null;
        (found.Key, found.VersionId, found.Size, found.Parts) = (row.Key, VersionId.Format(row), row.Size, row.Parts);
        return found;
    }

    // Null if the query does not ask for a version with this data.
    private DamagedVersion? Judge(IEnumerable<(ByteString Id, uint Part)> data)
    {
        (DamageState worst, ulong lostIndex) = (DamageState.DamageNone, 0);
        List<(ByteString Id, uint Part)> named = [];
        foreach ((ByteString id, uint part) in data)
        {
            _looked += part > 0 ? 1 : 0;
            HealRow? heal = rows.Heal(id);
            DamageState state = StateOf(id, heal);
            if (state > worst && _wanted.Count == 0)
                named.Clear();
            (worst, lostIndex) = (state > worst ? state : worst, Math.Max(lostIndex, heal?.LostIndex ?? 0));
            bool isNamed = _wanted.Count > 0 ? _wanted.Contains(id) : state == worst && state != DamageState.DamageNone;
            if (isNamed && named.Count < DataMax)
                named.Add((id, part));
        }

        return named.Count == 0 || (_wanted.Count == 0 && !query.States.Contains(worst)) ? null : new DamagedVersion
        {
            State = worst,
            LostIndex = lostIndex,
            Data =
            {
                from one in named
                select new DamagedData { DataId = one.Id, ObjectHash = rows.Data(one.Id)!.ObjectHash, Part = one.Part },
            },
        };
    }

    private DamageState StateOf(ByteString dataId, HealRow? heal)
    {
        if (heal is { IsLost: true })
            return heal.GivenUp ? DamageState.DamageGivenUp : DamageState.DamageLost;
        if (_offline.Count > 0 && rows.Data(dataId) is { } data && data.Placement.Any(_offline.Contains)
            && data.Placement.Where((disk, shard) => _offline.Contains(disk) || heal?.Shards.Contains((uint)shard) == true)
                .Count() > data.ParityShards)
            return DamageState.DamageUnavailable;
        return heal?.Shards.Count > 0 ? DamageState.DamageShards : DamageState.DamageNone;
    }
}
