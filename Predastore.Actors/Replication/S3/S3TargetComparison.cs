using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Remotes;

namespace Predastore.Actors.Replication.S3;

/// <summary>
/// Goes through a range of versions and the listing of the store side by side. A key belongs to the range in which it begins, and
/// a later range checks only its own versions of it. Not thread-safe.
/// </summary>
internal sealed class S3TargetComparison(S3TargetPair link, ReplicatedRange range)
{
    // A store may hold far more than the link has sent, so a range ends early.
    private const int LinesMax = 10_000;

    private readonly Queue<ListedVersion> _lines = [];
    private readonly string _after = S3TargetKey.KeyAt(range.After), _until = S3TargetKey.KeyAt(range.Until);
    private SourcePage? _page;
    private int _read;

    public async Task<Compared> RunAsync()
    {
        List<Finding> findings = [];
        List<SkipReason> skipped = [];
        var keys = new Queue<IGrouping<string, BacklogVersion>>(
            range.Versions.GroupBy(row => row.Version.Key, StringComparer.Ordinal));
        if (keys.TryPeek(out IGrouping<string, BacklogVersion>? first) && first.Key == _after && keys.TryDequeue(out _))
        {
            var key = new S3TargetKey(link, _after);
            List<ListedVersion> listed = link.State.HasVersions ? await key.ListedAsync().ConfigureAwait(false) : [];
            var older = new KeyComparison(key, [.. first], listed, range);
            findings.AddRange(await older.OfOlderAsync(beginsKey: false).ConfigureAwait(false));
            skipped.AddRange(older.Skipped);
        }

        int extras = 0;
        while (true)
        {
            string? there = await PeekAsync().ConfigureAwait(false), here = keys.TryPeek(out first) ? first.Key : null;
            if ((there is null || (here is not null && KeyRange.Compare(here, there) < 0) ? here : there) is not { } name)
                return new Compared(findings, range.Until) { Skipped = skipped };

            List<ListedVersion> lines = [];
            for (; await PeekAsync().ConfigureAwait(false) == name; _lines.Dequeue())
            {
                if (lines.Count < S3TargetKey.VersionsMax)
                    lines.Add(_lines.Peek());
            }

            var key = new S3TargetKey(link, name);
            var comparison = new KeyComparison(key, name == here ? [.. keys.Dequeue()] : [], lines, range);
            findings.AddRange(await comparison.OfVersionsAsync().ConfigureAwait(false));
            skipped.AddRange(comparison.Skipped);
            List<Finding> more = await comparison.OfExtrasAsync(ReplicationLimits.ItemsMax / 2).ConfigureAwait(false);
            findings.AddRange(more);
            if (((extras += more.Count) >= ReplicationLimits.ItemsMax / 2 || _read >= LinesMax) && IsBeforeEnd(key.End))
                return new Compared(findings, key.End) { Skipped = skipped };
        }
    }

    private bool IsBeforeEnd(ByteString place) => range.Until.IsEmpty || place.Span.SequenceCompareTo(range.Until.Span) < 0;

    // The next key of the store in the range.
    private async Task<string?> PeekAsync()
    {
        while (_lines.Count == 0 && _page is not { Next: null })
        {
            _page = await link.Other.ListAsync(link.View.Link.Target, "", _after, _page?.Next, link.Cancel).ConfigureAwait(false);
            _read += _page.Versions.Count;
            foreach (ListedVersion line in _page.Versions)
                _lines.Enqueue(line);
        }

        return _lines.TryPeek(out ListedVersion? next) && (range.Until.IsEmpty || KeyRange.Compare(next.Key, _until) <= 0)
            ? next.Key
            : null;
    }
}
