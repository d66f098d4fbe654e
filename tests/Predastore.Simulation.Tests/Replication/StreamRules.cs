using System.Collections.Immutable;
using Predastore.Actors.Metadata;

namespace Predastore.Simulation.Tests.Replication;

/// <summary>
/// What a stream was asked to send, and since when. It reads the rules itself, so that it shares no bug with the product.
/// </summary>
internal sealed record StreamRules(ReplicationStreamRow Link, BucketLink Wanted, bool RemoteDeletes, ulong Index, long SinceMs)
{
    /// <summary>The rules that the bucket had before. A version that they covered stays covered while it fits.</summary>
    public StreamRules? Earlier { get; init; }

    public Position? BucketUid { get; init; }

    public bool Fits(VersionRow row) => !row.Expired && RuleOf(row) is { } rule && (rule.Markers || !row.DeleteMarker);

    /// <summary>True if the stream must bring this state of a slot.</summary>
    public bool MustReplicate(ImmutableArray<SlotState> states, int at)
    {
        SlotState state = states[at];
        if (state.Row.BucketId != Link.BucketId || !Equals(state.BucketUid, BucketUid) || !Fits(state.Row))
            return false;
        ReplicationFilter rule = RuleOf(state.Row)!;
        if (!state.IsLive)
            return state.Cause == Cause.Client && state.Index > Index && rule.Deletes && RemoteDeletes
                && MustReplicate(states, at - 1);

        // A version counts if it was written, restored or tagged after the rule began.
        for (int i = at; !rule.Existing && i >= 0 && states[i].Index > Index; i--)
        {
            if (i == 0 || !states[i - 1].IsLive || !states[i - 1].Row.Position.Equals(state.Row.Position)
                || !states[i - 1].Row.Tags.Equals(states[i].Row.Tags))
                return true;
        }

        for (StreamRules? terms = Earlier; terms is not null && !rule.Existing; terms = terms.Earlier)
        {
            if ((terms with { Earlier = null }).MustReplicate(states, at))
                return true;
        }

        return rule.Existing;
    }

    private ReplicationFilter? RuleOf(VersionRow row) => Wanted.Rules.FirstOrDefault(
        rule => row.Key.StartsWith(rule.Prefix, StringComparison.Ordinal) && rule.Tags.All(row.Tags.Contains));
}
