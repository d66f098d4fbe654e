using Predastore.Actors.Metadata;

namespace Predastore.Actors.Replication.S3;

/// <summary>Compares and updates the tags of one replica, as far as the target accepts them.</summary>
internal sealed class ReplicaTags(S3TargetContext context, S3TargetObjectName name)
{
    /// <summary>True if tags differ that the target has not rejected.</summary>
    public async Task<bool> AreBehindAsync(VersionSlot slot) => await ReadAsync().ConfigureAwait(false) is { } atTarget
        && Differing(atTarget, slot.Version!.Tags).Except(slot.Replica.Dropped).Any();

    /// <returns>The names of the tags that still differ, because the target rejects them.</returns>
    public async Task<IEnumerable<string>> UpdateAsync(IReadOnlyList<Pair> wanted)
    {
        if (await ReadAsync().ConfigureAwait(false) is not { } atTarget)
            return Differing([], wanted);
        if (!Differing(atTarget, wanted).Any() || await TrySetAsync(wanted).ConfigureAwait(false))
            return [];

        // Tags that are already correct stay in every trial, because policies at the target may depend on them.
        List<Pair> accepted = [.. wanted.Intersect(atTarget)];
        if (accepted.Count < atTarget.Count && !await TrySetAsync(accepted).ConfigureAwait(false))
            return Differing(atTarget, wanted);
        await DroppedAttributes.RejectedAsync(accepted, [.. wanted.Except(atTarget)], TrySetAsync).ConfigureAwait(false);
        return Differing(accepted, wanted);
    }

    private static IEnumerable<string> Differing(IReadOnlyList<Pair> left, IReadOnlyList<Pair> right)
        => left.Except(right).Concat(right.Except(left)).Select(DroppedAttributes.OfTag);

    // Null if the target does not support tags.
    private async Task<IReadOnlyList<Pair>?> ReadAsync()
    {
        try
        {
            return context.TargetBucket.HasTags
                ? await context.Client.TagsAsync(name, context.Cancel).ConfigureAwait(false)
                : null;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Rejection != Rejection.None && context.MayDegrade)
        {
            return null;
        }
    }

    private async Task<bool> TrySetAsync(IReadOnlyList<Pair> tags)
    {
        try
        {
            await context.Client.SetTagsAsync(name, tags, context.Cancel).ConfigureAwait(false);
            return true;
        }
        catch (S3TargetRefusalException refusal) when (refusal.Rejection != Rejection.None && context.MayDegrade)
        {
            return false;
        }
    }
}
