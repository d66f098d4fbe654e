using Predastore.Http.Admin.Replication;
using Predastore.Http.Protocol;
using Predastore.Shards;
using static Predastore.Http.Admin.Replication.ReplicationText;
using static Predastore.Shards.Plural;

namespace Predastore.Host.Client;

/// <summary>Formats the target, recovery point and backlog of each replication stream.</summary>
internal static class ReplicationSummary
{
    public static IEnumerable<string> Of(ReplicationReport? sums)
        => sums is null
            ? []
            : Site(sums.Site).Concat(sums.Outgoing.SelectMany(Outgoing)).Concat(sums.Incoming.SelectMany(Incoming))
                .Select(SafeText.Line);

    /// <summary>One line for the site, for each remote and for each source.</summary>
    public static IEnumerable<string> Brief(ReplicationReport? sums)
    {
        if (sums?.Site is { } site)
            yield return SafeText.Line($"site: {site.Role} in epoch {site.Era}, paired with {site.Remote}");
        foreach (OutgoingReplication one in sums?.Outgoing ?? [])
        {
            yield return SafeText.Line(
                $"replication to {one.Remote}: {Count(one.Buckets, "bucket")}, {one.State}, "
                + (one.CompleteUntil is null ? "no recovery point yet" : $"lag {Length(one.LagSeconds)}")
                + (one.Waiting > 0 ? $", {one.Waiting:N0} pending" : "")
                + (one.Failed > 0 ? $", {one.Failed:N0} failed" : "")
                + (one.Disabled > 0 ? $", rules disabled for {Count(one.Disabled, "bucket")}" : "")
                + (one.Held > 0 ? $", {one.Held:N0} held without a rule" : ""));
        }

        foreach (IncomingReplication one in sums?.Incoming ?? [])
        {
            yield return SafeText.Line(
                $"replication from {(one.Site ? "the other site" : one.Key)}: {Count(one.Buckets, "bucket")}, "
                + (one is { CompleteUntil: not null, LagSeconds: { } lag } ? $"lag {Length(lag)}" : "no recovery point yet"));
        }
    }

    public static IEnumerable<string> Site(ReplicationSite? site)
    {
        if (site is null)
            yield break;
        yield return $"Role of this site: {site.Role}, in epoch {site.Era}. The other site is {site.Remote}.";
        yield return site.CompleteUntil is { } until
            ? $"  Everything that the primary acknowledged before {TimeText.Format(until)} is at the standby."
            : "  The standby has no recovery point now. See 's3d admin site status'.";
    }

    public static IEnumerable<string> Outgoing(OutgoingReplication one)
    {
        string target = one switch
        {
            { Site: true } => $"the standby site {one.Remote}",
            { Bucket: null } => one.Remote,
            _ => $"{one.Remote}/{one.Target}",
        };
        yield return $"Replication of {one.Bucket ?? Count(one.Buckets, "bucket")} to {target}: {one.State}";
        if (one.Disabled > 0)
        {
            yield return $"  All rules are disabled{(one.Bucket is null ? $" for {Count(one.Disabled, "bucket")}" : "")}, "
                + "so new changes are not sent.";
        }

        if (one.Held > 0)
            yield return $"  Held until a rule matches again: changes or deletions of {Count(one.Held, "replicated version")}.";
        if (one.CompleteUntil is { } until && one.Disabled < Math.Max(1, one.Buckets))
            yield return $"  Everything acknowledged before {TimeText.Format(until)} is replicated. "
                + $"The lag is {Length(one.LagSeconds)}.";
        else if (one is { CompleteUntil: null } and not { Site: true, Bucket: null })
            yield return "  No recovery point yet, because existing versions are still being listed or migrated.";
        if (one.Waiting > 0)
        {
            yield return $"  Waiting: {Count(one.Waiting, "version")} with {StatusTable.Bytes(one.WaitingBytes)}."
                + (one.Failed > 0 ? $" Of these, {one.Failed:N0} failed and will be retried." : "");
        }
    }

    public static IEnumerable<string> Incoming(IncomingReplication one)
    {
        string from = one switch
        {
            { Site: true } => "the other site",
            { Source: null } => one.Key,
            _ => $"{one.Key}/{one.Source}",
        };
        yield return $"Replication from {from} into {one.Bucket ?? Count(one.Buckets, "bucket")}";
        yield return one is { CompleteUntil: { } until, LagSeconds: { } lag }
            ? $"  Everything that the source acknowledged before {TimeText.Format(until)} has arrived. "
                + $"That was {Length(lag)} ago."
            : "  No recovery point yet, because the source has not finished listing its existing versions.";
        if (one.Heard is { } heard)
            yield return $"  Last contact with the source: {TimeText.Format(heard)}.";
    }
}
