using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Compares and updates the tags of one replica, as far as the target takes them.</summary>
internal sealed class ReplicaTags(S3TargetPair link, S3TargetObjectName name)
{
    /// <summary>True if tags differ that the target has not rejected.</summary>
    public async Task<bool> AreBehindAsync(Slot slot) => await ReadAsync().ConfigureAwait(false) is { } there
        && Differing(there, slot.Version!.Tags).Except(slot.Copy.Dropped).Any();

    /// <returns>The names of the tags that still differ, because the target rejects them.</returns>
    public async Task<IEnumerable<string>> UpdateAsync(IReadOnlyList<Pair> wanted)
    {
        if (await ReadAsync().ConfigureAwait(false) is not { } there)
            return Differing([], wanted);
        if (!Differing(there, wanted).Any() || await TrySetAsync(wanted).ConfigureAwait(false))
            return [];

        // Tags that are right there stay in every trial, because policies of the target may depend on them.
        List<Pair> accepted = [.. wanted.Intersect(there)];
        if (accepted.Count < there.Count && !await TrySetAsync(accepted).ConfigureAwait(false))
            return Differing(there, wanted);
        await DroppedAttributes.RejectedAsync(accepted, [.. wanted.Except(there)], TrySetAsync).ConfigureAwait(false);
        return Differing(accepted, wanted);
    }

    private static IEnumerable<string> Differing(IReadOnlyList<Pair> left, IReadOnlyList<Pair> right)
        => left.Except(right).Concat(right.Except(left)).Select(DroppedAttributes.OfTag);

    // Null if the target has no tags.
    private async Task<IReadOnlyList<Pair>?> ReadAsync()
    {
        try
        {
            return link.State.HasTags ? await link.Other.TagsAsync(name, link.Cancel).ConfigureAwait(false) : null;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Objection != Objection.None && link.MayDegrade)
        {
            return null;
        }
    }

    private async Task<bool> TrySetAsync(IReadOnlyList<Pair> tags)
    {
        try
        {
            await link.Other.SetTagsAsync(name, tags, link.Cancel).ConfigureAwait(false);
            return true;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Objection != Objection.None && link.MayDegrade)
        {
            return false;
        }
    }
}
