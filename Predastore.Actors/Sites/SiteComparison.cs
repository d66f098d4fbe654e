using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// Compares the root keys and configuration of this node with those of the other site, so that a difference does not first show
/// after a failover. The nodes of one site can differ, so each node compares for itself. Findings are persisted, because a
/// standby must still warn when its primary is gone. Only keyed hashes are sent, and only to the configured address. Thread-safe.
/// </summary>
public sealed class SiteComparison(SiteContext context)
{
    // A node refreshes its finding. If it stops, for example because it was removed, the others let the finding expire.
    private const long RefreshMs = 30_000, ExpiryMs = 120_000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5), FirstPause = TimeSpan.FromSeconds(1);

    /// <summary>Runs on every node. Like all calls to the other site, it pauses during a safety hold.</summary>
    public Job Job => new(
        "comparison with the other site", JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, RoundAsync)
    {
        FirstPause = FirstPause,
        Tolerates = error => error is StoreException or SiteException or ReplicationException,
    };

    /// <summary>The settings of this node as keyed hashes.</summary>
    internal IEnumerable<Pair> FactHashes(SiteSecrets secrets)
        => context.Facts().Select(fact => new Pair { Name = fact.Key, Value = secrets.HashOf(fact.Value) });

    /// <summary>The names of the settings that only one of the two nodes has, or whose values differ.</summary>
    internal string[] Differing(IEnumerable<Pair> theirs, SiteSecrets secrets)
    {
        HashSet<Pair> differing = [.. FactHashes(secrets)];
        differing.SymmetricExceptWith(theirs);
        return [.. differing.Select(fact => fact.Name).Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>Runs a comparison now.</summary>
    /// <param name="view">This site.</param>
    /// <param name="accepts">True if the current differences are intended. Accounts must never differ.</param>
    /// <param name="cancel">Cancels the comparison.</param>
    /// <returns>What differs between any nodes of the sites; null if one of the sites cannot compare yet.</returns>
    /// <exception cref="ReplicationException">The other site does not respond.</exception>
    internal async Task<SiteDifference?> CompareAsync(SiteView view, bool accepts, CancellationToken cancel)
    {
        if (!CanCompare(view) || view.IsIsolated || view.IsRestored)
            return null;

        var call = new FactsCall { Found = { FoundByOthers(view) }, Accepts = accepts };
        using (var secrets = new SiteSecrets(context.Masters, view.Page.Remote.Secret))
            call.Facts.AddRange(FactHashes(secrets));

        SiteResponse response = await context.CallAsync(view, view.Page.Remote, new SiteCall { Compare = call }, cancel)
            .ConfigureAwait(false);
        if (response.Compared is not { } compared || !view.Row.Knows(response.State))
            return null;

        string[] accepted = await AcceptAsync(view, compared.Differing, accepts, cancel).ConfigureAwait(false);
        await StoreAsync(view, context.Node, compared.Differing.Except(accepted), cancel).ConfigureAwait(false);
        string[] outdated =
        [
            .. view.Flags.Differences.Keys.Except([context.Node, SiteDifference.Accepted])
                .Where(slot => Math.Abs(view.ReadMs - SiteDifference.In(view, slot).SeenMs) > ExpiryMs),
        ];
        foreach (string slot in outdated)
            await StoreAsync(view, slot, [], cancel).ConfigureAwait(false);

        SiteDifference others = SiteDifference.All(view, [context.Node, SiteDifference.OfPeer, .. outdated]);
        return SiteDifference.Of(view.ReadMs, compared.Differing.Concat(compared.Found).Concat(others.Names).Except(accepted));
    }

    /// <summary>Responds to a node of the other site. Returns null below the feature level, and for an unknown caller.</summary>
    internal async Task<FactsResponse?> HandleAsync(SiteView view, ReplicationKeyRow key, SiteCall call, CancellationToken cancel)
    {
        if (!CanCompare(view) || !view.Row.Knows(call.From))
            return null;

        string[] differing;
        using (var secrets = new SiteSecrets(context.Masters, key.Secret))
            differing = Differing(call.Compare.Facts, secrets);

        string[] accepted = await AcceptAsync(view, differing, call.Compare.Accepts, cancel).ConfigureAwait(false);
        await StoreAsync(view, SiteDifference.OfPeer, differing.Concat(call.Compare.Found).Except(accepted), cancel)
            .ConfigureAwait(false);
        return new FactsResponse { Differing = { differing }, Found = { FoundByOthers(view) } };
    }

    private static bool CanCompare(SiteView view) => view is { Row.Role: not SiteRole.SiteNone, Page.Remote: not null }
        && view.Result.Cluster.FeatureLevel >= Feature.SiteComparison;

    // Excludes what the other site has reported, which would otherwise be echoed back and forth forever.
    private string[] FoundByOthers(SiteView view) => SiteDifference.All(view, SiteDifference.OfPeer, context.Node).Names;

    private async Task RoundAsync(JobRound round)
    {
        if (context.Store.FeatureLevel < Feature.SiteComparison)
            return;

        SiteView view = await context.ReadAsync(new GetSite(), round.Cancel).ConfigureAwait(false);
        if (view.Row.Role != SiteRole.SiteNone)
        {
            await CompareAsync(view, accepts: false, round.Cancel).ConfigureAwait(false);
            return;
        }

        round.AwaitsChange = true;
        foreach (string slot in view.Flags.Differences.Keys)
            await StoreAsync(view, slot, [], round.Cancel).ConfigureAwait(false);
    }

    // A setting that has become equal is no longer accepted, so its next difference warns again.
    private async Task<string[]> AcceptAsync(SiteView view, IEnumerable<string> differing, bool accepts, CancellationToken cancel)
    {
        string[] accepted = accepts
            ? [.. differing.Where(name => !SiteContext.IsAccount(name))]
            : [.. SiteDifference.In(view, SiteDifference.Accepted).Names.Intersect(differing)];
        await StoreAsync(view, SiteDifference.Accepted, accepted, cancel).ConfigureAwait(false);
        return accepted;
    }

    private Task StoreAsync(SiteView view, string slot, IEnumerable<string> names, CancellationToken cancel)
    {
        (SiteDifference stored, SiteDifference current) = (SiteDifference.In(view, slot), SiteDifference.Of(view.ReadMs, names));
        bool needsRefresh = current.Names.Length > 0 && slot != SiteDifference.Accepted
            && Math.Abs(current.SeenMs - stored.SeenMs) > RefreshMs;
        return needsRefresh || !current.Names.SequenceEqual(stored.Names)
            ? context.SetFlagAsync(ReplicationFlags.DifferencesPrefix + slot, current.Text, cancel)
            : Task.CompletedTask;
    }
}
