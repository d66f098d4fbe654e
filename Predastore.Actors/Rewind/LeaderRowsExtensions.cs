using Predastore.Actors.Client;
using Predastore.Actors.Metadata;

namespace Predastore.Actors.Rewind;

/// <summary>The queries and commands that the rewind jobs share.</summary>
internal static class LeaderRowsExtensions
{
    /// <summary>Cheap enough to poll. Null unless this node leads.</summary>
    public static Counters? Counters(this ILeaderRows rows)
        => rows.Ask(new Query { GetCluster = new GetCluster { UseOf = 1 } })?.Counters;

    public static Task<CommandResult> ProposeAsync(this ILeaderRows rows, ChangeRewind change, CancellationToken cancel)
        => rows.ProposeAsync(new Command { ChangeRewind = change }, cancel);
}
