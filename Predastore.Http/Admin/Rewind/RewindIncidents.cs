using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Requests;
using Predastore.Shards;

namespace Predastore.Http.Admin.Rewind;

/// <summary>
/// Lists incidents. One request reads a bounded part of the log, which may end inside a burst. Invariant: an incident has an undo
/// request only if the scan has seen both of its ends.
/// </summary>
internal sealed class RewindIncidents(Gate gate, TimeSpan timeBudget)
{
    private const int QueriesMax = 50, IncidentsWanted = 100;

    private readonly RewindMetadata _metadata = new(gate);

    /// <summary>What the reader of the first bucket's log should know.</summary>
    public static IEnumerable<string> Notes(IReadOnlyList<RewindBucket> buckets, TeamRights? team)
    {
        RewindRow row = buckets[0].Row;
        if (team?.MaySeeAll("") == false)
            yield return "This shows only the keys that you may list and read without conditions on the objects.";
        if (row.Deleted is { } deleted)
            yield return $"Bucket {row.Name} was deleted at {TimeText.Format(deleted.WallMs)}.";
        if (row.Setting is not { KeepSeconds: > 0 })
            yield return $"Rewind is off for bucket {row.Name}.";
        if (row.IsMigrating)
            yield return $"Rewind is suspended for bucket {row.Name} until its migration ends, or the upgrade is finished.";
        if (row.EvictedMs > 0)
            yield return $"History of bucket {row.Name} was last evicted at {TimeText.Format(row.EvictedMs)}.";
        if (buckets.Count > 1)
            yield return $"This is the log of {RewindViews.Name(row)}. {BucketChoice.Ambiguity(buckets)}";
    }

    public async Task<IncidentList> ListAsync(IncidentsRequest request, AdminCaller caller, CancellationToken cancel)
    {
        if (request is { Id: not null, Prefix: not null })
            throw RewindInput.Invalid("Specify either an incident or a prefix.");
        string prefix = RewindInput.Prefix(request.Prefix);
        (RewindPage named, TeamRights? team) =
            await new RewindAccess(gate, caller, cancel).FindAsync(request.Bucket, request.BucketId);
        RewindBucket[] buckets = [.. named.Buckets];
        Anchor? anchor = request.Id is null ? null : await FindAsync(buckets, request.Id, cancel);
        RewindBucket bucket = anchor?.Bucket ?? buckets[0];
        ulong id = bucket.Row.BucketId;
        IncidentCursor cursor = request.After is null ? new(id, [], []) : IncidentCursor.Parse(request.After);
        if (cursor.BucketId != id)
            throw RewindInput.Invalid("The cursor is that of another bucket. Send the 'bucketId' of the previous response.");
        RewindRestore[] undos = [.. (await _metadata.RestoresAsync(cancel))
            .Where(row => row is { State: RestoreState.Done, Request.Incident: not null } && row.TargetId == id)
            .Select(RewindViews.Of)];
        var scan = new IncidentScan(cursor.Open)
        {
            Wants = row => anchor?.Matches(row) ?? row.Version.Key.StartsWith(prefix, StringComparison.Ordinal),
            Principal = anchor?.Principal,
            Undone = undos.Select(restore => restore.Request.Incident!.LastChange).ToHashSet(),
        };

        ByteString after = await ReadAsync(scan, cursor, team, anchor is null ? IncidentsWanted : 1, cancel);
        bool isLast = after.IsEmpty || (anchor is not null && scan.Complete.Count > 0);
        string? next = isLast ? null : new IncidentCursor(id, after.ToByteArray(), scan.Open).Format();
        int counted = scan.Complete.Count;
        scan.End(scan.Open);
        if (isLast && anchor is not null && scan.Complete.Count == 0)
            throw NotFound(request.Id!, bucket);
        List<string> notes = [.. Notes(anchor is null ? buckets : [bucket], team)];
        if (!isLast && next is null)
        {
            notes.Add("Too many principals were active at once to list older incidents. Find a change with "
                + "'s3d admin rewind log --changes', and undo its incident, like --incident deleted-NUMBER.");
        }

        var views = new IncidentViews(bucket, undos, gate.Time.GetUtcNow(), team);
        IEnumerable<RewindIncident> incidents = scan.Complete
            .Select((found, at) => views.Of(found.Of, found.Burst, isCounted: after.IsEmpty || at < counted));
        return new(bucket.Row.Name, RewindViews.Id(id), [.. incidents.OrderByDescending(one => one.FirstChange)], notes, next);
    }

    private static AdminException NotFound(string id, RewindBucket bucket) => new(
        AdminFault.NotFound, $"The history of bucket {bucket.Row.Name} has no incident {id}; it may have expired. "
            + $"'s3d admin rewind log --bucket {bucket.Row.Name}' lists the incidents.");

    private async Task<ByteString> ReadAsync(
        IncidentScan scan, IncidentCursor cursor, TeamRights? team, int wanted, CancellationToken cancel)
    {
        long started = Stopwatch.GetTimestamp();
        ByteString after = ByteString.CopyFrom(cursor.After);
        for (int queries = 1; ; queries++)
        {
            RewindPage page = await _metadata.LogAsync(new ListPast { BucketId = cursor.BucketId, After = after }, team, cancel);
            scan.Add(page.Log);
            after = page.Next;
            if (after.IsEmpty || scan.Complete.Count >= wanted || queries == QueriesMax
                || Stopwatch.GetElapsedTime(started) >= timeBudget)
                return after;
        }
    }

    // A change number also tells apart the buckets that had one name.
    private async Task<Anchor> FindAsync(RewindBucket[] buckets, string id, CancellationToken cancel)
    {
        if (id.Split('-') is not [var kind, var number] || !RewindInput.Kinds.ContainsKey(kind)
            || !ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong change))
            throw RewindInput.Invalid($"'{id}' is not an incident ID like deleted-4711. 's3d admin rewind log' shows the IDs.");
        foreach (RewindBucket bucket in buckets.Where(bucket => bucket.Row.Rows > 0))
        {
            var list = new ListPast { BucketId = bucket.Row.BucketId, After = ListPast.CursorAt(change), Limit = 1 };
            if ((await _metadata.QueryAsync(new QueryRewind { Log = list }, cancel)).Log is [var row] && row.Until == change)
                return new Anchor(bucket, change, kind, row.Principal);
        }

        throw NotFound(id, buckets[0]);
    }

    private sealed record Anchor(RewindBucket Bucket, ulong Change, string Kind, string Principal)
    {
        public bool Matches(PastRow row) => row.Until == Change && IncidentViews.KindOf(row.Cause) == Kind;
    }
}
