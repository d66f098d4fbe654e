using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using static Predastore.Simulation.Tests.Raft.InvariantException;

namespace Predastore.Simulation.Tests.Rewind;

/// <summary>Counts references, usage and history from the rows, and compares them with the stored counters.</summary>
internal sealed class ReferenceChecker(MetadataReader rows)
{
    public List<T> All<T>(byte table, MessageParser<T> parser)
        where T : IMessage<T> => rows.Page([table], [], int.MaxValue).ConvertAll(row => parser.ParseFrom(row.Value));

    public void Run()
    {
        IndexChecker.Run(rows);
        List<VersionRow> live = All(KeySchema.VersionTable, VersionRow.Parser);
        List<PastRow> history = All(KeySchema.PastTable, PastRow.Parser);
        CheckData([.. live, .. history.Select(row => row.Version)]);
        HashSet<PastRow> carriers = Carriers(live, history);
        Counters counters = rows.Counters();
        Check(
            ((int)counters.Versions, (int)counters.Buckets) == (live.Count, rows.NamedBuckets().Count()),
            $"There are {live.Count} versions and {rows.NamedBuckets().Count()} buckets, but the counters are {counters}");
        RewindCounters total = counters.Rewind ?? new();
        int running = rows.Restores().Count(job => job.State == RestoreState.Running);
        Check(
            (total.Rows, total.Bytes, (int)total.RunningRestores)
                == (history.Count, history.Sum(BytesOf), running),
            $"There are {history.Count} history rows and {running} restores, but the counters are {total}");
        Check(total.SavedBytes == history.Sum(SavedOf), $"The history saves {history.Sum(SavedOf)} bytes, not those of {total}");
        List<(byte[] Key, byte[] Value)> log = rows.Page([KeySchema.PastLogTable], [], int.MaxValue);
        Check(
            log.Count == history.Count && log.TrueForAll(entry => rows.View.Get(entry.Value) is not null),
            "The rewind log and the history rows differ");
        foreach (BucketRow bucket in rows.StoredBuckets())
        {
            RewindRow state = rows.Rewind(bucket.Id) ?? new();
            List<PastRow> own = history.FindAll(row => row.Version.BucketId == bucket.Id);
            Check(
                (state.Rows, state.Bytes, state.EvictedRows) == (own.Count, own.Sum(BytesOf), own.Count(row => row.Evicted)),
                $"{state} has {own.Count} rows with {own.Sum(BytesOf)} bytes");
            List<PastRow> displaced = own.FindAll(row => row.ByRestore);
            Check(
                (state.DisplacedRows, state.DisplacedBytes) == (displaced.Count, displaced.Sum(BytesOf)),
                $"Restores have displaced {displaced.Count} rows of {state}");
            Check(
                (state.SavedBytes, state.DisplacedSavedBytes) == (own.Sum(SavedOf), displaced.Sum(SavedOf)),
                $"Compression saves {own.Sum(SavedOf)} bytes of {state}");
            Check(bucket.Dropped == state.Deleted is not null, $"{bucket.Name} has the state {state}");
            List<VersionRow> objects = live.FindAll(row => row.BucketId == bucket.Id && !row.DeleteMarker);
            Usage used = rows.BucketUsage(bucket.Id).Used;
            Check(
                (used.Objects, used.Bytes) == (objects.Count, objects.Sum(row => (long)row.Size)), $"{bucket.Name} uses {used}");
        }

        long BytesOf(PastRow row) => row.CountedBytes + (carriers.Contains(row) ? (long)row.Version.Size : 0);

        long SavedOf(PastRow row) => carriers.Contains(row) ? SavedBytes(row.Version) : 0;
    }

