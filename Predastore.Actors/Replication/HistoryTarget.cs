using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Storage;
using Predastore.Actors.Objects;

namespace Predastore.Actors.Replication;

/// <summary>
/// The target's half of the rollback check, for one request. <see cref="HistorySource"/> explains the protocol.
/// </summary>
internal sealed class HistoryTarget(IObjectStore store, ReplicationKeyRow key, CancellationToken cancel)
{
    private const string Reason = "the other site has seen a later state of this site, which was rolled back or cloned";

    /// <returns>The tokens that this cluster holds afterwards; none if it lacks the feature level.</returns>
    public async Task<ReplicationResponse> HandleAsync(HistoryCall call)
    {
        HistoryToken token = call.Token ?? throw ReplicationReceiver.Malformed("it has no token");
        token.KeyId = key.Id;
        (QueryResult page, HistoryToken held) = await ReadAsync(token).ConfigureAwait(false);
        (uint level, uint origin) = (page.Cluster.FeatureLevel, page.Counters.Origin);
        if (level < Feature.RollbackDetection)
            return new ReplicationResponse();
        if (level < Feature.CarriedTokens)
            token.Window = null;

        // A replication key for some buckets must not be able to pause the whole cluster.
        List<Command> commands = [];
        if (key.Site && (token.ProvesTargetBehind(held, origin) || SiteTokens.ProveRollback(call, page)))
            commands.AddRange(SafetyHolds.AfterRollback(Reason, level, origin, withDisks: true));
        if (call.Forked || token.Replaces(held))
            commands.Add(new Command { ChangeHistory = call.Forked ? new() { Fork = token } : new() { Accept = token } });

        foreach (Command command in commands)
            await store.ExecuteAsync(command, cancel).ConfigureAwait(false);

        if (commands.Count > 0)
            (page, held) = await ReadAsync(token).ConfigureAwait(false);
        held.Window = call.WantsWindow && level >= Feature.CarriedTokens ? new TokenWindow() : null;
        return new ReplicationResponse { History = held, SiteHistory = key.Site ? SiteTokens.Of(page, token.Origin) : null };
    }

    private async Task<(QueryResult Page, HistoryToken Held)> ReadAsync(HistoryToken token)
    {
        var query = new Query { GetSite = new GetSite { HistoryKey = key.Id } };
        QueryResult page = await store.QueryAsync(query, cancel).ConfigureAwait(false);
        HistoryToken held = HistoryRows.Find(page.Site.History, key.Id, token.Origin, inbound: true).Token;
        return (page, new HistoryToken(held) { TargetOrigin = page.Counters.Origin });
    }
}
