using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// Compares the root keys and settings of this node with those of the other site. Nodes of one site can differ, so each node
/// asks for itself. What it finds is stored, because a standby must still warn when its primary is gone. Only keyed hashes
/// travel, and only to the configured address. Thread-safe.
/// </summary>
public sealed class SiteComparison(SiteParts parts)
{
    // A node confirms what it has found. If it stops, as when it is removed, the others drop its finding.
    private const long ConfirmMs = 30_000, ForgetMs = 120_000;

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(5), FirstPause = TimeSpan.FromSeconds(1);

    /// <summary>It runs on every node. Like all calls to the other site, it waits during a safety hold.</summary>
    public Job Job => new(
        "comparison with the other site", JobEffects.ContactsOthers | JobEffects.PausesItself, Pause, RoundAsync)
    {
        FirstPause = FirstPause,
        Tolerates = error => error is StoreException or SiteException or ReplicationException,
    };

    /// <summary>The settings of this node as keyed hashes.</summary>
    internal IEnumerable<Pair> Marks(SiteSecrets secrets)
        => parts.Facts().Select(fact => new Pair { Name = fact.Key, Value = secrets.MarkOf(fact.Value) });

    /// <summary>The names of the settings that only one of the nodes has, or that have different values.</summary>
    internal string[] Differing(IEnumerable<Pair> theirs, SiteSecrets secrets)
    {
        HashSet<Pair> differing = [.. Marks(secrets)];
        differing.SymmetricExceptWith(theirs);
        return [.. differing.Select(fact => fact.Name).Distinct().Order(StringComparer.Ordinal)];
    }

    /// <summary>Compares now.</summary>
    /// <param name="view">This site.</param>
    /// <param name="accepts">True if the present differences are intended. Accounts must never differ.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <returns>What differs between any nodes of the sites; null if one of the sites cannot compare yet.</returns>
    /// <exception cref="ReplicationException">The other site does not respond.</exception>
    internal async Task<SiteDifference?> CompareAsync(SiteView view, bool accepts, CancellationToken cancel)
    {
        if (!CanCompare(view) || view.IsQuiet || view.IsRestored)
            return null;

        var call = new FactsCall { Found = { FoundByOthers(view) }, Accepts = accepts };
        using (var secrets = new SiteSecrets(parts.Masters, view.Page.Remote.Secret))
            call.Facts.AddRange(Marks(secrets));

        SiteResponse answer = await parts.CallAsync(view, view.Page.Remote, new SiteCall { Compare = call }, cancel)
            .ConfigureAwait(false);
        if (answer.Compared is not { } compared || !view.Row.Knows(answer.State))
            return null;

        string[] accepted = await AcceptAsync(view, compared.Differing, accepts, cancel).ConfigureAwait(false);
        await StoreAsync(view, parts.Node, compared.Differing.Except(accepted), cancel).ConfigureAwait(false);
        string[] outdated =
        [
            .. view.Flags.Differences.Keys.Except([parts.Node, SiteDifference.Accepted])
                .Where(slot => Math.Abs(view.ReadMs - SiteDifference.In(view, slot).SeenMs) > ForgetMs),
        ];
        foreach (string slot in outdated)
            await StoreAsync(view, slot, [], cancel).ConfigureAwait(false);

        SiteDifference others = SiteDifference.All(view, [parts.Node, SiteDifference.OfPeer, .. outdated]);
        return SiteDifference.Of(view.ReadMs, compared.Differing.Concat(compared.Found).Concat(others.Names).Except(accepted));
    }

    /// <summary>Responds to a node of the other site. Null below the feature level, and for a stranger.</summary>
    internal async Task<FactsResponse?> AnswerAsync(SiteView view, ReplicationKeyRow key, SiteCall call, CancellationToken cancel)
    {
        if (!CanCompare(view) || !view.Row.Knows(call.From))
            return null;

        string[] differing;
        using (var secrets = new SiteSecrets(parts.Masters, key.Secret))
            differing = Differing(call.Compare.Facts, secrets);

        string[] accepted = await AcceptAsync(view, differing, call.Compare.Accepts, cancel).ConfigureAwait(false);
        await StoreAsync(view, SiteDifference.OfPeer, differing.Concat(call.Compare.Found).Except(accepted), cancel)
            .ConfigureAwait(false);
        return new FactsResponse { Differing = { differing }, Found = { FoundByOthers(view) } };
    }

    private static bool CanCompare(SiteView view) => view is { Row.Role: not SiteRole.SiteNone, Page.Remote: not null }
        && view.Result.Cluster.FeatureLevel >= Feature.SiteComparison;

    // Without what the other site has reported, which would otherwise go back and forth for ever.
    private string[] FoundByOthers(SiteView view) => SiteDifference.All(view, SiteDifference.OfPeer, parts.Node).Names;

    private async Task RoundAsync(JobRound round)
    {
        if (parts.Store.FeatureLevel < Feature.SiteComparison)
            return;

        SiteView view = await parts.ReadAsync(new GetSite(), round.Cancel).ConfigureAwait(false);
        if (view.Row.Role != SiteRole.SiteNone)
        {
            await CompareAsync(view, accepts: false, round.Cancel).ConfigureAwait(false);
            return;
        }

        foreach (string slot in view.Flags.Differences.Keys)
            await StoreAsync(view, slot, [], round.Cancel).ConfigureAwait(false);
    }

    // A setting that has become equal is no longer accepted, so its next change warns again.
    private async Task<string[]> AcceptAsync(SiteView view, IEnumerable<string> differing, bool accepts, CancellationToken cancel)
    {
        string[] accepted = accepts
            ? [.. differing.Where(name => !SiteParts.IsAccount(name))]
            : [.. SiteDifference.In(view, SiteDifference.Accepted).Names.Intersect(differing)];
        await StoreAsync(view, SiteDifference.Accepted, accepted, cancel).ConfigureAwait(false);
        return accepted;
    }

    private Task StoreAsync(SiteView view, string slot, IEnumerable<string> names, CancellationToken cancel)
    {
        (SiteDifference stored, SiteDifference now) = (SiteDifference.In(view, slot), SiteDifference.Of(view.ReadMs, names));
        bool isOld = now.Names.Length > 0 && slot != SiteDifference.Accepted && Math.Abs(now.SeenMs - stored.SeenMs) > ConfirmMs;
        return isOld || !now.Names.SequenceEqual(stored.Names)
            ? parts.SetAsync(ReplicationFlags.DifferencesPrefix + slot, now.Text, cancel)
            : Task.CompletedTask;
    }
}
