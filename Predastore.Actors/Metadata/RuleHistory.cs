namespace Predastore.Actors.Metadata;

/// <summary>
/// Remembers what the replication rules of a destination have covered, so that no edit makes the source forget a replica.
/// A history that grows too long is made coarser: it then covers more versions, never fewer.
/// </summary>
internal static class RuleHistory
{
    // Every request to the bucket reads its row.
    public const int BytesMax = 4 << 10;
    private const int FormerLinksMax = 28, ExceptionsMax = 32;

    /// <summary>The history of a stream after its rules have been replaced.</summary>
    /// <param name="old">The rules and the history before.</param>
    /// <param name="next">The new rules, with their times.</param>
    /// <param name="now">The timestamp of the change.</param>
    public static List<FormerRule> After(BucketLink old, IList<ReplicationFilter> next, ulong now)
    {
        if (old.Rules.SequenceEqual(next))
            return [.. old.History];
        List<FormerRule> history = [.. old.History];
        foreach ((int at, ReplicationFilter rule) in old.Rules.Index())
        {
            var former = new FormerRule { Prefix = rule.Prefix, Tags = { rule.Tags }, Until = now, Deletes = rule.Deletes };
            if (!next.Any(one => one.Prefix == rule.Prefix && one.Tags.Equals(rule.Tags)))
                Add(history, new FormerRule(former) { Since = rule.Since });
            if (!rule.Existing)
                continue;
            former.Except.AddRange(old.Rules.Take(at).Where(higher => !higher.Existing && Overlap(higher.Prefix, rule.Prefix))
                .Take(ExceptionsMax).Select(higher => new ReplicationFilter { Prefix = higher.Prefix, Tags = { higher.Tags } }));
            Add(history, former);
        }

        return Bounded(history);
    }

    /// <summary>Keeps the history of a destination that the bucket no longer has. The caller stores the bucket.</summary>
    public static void Retire(BucketRow bucket, BucketLink link, ulong now)
    {
        if (After(link, [], now) is not { Count: > 0 } history)
            return;
        if (bucket.FormerLinks.Count == FormerLinksMax)
            bucket.FormerLinks.RemoveAt(0);
        bucket.FormerLinks.Add(new BucketLink { Remote = link.Remote, Target = link.Target, History = { history } });
    }

    /// <summary>Gives a new stream the history of its destination. The caller stores the bucket.</summary>
    public static void Revive(BucketRow bucket, BucketLink link)
    {
        if (bucket.FormerLinks.FirstOrDefault(one => one.Remote == link.Remote && one.Target == link.Target) is not { } former)
            return;
        bucket.FormerLinks.Remove(former);
        link.History.AddRange(former.History);
    }

    private static bool Overlap(string one, string other)
        => one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal);

    // A rule that is disabled and enabled again and again takes one entry.
    private static void Add(List<FormerRule> history, FormerRule added)
    {
        foreach (FormerRule same in history.Where(one => one.Prefix == added.Prefix && one.Tags.Equals(added.Tags)
            && one.Except.Equals(added.Except)))
            added.Since = Math.Min(added.Since, same.Since);
        if (history.Exists(one => one.Includes(added)))
            return;
        history.RemoveAll(added.Includes);
        history.Add(added);
    }

    // Joins the neighbours that share the longest prefix.
    private static List<FormerRule> Bounded(List<FormerRule> history)
    {
        int bytes = history.Sum(one => one.CalculateSize());
        if (bytes <= BytesMax)
            return history;
        history = [.. history.OrderBy(one => one.Prefix, StringComparer.Ordinal)];
        while (bytes > BytesMax)
        {
            int at = Enumerable.Range(0, Math.Max(1, history.Count - 1))
                .MaxBy(index => CommonLength(history[index].Prefix, history[Math.Min(index + 1, history.Count - 1)].Prefix));
            List<FormerRule> pair = [.. history.Skip(at).Take(2)];
            var joined = new FormerRule
            {
                Prefix = pair[0].Prefix[..CommonLength(pair[0].Prefix, pair[^1].Prefix)],
                Since = pair.Min(one => one.Since),
                Until = pair.Max(one => one.Until),
                Deletes = pair.Exists(one => one.Deletes),
            };
            bytes += joined.CalculateSize() - pair.Sum(one => one.CalculateSize());
            history.RemoveRange(at, pair.Count);
            history.Insert(at, joined);
        }

        return history;
    }

    // Half of a surrogate pair cannot be stored. No key is longer than the limit.
    private static int CommonLength(string one, string other)
    {
        int length = Math.Min(one.AsSpan().CommonPrefixLength(other), BytesMax / 4);
        return length > 0 && char.IsHighSurrogate(one[length - 1]) ? length - 1 : length;
    }
}
