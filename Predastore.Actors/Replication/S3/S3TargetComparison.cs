using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Merges a range of source versions with the target's listing, key by key. A key belongs to the range in which it begins; a
/// later range checks only its own versions of that key. Not thread-safe.
/// </summary>
internal sealed class S3TargetComparison(S3TargetContext context, ReplicatedRange range)
{
    // The target may hold far more than the stream has sent, so a range may end early.
    private const int ListedMax = 10_000;

    private readonly Queue<ListedVersion> _listed = [];
    private readonly string _after = S3TargetKey.KeyAt(range.After), _until = S3TargetKey.KeyAt(range.Until);
    private RemotePage? _page;
    private int _listedCount;

    public async Task<ComparisonResult> RunAsync()
    {
        List<Finding> findings = [];
        List<SkipReason> skipped = [];
        var keys = new Queue<IGrouping<string, BacklogVersion>>(
            range.Versions.GroupBy(row => row.Version.Key, StringComparer.Ordinal));
        if (keys.TryPeek(out IGrouping<string, BacklogVersion>? first) && first.Key == _after && keys.TryDequeue(out _))
        {
            var key = new S3TargetKey(context, _after);
            List<ListedVersion> history = context.TargetBucket.HasVersions ? await key.ListedAsync().ConfigureAwait(false) : [];
            var older = new KeyComparison(key, [.. first], history, range);
            findings.AddRange(await older.CompareHistoryAsync(beginsKey: false).ConfigureAwait(false));
            skipped.AddRange(older.Skipped);
        }

        int extras = 0;
        while (true)
        {
            string? targetKey = await PeekAsync().ConfigureAwait(false), sourceKey = keys.TryPeek(out first) ? first.Key : null;
            bool isSourceFirst = targetKey is null || (sourceKey is not null && KeyRange.Compare(sourceKey, targetKey) < 0);
            if ((isSourceFirst ? sourceKey : targetKey) is not { } name)
                return new ComparisonResult(findings, range.Until) { Skipped = skipped };

            List<ListedVersion> listed = [];
            for (; await PeekAsync().ConfigureAwait(false) == name; _listed.Dequeue())
            {
                if (listed.Count < S3TargetKey.VersionsMax)
                    listed.Add(_listed.Peek());
            }

            var key = new S3TargetKey(context, name);
            var comparison = new KeyComparison(key, name == sourceKey ? [.. keys.Dequeue()] : [], listed, range);
            findings.AddRange(await comparison.CompareAllAsync().ConfigureAwait(false));
            skipped.AddRange(comparison.Skipped);
            List<Finding> more = await comparison.FindExtrasAsync(ReplicationLimits.ItemsMax / 2).ConfigureAwait(false);
            findings.AddRange(more);
            extras += more.Count;
            if ((extras >= ReplicationLimits.ItemsMax / 2 || _listedCount >= ListedMax) && IsBeforeEnd(key.End))
                return new ComparisonResult(findings, key.End) { Skipped = skipped };
        }
    }

    private bool IsBeforeEnd(ByteString cursor) => range.Until.IsEmpty || cursor.Span.SequenceCompareTo(range.Until.Span) < 0;

    // The target's next key in the range.
    private async Task<string?> PeekAsync()
    {
        while (_listed.Count == 0 && _page is not { Next: null })
        {
            _page = await context.Client.ListAsync(context.View.Stream.Target, "", _after, _page?.Next, context.Cancel)
                .ConfigureAwait(false);
            _listedCount += _page.Versions.Count;
            foreach (ListedVersion listedVersion in _page.Versions)
                _listed.Enqueue(listedVersion);
        }

        return _listed.TryPeek(out ListedVersion? next) && (range.Until.IsEmpty || KeyRange.Compare(next.Key, _until) <= 0)
            ? next.Key
            : null;
    }
}
