using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Metadata;
using Predastore.Shards;

namespace Predastore.Actors.Lifecycle;

/// <summary>
/// Carries out the lifecycle rules of all buckets. It yields to clients, and looks at the bucket again before each batch: rules that were changed or
/// removed stop at once.
/// </summary>
internal sealed partial class LifecycleWork(MaintenanceParts parts, LifecycleClock clock, ILogger log)
{
    private const uint PageRows = 1000;

    // So many of the longest keys fit into one entry of the log.
    private const int BatchMax = 200;

    private static readonly EventOrigin Origin = new() { Cause = EventCause.Lifecycle, Principal = PastRow.LifecyclePrincipal };

    /// <summary>Walks now and then, if the clock can be relied on. One in the cluster; two do no harm.</summary>
    public Job JobOf(ClockGuard guard)
        => new("walk of the lifecycle rules", JobEffects.DeletesData, clock.Interval, async round =>
        {
            if (await guard.MayActAsync(round.Cancel).ConfigureAwait(false))
                await RunAsync(round).ConfigureAwait(false);
        })
        { Place = JobPlace.OneNode, CursorName = "lifecycle", Tolerates = error => error is StoreException };

    /// <summary>One walk over all buckets. Its cursor is "bucket/key": the last key whose versions are all done.</summary>
    public async Task RunAsync(JobRound round)
    {
        CancellationToken cancel = round.Cancel;

        // A standby gets the deletions of its primary.
        if (parts.Cluster.Current?.FeatureLevel >= Feature.Sites
            && await parts.QueryAsync(new Query { GetSite = new GetSite() }, cancel).ConfigureAwait(false) is { Site.Row.TakesWrites: false })
            return;

        (string fromBucket, string fromKey) = round.Cursor.Split('/', 2) is [var name, var key] ? (name, key) : ("", "");
        var buckets = new Query { ListBuckets = new ListBuckets { Limit = PageRows } };
        await foreach (QueryResult page in buckets.PagesAsync(next => parts.QueryAsync(next, cancel)).ConfigureAwait(false))
        {
            foreach (BucketRow bucket in page.Buckets.Where(bucket => string.CompareOrdinal(bucket.Name, fromBucket) >= 0))
            {
                if (!await HasAllVersionsAsync(bucket, cancel).ConfigureAwait(false)
                    && !Planted.Has(PlantedBug.LoneMarkerExpiredEarly))
                    continue;
                LifecycleRules? rules = LifecycleOf.Rules(bucket, out IReadOnlyList<int> unclear);
                if (unclear.Count > 0)
                    Unclear(log, bucket.Name, unclear);
                if (rules is null || !rules.Rules.Any(rule => rule.Enabled))
                    continue;
                round.Progress = new($"at bucket {bucket.Name}");
                await new BucketWalk(parts, clock, bucket, rules, round, log)
                    .RunAsync(bucket.Name == fromBucket ? fromKey : "", cancel).ConfigureAwait(false);
            }
        }

        round.Progress = null;
    }

    // A migration may still bring older versions, until it has compared every key with its source and verified that. And an
    // undecided version may not exist, although it makes the one below it noncurrent.
    private async Task<bool> HasAllVersionsAsync(BucketRow bucket, CancellationToken cancel) => bucket.Move is null
        || (parts.Cluster.Current?.FeatureLevel >= Feature.Reclaim
            && await parts.QueryAsync(new Query { ListMoves = new ListMoves { Bucket = bucket.Name } }, cancel)
                .ConfigureAwait(false)
                is { Moves.Moves: [{ HasAllVersions: true, Sizes.Doubtful: 0 }] });

    [LoggerMessage(1, LogLevel.Information, "Lifecycle rules of bucket {Bucket}: "
        + "{Deleted} versions deleted, {Moved} changed storage class, {Aborted} uploads aborted")]
    private static partial void Done(ILogger log, string bucket, int deleted, int moved, int aborted);

