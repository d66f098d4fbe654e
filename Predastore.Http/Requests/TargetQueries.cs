using Predastore.Actors.Metadata;

namespace Predastore.Http.Requests;

internal static class TargetQueries
{
    /// <summary>All event targets, sorted by name.</summary>
    public static async Task<List<TargetRow>> ListTargetsAsync(this Gate gate, CancellationToken cancel)
    {
        if (gate.Store.FeatureLevel < Feature.Events)
            return [];
        QueryResult found = await gate.Store.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, cancel);
        return [.. found.Outboxes.Select(state => state.Target).OfType<TargetRow>()];
    }
}