    // The history does not notice the conversion of a part.
    private long SavedBytes(VersionRow version)
    {
        if (version.UploadId.IsEmpty)
            return rows.Data(version.DataId)!.SavedBytes;
        DataRow[] parts = [.. rows.Page(KeySchema.Parts(version.UploadId.Span), [], int.MaxValue)
            .Select(part => PartRow.Parser.ParseFrom(part.Value).DataId).Where(id => !id.IsEmpty).Select(id => rows.Data(id)!)];
        return parts.Any(part => part.Generation > 1)
            ? rows.Held(version.UploadId)!.SavedBytes
            : parts.Sum(part => part.SavedBytes);
    }

    // The newest history row of each data row or upload that nothing else refers to.
    private HashSet<PastRow> Carriers(List<VersionRow> live, List<PastRow> history)
    {
        HashSet<ByteString> used = [.. live.Concat(history.Where(row => !row.IsCounted).Select(row => row.Version))
            .Select(row => row.ContentId).Concat(All(KeySchema.PartTable, PartRow.Parser).Select(part => part.DataId))];
        HashSet<PastRow> carriers = new(ReferenceEqualityComparer.Instance);
        int stored = 0;
        foreach (var sharing in history.Where(row => row.IsCounted).GroupBy(row => row.Version.ContentId))
        {
            HeldRow? held = rows.Held(sharing.Key);
            Check(held?.Rows == sharing.Count(), $"{sharing.Count()} history rows share data that is held as {held}");
            stored += 1 + (held!.Only.IsEmpty ? sharing.Count() : 0);
            if (!used.Contains(sharing.Key))
                carriers.Add(sharing.MaxBy(row => (row.Until, row.Number))!);
        }

        Check(stored == rows.Page([KeySchema.HeldTable], [], int.MaxValue).Count, "The holders and the history rows differ");
        return carriers;
    }

    private void CheckData(List<VersionRow> versions)
    {
        List<PartRow> parts = All(KeySchema.PartTable, PartRow.Parser);
        Dictionary<ByteString, DataRow> data = All(KeySchema.DataTable, DataRow.Parser).ToDictionary(row => row.DataId);
        Dictionary<ByteString, int> counted = versions.SelectMany(row => new[] { row.DataId, row.UploadId })
            .Concat(parts.Select(part => part.DataId)).Where(id => !id.IsEmpty).CountBy(id => id).ToDictionary();
        foreach ((ByteString id, uint stored) in data.Values.Select(row => (row.DataId, row.References))
            .Concat(All(KeySchema.UploadTable, UploadRow.Parser).Select(row => (row.UploadId, row.References))))
        {
            counted.Remove(id, out int count);
            Check(count == stored, $"{count} rows refer to {id.ToBase64()}, which has {stored} references");
        }

        Check(counted.Count == 0, $"Rows refer to {counted.Count} data rows or uploads that are gone");
        long bytes = data.Values.Sum(row => (long)row.Size)
            + versions.Select(row => row.Inline).Concat(parts.Select(part => part.Inline))
                .Sum(inline => (long)(inline?.Size ?? 0));
        Check(bytes == (long)rows.Counters().Bytes, $"The rows have {bytes} bytes, and the counter {rows.Counters().Bytes}");
        long saved = data.Values.Sum(row => row.SavedBytes);
        Check(saved == rows.Counters().SavedBytes, $"The rows save {saved} bytes, and the counter {rows.Counters().SavedBytes}");
        ILookup<ByteString, ByteString> dataOfUploads = parts.ToLookup(part => part.UploadId, part => part.DataId);
        HashSet<ulong> buckets = [.. rows.StoredBuckets().Where(bucket => bucket.Keys.Count > 0).Select(bucket => bucket.Id)];
        foreach (VersionRow row in versions)
        {
            Check(
                buckets.Contains(row.BucketId) && dataOfUploads[row.UploadId].Append(row.DataId)
                    .All(id => id.IsEmpty || data[id].Keys.Any(key => key.BucketId == row.BucketId)),
                $"No key decrypts {row.Key} of bucket {row.BucketId}");
        }
    }
}
