using Predastore.Actors.Client;
using Predastore.Actors.Maintenance;

namespace Predastore.Http.Admin;

/// <summary>A conversion of existing data to the compression setting.</summary>
/// <param name="Id">Differs between conversions.</param>
/// <param name="Bucket">Null for all buckets that have compression on.</param>
/// <param name="State"><c>running</c>, <c>done</c> or <c>cancelled</c>.</param>
/// <param name="Percent">The progress of the scan; null once it has ended.</param>
/// <param name="Objects">Objects and parts converted so far.</param>
/// <param name="BytesBefore">Their former size, before erasure coding.</param>
/// <param name="BytesAfter">Their new size.</param>
/// <param name="FailedObjects">Objects and parts that will be retried; at most 32,000 are counted.</param>
/// <param name="PausedBecause">Null unless a running conversion must wait.</param>
public sealed record ConversionStatus(
    ulong Id, string? Bucket, bool Decompresses, string State, int? Percent, long Objects, long BytesBefore, long BytesAfter,
    long FailedObjects, string? PausedBecause)
{
    public const string Running = "running", Done = "done", Cancelled = "cancelled";

    /// <summary>The running or the last conversion; null if there was none.</summary>
    public static ConversionStatus? Of(ClusterView? cluster, Func<uint, bool> takesWrites)
    {
        if (cluster?.Counters.Conversion is not { } row)
            return null;
        return new ConversionStatus(
            row.Id, row.BucketId == 0 ? null : row.Bucket, row.Decompresses,
            row switch { { IsRunning: true } => Running, { Cancelled: true } => Cancelled, _ => Done },
            row.IsRunning ? (int)row.Percents.Average(percent => percent) : null,
            (long)row.Rows, (long)row.BytesBefore, (long)row.BytesAfter, row.Failed.Sum(rows => rows),
            row.IsRunning ? ConversionPause.ReasonOf(cluster, row, takesWrites) : null);
    }
}
