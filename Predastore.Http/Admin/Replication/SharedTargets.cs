using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Replication;

/// <summary>Finds target buckets that have several sources without an administrator's consent, as 0.3.0 allowed.</summary>
internal static class SharedTargets
{
    private const int WarningsMax = 20, NamesMax = 5;
    private const long SilentMs = 86_400_000;
    private const string Danger = "so each can overwrite and delete the replicas of the others.";

    public static IEnumerable<string> Warnings(ReplicationRows rows) => Outgoing(rows).Concat(Incoming(rows)).Take(WarningsMax);

    private static IEnumerable<string> Outgoing(ReplicationRows rows)
    {
        ILookup<string, ReplicationStreamRow> byTarget = rows.Namesakes.Where(link => !link.Shared)
            .ToLookup(link => link.Target, StringComparer.Ordinal);
        HashSet<ulong> named = [];
        foreach (ReplicationStreamRow link in rows.Links.Where(link => !link.Site && !named.Contains(link.Id)))
        {
            RemoteRow? remote = rows.RemoteRows.GetValueOrDefault(link.Remote);
            ReplicationStreamRow[] sources =
            [
                .. byTarget[link.Target].Where(other => rows.RemoteRows.GetValueOrDefault(other.Remote) is { } its
                    && remote?.IsSameStore(its.Name, its.Address, its.KeyId) == true).OrderBy(other => other.Id),
            ];
            named.UnionWith(sources.Select(other => other.Id));
            if (sources.DistinctBy(other => other.BucketId).Count() > 1)
            {
                ReplicationStreamRow last = sources[^1];
                yield return $"The buckets {Names(sources.Select(other => other.Bucket))} replicate to "
                    + $"{link.Remote}/{link.Target}, {Danger} Remove a rule, or consent with 's3d admin replication share "
                    + $"--bucket {last.Bucket} --remote {last.Remote} --target {last.Target}'.";
            }
        }
    }

    // Each source warns of its own buckets. Only the target sees those of several clusters.
    private static IEnumerable<string> Incoming(ReplicationRows rows) =>
        from one in rows.InboundStreams
        where !one.Key.Site && !one.Key.Buckets.Contains(one.Inlet.Bucket) && rows.ReadMs - one.Inlet.HeardMs < SilentMs
        group one by one.Inlet.Bucket into sources
        where sources.DistinctBy(one => one.Inlet.ClusterId).Count() > 1
            && sources.DistinctBy(one => one.Inlet.SourceUid ?? new Position { Index = one.Inlet.Id }).Count() > 1
        select $"Several clusters replicate to the bucket {sources.Key}, with the keys "
            + $"{Names(sources.Select(one => one.Key.Name))}, {Danger} "
            + "Revoke a key, or consent by naming the bucket in it with 's3d admin remote accept --bucket'.";

    private static string Names(IEnumerable<string> names)
    {
        string[] all = [.. names.Distinct(StringComparer.Ordinal)];
        return string.Join(", ", all.Take(NamesMax)) + (all.Length > NamesMax ? " and others" : "");
    }
}
