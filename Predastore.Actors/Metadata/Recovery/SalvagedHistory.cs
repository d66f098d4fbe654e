using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Recovery;

/// <summary>
/// Makes the rewind history of a damaged state consistent again. Any row may be missing or outdated, and history expires without
/// anybody asking. Invariant afterwards: expiry frees neither the data of a live version nor the row of a live bucket.
/// For one use, after the rows of buckets and objects have been reconciled.
/// </summary>
internal sealed class SalvagedHistory(IOrderedKv database)
{
    private const int NamedMax = 1000;

    private readonly List<string> _losses = [];

    // By bucket id: the sums of its history rows, and the horizon that they allow.
    private readonly Dictionary<ulong, RewindRow> _found = [];

    // By the id of each data row and upload that the history refers to.
    private readonly Dictionary<ByteString, uint> _references = [];

    /// <param name="isWhole">True for a version whose bucket and data still exist.</param>
    /// <returns>What is lost, one sentence each.</returns>
    public List<string> Reconcile(Func<MetadataReader, VersionRow, bool> isWhole)
    {
        ReconcileRows(isWhole);
        RaiseReferences();
        LostRows.Filter(database, KeySchema.RewindTable,
            (reader, _, value) => reader.Bucket(RewindRow.Parser.ParseFrom(value).BucketId) is not null);

        using IKvView view = database.View();
        var rows = new MetadataReader(view);
        Counters counters = rows.Counters();
        RewindCounters total = counters.Rewind ?? new RewindCounters { DefaultSetting = new(), Clock = new() };
        ReconcileMarks(total);
        List<RewindRow> states = [.. rows.StoredBuckets().Select(bucket => StateOf(rows, total, bucket)).OfType<RewindRow>()];
        if (counters.Rewind is null && states.Count == 0)
            return _losses;
        if (counters.Rewind is null)
            _losses.Insert(0, "The default rewind window is lost. Set it again with 's3d admin rewind set --default'.");

        states.ForEach(state => Put(KeySchema.Rewind(state.BucketId), state.ToByteArray()));
        (total.Rows, total.Bytes, total.SavedBytes) = (states.Sum(state => state.Rows), states.Sum(state => state.Bytes), 0);
        total.RunningRestores = (uint)rows.Restores().Count(restore => restore.State == RestoreState.Running);
        Put(KeySchema.Counters, new Counters(counters) { Rewind = total }.ToByteArray());
        return _losses.Count <= NamedMax ? _losses : [.. _losses.Take(NamedMax), "The rewind state of more buckets is lost."];
    }

    private static bool IsDeleted(BucketRow bucket) => KeySchema.IsDeletedBucket(bucket.Name);

    private void ReconcileRows(Func<MetadataReader, VersionRow, bool> isWhole)
    {
        // Until they expire, the rows count their data without regard to sharing or compression, as those of level 4 do.
        LostRows.Filter(database, KeySchema.HeldTable, (_, _, _) => false);
        long lost = 0;
        LostRows.Filter(database, KeySchema.PastTable, (rows, key, value) =>
        {
            // Every row gets its log row, so that the next pass counts each loss once.
            PastRow row = PastRow.Parser.ParseFrom(value);
            Put(KeySchema.PastLog(row), key);
            if (!isWhole(rows, row.Version))
                return false;
            if (row.IsCounted)
                Put(key, (row = new PastRow(row) { IsCounted = false }).ToByteArray());
            Count(row);
            return true;
        });
        LostRows.Filter(database, KeySchema.PastLogTable, (rows, _, key) =>
        {
            bool exists = rows.View.Get(key) is not null;
            lost += exists ? 0 : 1;
            return exists;
        });
        if (lost > 0)
            _losses.Add($"The rewind history has lost {Plural.Count(lost, "version")}, so earlier times may lack objects.");
    }

    private void Count(PastRow row)
    {
        if (!_found.TryGetValue(row.Version.BucketId, out RewindRow? sum))
            sum = _found[row.Version.BucketId] = new RewindRow { Horizon = ulong.MaxValue };
        sum.Count(row, 1);
        sum.Horizon = Math.Min(sum.Horizon, row.Until - 1);
        if (row.Version.ContentId is { IsEmpty: false } id)
            _references[id] = _references.GetValueOrDefault(id) + 1;
    }

