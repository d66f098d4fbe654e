using Google.Protobuf;
using Predastore.Actors.Metadata.Storage;

namespace Predastore.Actors.Metadata.Apply;

/// <content>How links begin and end.</content>
internal sealed partial class CommandApplier
{
    private const int LinksOfBucketMax = 28;

    private bool HasRuleHistory => _rows.Cluster()!.FeatureLevel >= Feature.RuleHistory;

    private bool HasTargetClaims => _rows.Cluster()!.FeatureLevel >= Feature.TargetClaims;

    private CommandResult? CheckLinks(BucketRow bucket, BucketLinks? wanted)
    {
        if (wanted is not { Items.Count: > 0 })
            return null;
        if (_rows.Counters().Origin == 0)
            return NoStamps();
        if (wanted.Items.Count > LinksOfBucketMax)
            return Refuse(ResultCode.ResultInvalidArgument, $"A bucket replicates to at most {LinksOfBucketMax} destinations.");
        if (wanted.Items.Any(link => link.Site)
            || wanted.Items.CountBy(link => (link.Remote, link.Target)).Any(one => one.Value > 1))
            return Refuse(ResultCode.ResultInvalidArgument, "Each destination needs one link, and none is that of a site.");
        return wanted.Items.FirstOrDefault(
            link => _rows.Remote(link.Remote)?.Permits(bucket.Owner, link.Target) != true) is { } not
            ? Refuse(
                ResultCode.ResultInvalidArgument,
                $"The owner of the bucket may not replicate to {not.Remote}/{not.Target}. "
                + "An administrator allows it with 's3d admin remote set --allow'.")
            : CheckSources(bucket, wanted);
    }

    private CommandResult? CheckSources(BucketRow bucket, BucketLinks wanted)
    {
        var sources = new TargetSources(_rows);
        return HasTargetClaims
            && wanted.Items.Select(link => sources.Refusal(bucket, link)).OfType<string>().FirstOrDefault() is { } why
            ? Refuse(ResultCode.ResultInvalidArgument, why)
            : null;
    }

    // The caller stores the bucket. A destination that stays keeps its link, and so what it owes.
    private void SetLinks(BucketRow bucket, IReadOnlyList<BucketLink> wanted)
    {
        List<BucketLink> old = [.. bucket.Links.Where(link => !link.Site)];
        Assign(bucket.Links, [.. bucket.Links.Where(link => link.Site)]);
        ulong now = NextStamp()?.Index ?? 0;
        foreach (BucketLink link in wanted)
        {
            BucketLink? same = old.Find(one => one.Remote == link.Remote && one.Target == link.Target);
            foreach (ReplicationFilter rule in link.Rules)
            {
                rule.Since = same?.Rules.FirstOrDefault(one => one.Prefix == rule.Prefix && one.Tags.Equals(rule.Tags))?.Since
                    ?? (bucket.Move is null ? now : 0);
            }

            if (same is null)
            {
                if (HasRuleHistory)
                    RuleHistory.Revive(bucket, link);
                AddLink(bucket, link, walks: link.History.Count > 0 || link.Rules.Any(rule => rule.Existing));
                continue;
            }

            old.Remove(same);
            (link.Id, link.SkipsImported) = (same.Id, same.SkipsImported);
            if (HasRuleHistory)
                Assign(link.History, RuleHistory.After(same, link.Rules, now));
            bucket.Links.Add(link);
            if (!link.Rules.Equals(same.Rules))
                LinkOf(link.Id).RestartScan();
        }

        foreach (BucketLink link in old)
        {
            Retire(bucket, link);
            EndLink(LinkOf(link.Id));
        }
    }

    // The replicas stay at the target. The caller stores the bucket.
    private void Retire(BucketRow bucket, BucketLink link)
    {
        Claim(bucket, link);
        if (HasRuleHistory)
            RuleHistory.Retire(bucket, link, NextStamp()!.Index);
    }

    // True if an administrator lets the bucket share the target.
    private bool Claim(BucketRow bucket, BucketLink link)
        => !link.Site && HasTargetClaims && new TargetSources(_rows).Claim(bucket.Id, link.Remote, link.Target);

    // The caller stores the bucket.
    private ReplicationStreamRow AddLink(BucketRow bucket, BucketLink link, bool walks)
    {
        link.Id = ++_rows.Counters().LastLink;
        link.SkipsImported = LeadsBack(bucket, link, _rows.Move(bucket.Id)?.Move.Remote);
        bucket.Links.Add(link);
        return (_links ??= [])[link.Id] = new ReplicationStreamRow
        {
            Id = link.Id,
            Bucket = bucket.Name,
            BucketId = bucket.Id,
            Owner = bucket.Owner,
            Remote = link.Remote,
            Target = link.Target,
            Site = link.Site,
            CreatedMs = TimeMs,
            Scanning = walks || bucket.Move is not null,
            Shared = Claim(bucket, link),
        };
    }

    private static bool LeadsBack(BucketRow bucket, BucketLink link, string? movedFrom)
        => !link.Site && link.Remote == movedFrom && link.Target == bucket.Name;

    // The bucket is empty, so the rules cover all that the move brings. The caller stores the bucket.
    private void AwaitMove(BucketRow bucket, string remote)
    {
        foreach (BucketLink link in bucket.Links)
        {
            link.SkipsImported = LeadsBack(bucket, link, remote);
            foreach (ReplicationFilter rule in link.Rules)
                rule.Since = 0;
            LinkOf(link.Id).RestartScan();
        }
    }

    // The caller takes it out of its bucket. The sender sweeps its rows, and keeps its place in the field of the walk.
    private static void EndLink(ReplicationStreamRow link) => (link.State, link.ScanCursor) = (ReplicationStreamState.Removed, ByteString.Empty);

    // The deletions that emptied the bucket must still arrive. A standby learns of the end from the settings.
    private void ForgetLinks(BucketRow bucket)
    {
        foreach (BucketLink rules in bucket.Links)
        {
            Claim(bucket, rules);
            ReplicationStreamRow link = LinkOf(rules.Id);
            (link.State, link.Scanning, link.Check) = (ReplicationStreamState.Draining, false, null);
            if (link.Site || link.Backlog == 0)
                EndLink(link);
        }

        if (bucket.HasInboundStreams)
            _rows.InboundStreams(bucket.Id).ForEach(ForgetInlet);
    }

    private void RemoveLink(ReplicationStreamRow link)
    {
        if (_rows.Bucket(link.BucketId) is { } bucket)
        {
            if (bucket.Links.FirstOrDefault(one => one.Id == link.Id) is { } rules)
                Retire(bucket, rules);
            ChangeBucket(bucket, () => Assign(bucket.Links, [.. bucket.Links.Where(one => one.Id != link.Id)]));
        }

        EndLink(link);
    }

    private void SweepLink(ReplicationStreamRow link, int limit)
    {
        ReadOnlySpan<byte> tables =
        [
            KeySchema.BacklogTable, KeySchema.WaitingTable, KeySchema.FailingTable, KeySchema.ForeignCopyTable,
            KeySchema.FindingTable, KeySchema.HeldChangeTable, KeySchema.DegradedTable,
        ];
        foreach (byte table in tables)
        {
            foreach ((byte[] key, _) in _rows.Page(KeySchema.OfLink(table, link.Id), link.ScanCursor.Span, limit))
            {
                _rows.Delete(key);
                link.ScanCursor = ByteString.CopyFrom(key);
                limit--;
            }

            if (limit == 0)
                return;
        }

        _links!.Remove(link.Id);
        _rows.Delete(KeySchema.OfLink(KeySchema.LinkTable, link.Id));
    }
}
