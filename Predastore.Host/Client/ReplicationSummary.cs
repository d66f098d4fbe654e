using Predastore.Http.Admin.Replication;
using Predastore.Http.Protocol;
using static Predastore.Http.Admin.Replication.ReplicationText;

namespace Predastore.Host.Client;

/// <summary>The first lines about a replication: where it goes, and up to when everything has arrived.</summary>
internal static class ReplicationSummary
{
    public static IEnumerable<string> Of(ReplicationReport? sums)
        => sums is null
            ? []
            : Site(sums.Site).Concat(sums.Outgoing.SelectMany(Outgoing)).Concat(sums.Incoming.SelectMany(Incoming))
                .Select(SafeText.Line);

    public static IEnumerable<string> Site(ReplicationSite? site)
    {
        if (site is null)
            yield break;
        yield return $"Role of this site: {site.Role}, in era {site.Era}. The other site is {site.Remote}.";
        yield return site.CompleteUntil is { } until
            ? $"  Everything that the primary acknowledged before {Moment(until)} is at the standby."
            : "  No time can be promised for the standby now. 's3d admin site status' says more.";
    }

    public static IEnumerable<string> Outgoing(OutgoingReplication one)
    {
        yield return one.Bucket is null
            ? $"Replication of {Count(one.Buckets, "bucket")} to {(one.Site ? "the standby site " : "")}{one.Remote}: {one.State}"
            : $"Replication of {one.Bucket} to {(one.Site ? $"the standby site {one.Remote}" : $"{one.Remote}/{one.Target}")}: "
                + one.State;
        if (one.Disabled > 0)
        {
            yield return $"  All rules are disabled{(one.Bucket is null ? $" for {Count(one.Disabled, "bucket")}" : "")}, "
                + "so new changes are not sent.";
        }

        if (one.Held > 0)
            yield return $"  Held until a rule fits again: changes or deletions of {Count(one.Held, "replicated version")}.";
        if (one.CompleteUntil is { } until && one.Disabled < Math.Max(1, one.Buckets))
            yield return $"  Everything acknowledged before {Moment(until)} is there. The lag is {Length(one.LagSeconds)}.";
        else if (one is { CompleteUntil: null } and not { Site: true, Bucket: null })
            yield return "  No time can be promised yet, because existing versions are still being listed or moved in.";
        if (one.Waiting > 0)
        {
            yield return $"  Waiting: {Count(one.Waiting, "version")} with {StatusTable.Bytes(one.WaitingBytes)}."
                + (one.Failed > 0 ? $" Of these, {one.Failed:N0} failed and will be tried again." : "");
        }
    }

    public static IEnumerable<string> Incoming(IncomingReplication one)
    {
        string from = one.Site ? "the other site" : one.Source is null ? one.Key : $"{one.Key}/{one.Source}";
        yield return $"Replication from {from} into {one.Bucket ?? Count(one.Buckets, "bucket")}";
        yield return one is { CompleteUntil: { } until, LagSeconds: { } lag }
            ? $"  Everything acknowledged there before {Moment(until)} is here. That was {Length(lag)} ago."
            : "  No time can be promised yet, because the source has not finished listing its existing versions.";
        if (one.Heard is { } heard)
            yield return $"  The source was last heard at {Moment(heard)}.";
    }
}
