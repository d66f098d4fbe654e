using Predastore.Actors.Metadata;

namespace Predastore.Http.Replication;

/// <summary>Finds target buckets that have several sources without an administrator's consent, as 0.3.0 allowed.</summary>
internal static class SharedTargets
{
    private const int WarningsMax = 20, NamesMax = 5;
    private const long InactiveAfterMs = 86_400_000;
    private const string Danger = "so each can overwrite and delete the replicas of the others.";

    public static IEnumerable<string> Warnings(ReplicationRows rows) => Outgoing(rows).Concat(Incoming(rows)).Take(WarningsMax);

    private static IEnumerable<string> Outgoing(ReplicationRows rows)
    {
        ILookup<string, ReplicationStreamRow> byTarget = rows.Namesakes.Where(stream => !stream.Shared)
            .ToLookup(stream => stream.Target, StringComparer.Ordinal);
        HashSet<ulong> reported = [];
        foreach (ReplicationStreamRow stream in rows.Streams.Where(stream => !stream.Site && !reported.Contains(stream.Id)))
        {
            RemoteRow? remote = rows.RemoteRows.GetValueOrDefault(stream.Remote);
            ReplicationStreamRow[] sources =
            [
                .. byTarget[stream.Target].Where(other => rows.RemoteRows.GetValueOrDefault(other.Remote) is { } otherRemote
                    && remote?.IsSameStore(otherRemote.Name, otherRemote.Address, otherRemote.KeyId) == true)
                    .OrderBy(other => other.Id),
            ];
            reported.UnionWith(sources.Select(other => other.Id));
            if (sources.DistinctBy(other => other.BucketId).Count() > 1)
            {
                ReplicationStreamRow last = sources[^1];
                yield return $"The buckets {Names(sources.Select(other => other.Bucket))} replicate to "
                    + $"{stream.Remote}/{stream.Target}, {Danger} Remove a rule, or allow it with 's3d admin replication share "
                    + $"--bucket {last.Bucket} --remote {last.Remote} --target {last.Target}'.";
            }
        }
    }

    // Each source warns about its own buckets. Only the target can see sources in several clusters.
    private static IEnumerable<string> Incoming(ReplicationRows rows) =>
        from one in rows.InboundStreams
        where !one.Key.Site && !one.Key.Buckets.Contains(one.Inbound.Bucket)
            && rows.ReadMs - one.Inbound.HeardMs < InactiveAfterMs
        group one by one.Inbound.Bucket into sources
        where sources.DistinctBy(one => one.Inbound.ClusterId).Count() > 1
            && sources.DistinctBy(one => one.Inbound.SourceUid ?? new Position { Index = one.Inbound.Id }).Count() > 1
        select $"Several clusters replicate to the bucket {sources.Key}, with the keys "
            + $"{Names(sources.Select(one => one.Key.Name))}, {Danger} "
            + "Revoke a key, or allow it by adding the bucket to the key with 's3d admin remote accept --bucket'.";

    private static string Names(IEnumerable<string> names)
    {
        string[] all = [.. names.Distinct(StringComparer.Ordinal)];
        return string.Join(", ", all.Take(NamesMax)) + (all.Length > NamesMax ? " and others" : "");
    }
}
