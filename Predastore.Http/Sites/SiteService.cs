using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>
/// Connects a node's S3 gateway to its site: the background jobs, calls from the other site, the early refusal of writes on a
/// standby, and the health check for load balancers. Thread-safe.
/// </summary>
public sealed class SiteService
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100), RolePoll = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly SiteContext _context;
    private readonly SiteReceiver _receiver;
    private readonly SiteStartupCheck _startupCheck;
    private volatile bool _wasReadOnly;

    internal SiteService(SiteContext context)
        => (_context, _receiver, _startupCheck, Sender) = (context, new(context), new(context), new(context));

    public SiteSender Sender { get; }

    /// <inheritdoc cref="SiteComparison.Job"/>
    public Job ComparisonJob => new SiteComparison(_context).Job;

    /// <summary>
    /// Runs the startup check as soon as the node is ready, so that no client has to wait for it, and then polls the site's role.
    /// </summary>
    public Job WatchJob(Func<bool> isReady) => new("watch of the site's role", JobEffects.None, RolePoll, async round =>
    {
        if (isReady())
        {
            await _startupCheck.EnsureDoneAsync(round.Cancel);
            round.AwaitsChange = await RefreshRoleAsync(round.Cancel) is not null;
        }
        else
        {
            round.Pause = _startupCheck.IsDone ? RolePoll : ReadyPoll;
        }
    })
    { FirstPause = ReadyPoll, Tolerates = error => error is StoreException };

    internal Task<ReplicationResponse> HandleAsync(
        ReplicationKeyRow key, ReplicationRequest request, Stream _, CancellationToken cancel)
        => _receiver.HandleAsync(key, request.Site, cancel);

    /// <summary>Holds a write until the startup check is done, because this node may belong to a deposed primary.</summary>
    internal async ValueTask AwaitStartupCheckAsync(CancellationToken cancel)
    {
        if (_startupCheck.IsDone)
            return;

        try
        {
            await _startupCheck.EnsureDoneAsync(cancel).WaitAsync(WaitMax, _context.Time, cancel);
        }
        catch (TimeoutException)
        {
            throw StoreResults.ErrorOf(
                ResultCode.ResultReadOnly,
                $"This node has just started. It checks with the other site for up to "
                + $"{SiteStartupCheck.Timeout.TotalSeconds} s before it accepts writes.");
        }
    }

    /// <summary>Call it before a failover. A startup check that ran only afterwards would wait for the failed site.</summary>
    internal async Task PrepareFailoverAsync(CancellationToken cancel)
    {
        if (await RefreshRoleAsync(cancel) is { Row.Leads: false })
            await _startupCheck.EnsureDoneAsync(cancel);
    }

    /// <summary>
    /// Refuses a write to a read-only site before the client uploads its body. The state machine checks again at the commit. The
    /// role is read only if the site was read-only when last seen, so a primary pays nothing, and a promoted site accepts writes
    /// at once. Call this after authorization, because the error names the other site.
    /// </summary>
    internal async ValueTask RefuseEarlyAsync(CancellationToken cancel)
    {
        if (_wasReadOnly && await RefreshRoleAsync(cancel) is { WhyReadOnly: { } reason })
            throw StoreResults.ErrorOf(ResultCode.ResultReadOnly, reason);
    }

    /// <summary>
    /// True if a load balancer should send clients to this site. A restored primary may be older than its standby.
    /// </summary>
    /// <param name="sites">Comma-separated cluster IDs. If they are given, a wiped site or a test copy reports false.</param>
    /// <param name="cancel">Cancels the wait.</param>
    internal async Task<bool> WantsClientsAsync(string? sites, CancellationToken cancel)
    {
        try
        {
            if (!_startupCheck.IsDone)
                return false;

            SiteView? view = await RefreshRoleAsync(cancel).WaitAsync(WaitMax, _context.Time, cancel);
            if (view is not (null or { Row.TakesWrites: true, IsRestored: false }))
                return false;
            return sites is null
                || (view is { IsIsolated: false } && sites.Split(',').Contains(view.Id, StringComparer.OrdinalIgnoreCase));
        }
        catch (Exception error) when (error is StoreException or TimeoutException)
        {
            return false;
        }
    }

    private async Task<SiteView?> RefreshRoleAsync(CancellationToken cancel)
    {
        if (_context.Store.FeatureLevel < Feature.Sites)
            return null;

        SiteView view = await _context.ReadAsync(new GetSite(), cancel);
        _wasReadOnly = !view.Row.TakesWrites;
        return view;
    }
}
