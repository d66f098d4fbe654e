using System.Collections.Concurrent;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Detects a target bucket that was deleted and recreated. S3 gives a bucket no identity, so this periodically looks for a few
/// old replicas, and resends all versions if none is left. Thread-safe.
/// </summary>
internal sealed class TargetProbe(TimeProvider time)
{
    private const int RowsMax = 100, Samples = 3, StreamsMax = 10_000;

    // A target whose own clients or lifecycle rules delete the replicas must not get them again every minute.
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1), IntervalAfterResend = TimeSpan.FromDays(7);

    private readonly ConcurrentDictionary<ulong, (long At, bool Resent)> _last = [];

    public async Task RunAsync(S3TargetContext context)
    {
        ReplicationStreamRow row = context.View.Stream;
        if (row is not { State: ReplicationStreamState.Active, Scanning: false, Again: 0, Sent: > 0 } || !NeedsProbe(row))
            return;

        bool isLost = await IsLostAsync(context).ConfigureAwait(false);
        if (isLost)
            await context.ChangeAsync(new ChangeLink { Rescan = true }).ConfigureAwait(false);
        if (_last.Count >= StreamsMax)
            _last.Clear();

        _last[row.Id] = (time.GetTimestamp(), isLost);
    }

    private static async Task<bool> IsLostAsync(S3TargetContext context)
    {
        var query = new ListLinked { Link = context.View.Stream.Id, Limit = RowsMax };
        QueryResult page = await context.QueryAsync(new Query { ListLinked = query }).ConfigureAwait(false);
        List<BacklogVersion> samples =
        [
            .. page.Links.Versions
                .Where(row => row is { Backlog: null, Version.DeleteMarker: false } && new VersionSlot(row).HasReplica
                    && (row.IsLatest || row.Copy.Id != VersionId.Null))
                .OrderBy(row => row.Version.ModifiedMs)
                .Take(Samples),
        ];
        try
        {
            foreach (BacklogVersion row in samples)
            {
                if (await new S3TargetKey(context, row.Version.Key).HeadAsync(row.Copy.Id).ConfigureAwait(false) is not null)
                    return false;
            }
        }
        catch (S3TargetRefusalException)
        {
            // A replica that may not be read is not known to be lost.
            return false;
        }

        // A client may have deleted the samples meanwhile.
        page = await context.QueryAsync(new Query { ListLinked = query }).ConfigureAwait(false);
        return samples.Exists(page.Links.Versions.Contains);
    }

    // After an outage, the target may be a different one.
    private bool NeedsProbe(ReplicationStreamRow row) => !_last.TryGetValue(row.Id, out (long At, bool Resent) last)
        || (row.Error is not null && !last.Resent)
        || time.GetElapsedTime(last.At) >= (last.Resent ? IntervalAfterResend : Interval);
}