    [LoggerMessage(
        2, LogLevel.Warning, "Bucket {Bucket} has lifecycle rules with ambiguous conditions, so they are not fully applied. "
        + "Rule numbers: {Rules}. Put the lifecycle configuration again: the error response says what is wrong")]
    private static partial void Unclear(ILogger log, string bucket, IReadOnlyList<int> rules);

    /// <summary>One walk over one bucket.</summary>
    private sealed class BucketWalk(
        MaintenanceParts parts, LifecycleClock clock, BucketRow bucket, LifecycleRules rules, JobRound round, ILogger log)
    {
        private readonly List<DeleteItem> _deletes = [];
        private readonly long _nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
        private int _deleted;
        private int _moved;
        private int _aborted;
        private bool _isStale;

        public async Task RunAsync(string after, CancellationToken cancel)
        {
            // The clock may have jumped since the round began.
            if (parts.Cluster.Current?.Counters.IsClockAhead(_nowMs) == true)
                return;
            await VersionsAsync(after, cancel).ConfigureAwait(false);
            if (!_isStale && rules.Rules.Any(rule => rule is { Enabled: true, AbortDays: > 0 }))
                await UploadsAsync(cancel).ConfigureAwait(false);
            if (_deleted + _moved + _aborted > 0)
                Done(log, bucket.Name, _deleted, _moved, _aborted);
        }

        private async Task VersionsAsync(string done, CancellationToken cancel)
        {
            var query = new ListVersions { Bucket = bucket.Name, Prefix = Prefix(), After = done, AllVersions = true, Limit = PageRows };
            VersionRow? waiting = null;
            int newer = 0;
            long newerMs = 0;
            QueryResult page;
            do
            {
                page = await parts.QueryAsync(new Query { ListVersions = query.Clone() }, cancel).ConfigureAwait(false);
                foreach (VersionRow row in page.Entries.Select(entry => entry.Version).OfType<VersionRow>())
                {
                    // Whether a version has older ones is known when the next one comes.
                    bool isSame = waiting is not null && waiting.Key == row.Key;
                    if (waiting is not null)
                        await DecideAsync(new FoundVersion(waiting, newer, newerMs, isSame), cancel).ConfigureAwait(false);
                    (newer, newerMs) = isSame ? (newer + 1, waiting!.ModifiedMs) : (0, 0);
                    (done, waiting) = (isSame || waiting is null ? done : waiting.Key, row);
                    if (_isStale)
                        return;
                }

                // Do not let decisions grow old while a batch fills slowly.
                await DeleteAsync(cancel).ConfigureAwait(false);
                await round.ReachAsync($"{bucket.Name}/{done}").ConfigureAwait(false);
                (query.After, query.AfterVersion) = (page.NextAfter, page.NextAfterVersion);
            }
            while (page.Truncated);
            if (waiting is not null)
                await DecideAsync(new FoundVersion(waiting, newer, newerMs, HasOlder: false), cancel).ConfigureAwait(false);
            await DeleteAsync(cancel).ConfigureAwait(false);
        }

        // Most rules are for one folder.
        private string Prefix()
        {
            string[] prefixes = [.. rules.Rules.Where(rule => rule.Enabled).Select(rule => rule.Prefix)];
            string common = prefixes[0];
            foreach (string prefix in prefixes)
                common = common[..common.AsSpan().CommonPrefixLength(prefix)];
            return common.Length > 0 && char.IsHighSurrogate(common[^1]) ? common[..^1] : common;
        }

        private async Task DecideAsync(FoundVersion found, CancellationToken cancel)
        {
            // Its tags and locks are still in the source of a migration. So are the older versions of a key that no listing shows.
            if (found.Row.Headers != HeadersRead.HeadersFinal || (found.Row.Unlisted && bucket.Move is not null))
                return;
            (LifecycleStep step, string storageClass) = LifecycleDecider.Decide(rules, found, clock, _nowMs);
            switch (step)
            {
                case LifecycleStep.Expire:
                    _deletes.Add(Unchanged(found.Row, versionId: ""));
                    break;
                case LifecycleStep.Delete:
                    _deletes.Add(Unchanged(found.Row, VersionId.Format(found.Row)));
                    break;
                case LifecycleStep.Transition:
                    await MoveAsync(found.Row, storageClass, cancel).ConfigureAwait(false);
                    break;
            }

            if (_deletes.Count >= BatchMax)
                await DeleteAsync(cancel).ConfigureAwait(false);
        }

        // Spare what a client has written meanwhile. A version id alone does not, because a new version can be "null" again.
        private static DeleteItem Unchanged(VersionRow row, string versionId) => new()
        {
            Key = row.Key,
            VersionId = versionId,
            Preconditions = new Preconditions { IfMatch = { row.DeleteMarker ? "*" : row.Etag }, IfMatchSize = row.Size, IfMatchModifiedMs = row.ModifiedMs },
        };

        private async Task DeleteAsync(CancellationToken cancel)
        {
            if (_deletes.Count == 0 || !await IsCurrentAsync(cancel).ConfigureAwait(false))
                return;
            List<DeleteItem>[] chunks = [.. CommandSize.Split(_deletes)];
            _deletes.Clear();
            using IDisposable turn = await parts.Pace.EnterAsync(spare: 0, cancel).ConfigureAwait(false);
            foreach (List<DeleteItem> items in chunks)
            {
                var delete = new DeleteVersions { Bucket = bucket.Name, BucketId = bucket.Id, Owner = bucket.Owner };
                delete.Items.AddRange(items);
                delete.Origin = Origin;
                CommandResult result = await parts.Proposer.RunAsync(new Command { DeleteVersions = delete }, cancel)
                    .ConfigureAwait(false);
                _deleted += result.Deletes.Count(outcome => outcome.Code == ResultCode.ResultOk);
            }
        }

        private async Task MoveAsync(VersionRow row, string storageClass, CancellationToken cancel)
        {
            if (!await IsCurrentAsync(cancel).ConfigureAwait(false))
                return;
            var update = new UpdateVersion
            {
                Bucket = bucket.Name, BucketId = bucket.Id, Key = row.Key, VersionId = VersionId.Format(row), Position = row.Position, StorageClass = storageClass,
                Origin = Origin,
            };
            using IDisposable turn = await parts.Pace.EnterAsync(spare: 0, cancel).ConfigureAwait(false);
            CommandResult result = await parts.Proposer.RunAsync(new Command { UpdateVersion = update }, cancel).ConfigureAwait(false);
            _moved += result.Code == ResultCode.ResultOk ? 1 : 0;
        }

        private async Task UploadsAsync(CancellationToken cancel)
        {
            var uploads = new Query { ListUploads = new ListUploads { Bucket = bucket.Name, Limit = PageRows } };
            await foreach (QueryResult page in uploads.PagesAsync(next => parts.QueryAsync(next, cancel)).ConfigureAwait(false))
            {
                foreach (UploadRow upload in page.Entries.Select(entry => entry.Upload).OfType<UploadRow>())
                {
                    if (!LifecycleDecider.Aborts(rules, upload, clock, _nowMs))
                        continue;
                    if (!await IsCurrentAsync(cancel).ConfigureAwait(false))
                        return;
                    var abort = new AbortUpload { Bucket = bucket.Name, BucketId = bucket.Id, Key = upload.Key, UploadId = upload.UploadId };
                    await parts.Proposer.RunAsync(new Command { AbortUpload = abort }, cancel).ConfigureAwait(false);
                    _aborted++;
                }
            }
        }

        private async Task<bool> IsCurrentAsync(CancellationToken cancel)
        {
            QueryResult now = await parts.QueryAsync(new Query { GetBucket = new GetBucket { Id = bucket.Id } }, cancel).ConfigureAwait(false);
            _isStale = now.Bucket is not { Dropped: false }
                || !now.Bucket.Documents.TryGetValue(LifecycleOf.RulesDocument, out ByteString? rulesNow)
                || rulesNow != bucket.Documents[LifecycleOf.RulesDocument];
            return !_isStale;
        }
    }
}
