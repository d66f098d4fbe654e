using System.Collections.Concurrent;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// S3 gives a bucket no identity, and it may be recreated between two requests. So this looks for some old copies now and then,
/// and offers all versions again if none is left. Thread-safe.
/// </summary>
internal sealed class TargetProbe(TimeProvider time)
{
    private const int RowsMax = 100, Samples = 3, LinksMax = 10_000;

    // A target whose own clients or lifecycle rules delete the copies must not get them again every minute.
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1), PauseAfterResend = TimeSpan.FromDays(7);

    private readonly ConcurrentDictionary<ulong, (long At, bool Resent)> _last = [];

    public async Task RunAsync(S3TargetPair link)
    {
        ReplicationStreamRow row = link.View.Link;
        if (row is not { State: ReplicationStreamState.Active, Scanning: false, Again: 0, Sent: > 0 } || !IsDue(row))
            return;

        bool isLost = await IsLostAsync(link).ConfigureAwait(false);
        if (isLost)
            await link.ChangeAsync(new ChangeLink { Rescan = true }).ConfigureAwait(false);
        if (_last.Count >= LinksMax)
            _last.Clear();

        _last[row.Id] = (time.GetTimestamp(), isLost);
    }

    private static async Task<bool> IsLostAsync(S3TargetPair link)
    {
        var query = new ListLinked { Link = link.View.Link.Id, Limit = RowsMax };
        QueryResult page = await link.QueryAsync(new Query { ListLinked = query }).ConfigureAwait(false);
        List<BacklogVersion> samples =
        [
            .. page.Links.Versions
                .Where(row => row is { Backlog: null, Version.DeleteMarker: false } && new Slot(row).HasCopy
                    && (row.IsLatest || row.Copy.Id != VersionId.Null))
                .OrderBy(row => row.Version.ModifiedMs)
                .Take(Samples),
        ];
        try
        {
            foreach (BacklogVersion row in samples)
            {
                if (await new S3TargetKey(link, row.Version.Key).HeadAsync(row.Copy.Id).ConfigureAwait(false) is not null)
                    return false;
            }
        }
        catch (S3TargetRefusalException)
        {
            // A copy that may not be read is not known to be lost.
            return false;
        }

        // A client may have deleted the samples meanwhile.
        page = await link.QueryAsync(new Query { ListLinked = query }).ConfigureAwait(false);
        return samples.Exists(page.Links.Versions.Contains);
    }

    // After an outage the target may be another one.
    private bool IsDue(ReplicationStreamRow row) => !_last.TryGetValue(row.Id, out (long At, bool Resent) last)
        || (row.Error is not null && !last.Resent)
        || time.GetElapsedTime(last.At) >= (last.Resent ? PauseAfterResend : Pause);
}
