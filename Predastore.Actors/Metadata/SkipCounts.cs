namespace Predastore.Actors.Metadata;

/// <content>How many versions a comparison has skipped, by reason.</content>
public sealed partial class SkipCounts
{
    /// <summary>The versions of the source among them.</summary>
    public long OfSource => ByReason.Sum() - Of(SkipReason.SkipTargetClients);

    public long Of(SkipReason reason) => ByReason.ElementAtOrDefault((int)reason);

    public void Add(SkipReason reason, long count = 1)
    {
        while (ByReason.Count <= (int)reason)
            ByReason.Add(0);
        ByReason[(int)reason] += count;
    }

    public void Add(SkipCounts? other)
    {
        for (int reason = 0; reason < other?.ByReason.Count; reason++)
            Add((SkipReason)reason, other.ByReason[reason]);
    }
}
