using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// The question of a node that starts: has the other site become the primary meanwhile, or was this one rolled back? Until
/// the answer, the node takes no writes. Thread-safe.
/// </summary>
public sealed class SiteStart(SiteParts parts)
{
    /// <summary>A primary whose standby is away takes writes after this time.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private volatile Task? _asking;

    /// <summary>True once the row of the site alone decides about writes.</summary>
    public bool HasAsked => _asking is { IsCompletedSuccessfully: true };

    /// <summary>Asks once for all callers. A cluster that is no primary asks nobody.</summary>
    /// <exception cref="StoreException">This cluster does not answer. The next call tries again.</exception>
    public Task AskAsync(CancellationToken cancel)
    {
        Task asking;
        lock (_lock)
            asking = _asking is { IsFaulted: false, IsCanceled: false } known
                ? known
                : _asking = RunAsync(CancellationToken.None);

        return asking.WaitAsync(cancel);
    }

    private async Task RunAsync(CancellationToken cancel)
    {
        QueryResult now = await parts.Store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel).ConfigureAwait(false);
        if (now.Cluster is not { FeatureLevel: >= Feature.Sites })
            return;

        using var patience = new CancellationTokenSource(Patience, parts.Time);
        while (await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false) is { Row.Leads: true, IsQuiet: false } view)
        {
            try
            {
                SiteState peer = (await parts.CallAsync(view, view.Page.Remote, new SiteCall(), patience.Token)
                    .ConfigureAwait(false)).State;
                if (await parts.MeetAsync(view, peer, cancel).ConfigureAwait(false) || !view.Row.Knows(peer) || view.IsRestored)
                    return;

                await parts.HistoryOf(view).VerifyAsync(view.Origin, patience.Token).ConfigureAwait(false);
                await parts.RequireNotAheadAsync(peer, cancel).ConfigureAwait(false);
                return;
            }
            catch (Exception error) when (error is ReplicationException or OperationCanceledException)
            {
                if (patience.IsCancellationRequested)
                    return;

                await parts.Time.PauseAsync(Pause, cancel).ConfigureAwait(false);
            }
        }
    }
}