    // A history row that had been freed may be back, and would drop the reference of another row. A count that is too high stays:
    // the rows that it counts may still be found in a backup.
    private void RaiseReferences()
    {
        if (_references.Count == 0)
            return;
        LostRows.Filter(database, KeySchema.VersionTable, (_, _, value) => Refer(VersionRow.Parser.ParseFrom(value).ContentId));
        LostRows.Filter(database, KeySchema.PartTable, (_, _, value) => Refer(PartRow.Parser.ParseFrom(value).DataId));
        using IKvView view = database.View();
        var rows = new MetadataReader(view);
        foreach ((ByteString id, uint count) in _references)
        {
            if (rows.Upload(id) is { } upload)
            {
                upload.References = Math.Max(upload.References, count);
                Put(KeySchema.Upload(id.Span), upload.ToByteArray());
            }
            else if (rows.Data(id) is { } data && data.References < count)
            {
                data.References = count;
                Put(KeySchema.Data(id.Span), data.ToByteArray());
            }
        }

        bool Refer(ByteString id)
        {
            if (_references.TryGetValue(id, out uint count))
                _references[id] = count + 1;
            return true;
        }
    }

    private void ReconcileMarks(RewindCounters total) => LostRows.Filter(database, KeySchema.TimeMarkTable, (_, _, value) =>
    {
        TimeMark mark = TimeMark.Parser.ParseFrom(value);
        total.NewestSecond = Math.Max(total.NewestSecond, mark.Second);
        total.Clock.AgeMs = Math.Max(total.Clock.AgeMs, mark.AgeMs);
        return mark.Second > total.ExpiredSecond;
    });

    private RewindRow? StateOf(MetadataReader rows, RewindCounters total, BucketRow bucket)
    {
        ulong index = rows.Applied().Index;
        RewindRow found = _found.GetValueOrDefault(bucket.Id) ?? new RewindRow { Horizon = index };
        string name = IsDeleted(bucket) ? bucket.Name.Split('/')[1] : rows.Dropped(bucket.Id)?.Name ?? bucket.Name;
        if (rows.Rewind(bucket.Id) is not { } state)
        {
            bool followsDefault = total.DefaultSetting.KeepSeconds > 0;
            if (found.Rows == 0 && !IsDeleted(bucket) && (bucket.Dropped || !followsDefault))
                return null;
            state = new RewindRow { BucketId = bucket.Id, Horizon = found.Horizon, HasOwnSetting = !followsDefault };
            state.Setting = followsDefault ? total.DefaultSetting : new() { KeepSeconds = RewindSetting.DefaultSeconds };
            _losses.Add($"The rewind window and lock of the bucket {name} are lost. Set them again before you resume the jobs.");
        }

        (state.Name, state.Rows, state.Bytes, state.EvictedRows) = (name, found.Rows, found.Bytes, found.EvictedRows);
        (state.DisplacedRows, state.DisplacedBytes) = (found.DisplacedRows, found.DisplacedBytes);
        (state.SavedBytes, state.DisplacedSavedBytes) = (0, 0);
        state.Freed = Math.Min(state.Freed, found.Horizon + 1);
        if (!bucket.Dropped && state.Deleted is not null)
            (state.Deleted, state.DeletedIndex, state.UndeletedIndex) = (null, 0, state.DeletedIndex);
        else if (bucket.Dropped && state.Deleted is null)
            (state.Deleted, state.DeletedIndex) = (total.Clock, index);
        if (state.IsMigrating != (bucket.Move is not null && rows.Cluster()?.FeatureLevel is not >= Feature.SafeMigrations))
            state.GapUntil = state.IsMigrating ? index : ulong.MaxValue;
        if (IsDeleted(bucket) && rows.Page(KeySchema.Versions(bucket.Id), [], 1).Count > 0)
            _losses.Add($"The bucket {name} has objects, but is recorded as deleted. Restore it before you resume the jobs.");
        return state;
    }

    private void Put(byte[] key, byte[] value) => database.Write(new KvBatch().Put(key, value), sync: false);
}
