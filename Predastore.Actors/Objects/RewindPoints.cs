using Predastore.Actors.Metadata;

namespace Predastore.Actors.Objects;

/// <summary>Prepares a read or a restore at a point in time.</summary>
public static class RewindPoints
{
    /// <summary>Checks that the history has the point, and fixes its meaning, so that later writes cannot change it.</summary>
    public static async Task<QueryResult> ResolveAsync(this IObjectStore store, RewindPoint point, CancellationToken cancel)
    {
        var query = new Query { Rewind = new QueryRewind { Resolve = point } };
        QueryResult found = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (found.Code != ResultCode.ResultUnmarked)
            return found;
        await store.ExecuteAsync(new Command { ChangeRewind = new ChangeRewind { Mark = true } }, cancel).ConfigureAwait(false);
        found = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        if (found.Code == ResultCode.ResultUnmarked)
        {
            found.Code = ResultCode.ResultOutsideWindow;
            found.Message = "That time is in the future, by the clock of the server. Check the time zone: aliases use UTC.";
        }

        return found;
    }
}
