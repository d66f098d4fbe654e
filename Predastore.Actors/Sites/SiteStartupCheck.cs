using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Sites;

/// <summary>
/// While a primary was down, the other site may have been promoted, or the primary may have been rolled back. So a starting node
/// checks with the other site, and accepts no writes until it has a response or the check times out. Thread-safe.
/// </summary>
public sealed class SiteStartupCheck(SiteContext context)
{
    /// <summary>A primary whose standby is offline accepts writes after this time.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private readonly Lock _lock = new();
    private volatile Task? _check;

    /// <summary>True once the site's row alone decides whether writes are accepted.</summary>
    public bool IsDone => _check is { IsCompletedSuccessfully: true };

    /// <summary>Runs the check once for all callers. Only a primary contacts the other site.</summary>
    /// <exception cref="StoreException">This cluster's metadata is unavailable. The next call tries again.</exception>
    public Task EnsureDoneAsync(CancellationToken cancel)
    {
        Task check;
        lock (_lock)
            check = _check is { IsFaulted: false, IsCanceled: false } running
                ? running
                : _check = RunAsync(CancellationToken.None);

        return check.WaitAsync(cancel);
    }

    private async Task RunAsync(CancellationToken cancel)
    {
        QueryResult now = await context.Store.QueryAsync(new Query { GetCluster = new GetCluster() }, cancel)
            .ConfigureAwait(false);
        if (now.Cluster is not { FeatureLevel: >= Feature.Sites })
            return;

        using var timeout = new CancellationTokenSource(Timeout, context.Time);
        while (await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false)
            is { Row.Leads: true, IsIsolated: false } view)
        {
            try
            {
                SiteState peer = (await context.CallAsync(view, view.Page.Remote, new SiteCall(), timeout.Token)
                    .ConfigureAwait(false)).State;
                if (await context.ApplyPeerStateAsync(view, peer, view.Row.PeerLevel, cancel).ConfigureAwait(false)
                    || !view.Row.Knows(peer)
                    || view.IsRestored)
                    return;

                await context.HistoryOf(view).VerifyAsync(view.Origin, timeout.Token).ConfigureAwait(false);
                await context.RequireNotAheadAsync(peer, cancel).ConfigureAwait(false);
                return;
            }
            catch (Exception error) when (error is ReplicationException or OperationCanceledException)
            {
                if (timeout.IsCancellationRequested)
                    return;

                await context.Time.PauseAsync(RetryPause, cancel).ConfigureAwait(false);
            }
        }
    }
}
