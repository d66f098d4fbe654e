using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>A node's part in a pair of sites. Thread-safe.</summary>
public sealed class SiteService
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100), RolePoll = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly SiteParts _parts;
    private readonly SiteReceiver _receiver;
    private readonly SiteStart _start;
    private volatile bool _wasReadOnly;

    internal SiteService(SiteParts parts) => (_parts, _receiver, _start, Sender) = (parts, new(parts), new(parts), new(parts));

    public SiteSender Sender { get; }

    /// <inheritdoc cref="SiteComparison.Job"/>
    public Job ComparisonJob => new SiteComparison(_parts).Job;

    /// <summary>
    /// Asks the other site as soon as the node is ready, so that no client has to wait for that. It then watches the role.
    /// </summary>
    public Job WatchJob(Func<bool> isReady) => new("watch of the site's role", JobEffects.None, RolePoll, async round =>
    {
        if (isReady())
        {
            await _start.AskAsync(round.Cancel);
            await LookAsync(round.Cancel);
        }
        else
        {
            round.Pause = _start.HasAsked ? RolePoll : ReadyPoll;
        }
    })
    { FirstPause = ReadyPoll, Tolerates = error => error is StoreException };

    internal Task<ReplicationResponse> AnswerAsync(ReplicationKeyRow key, ReplicationRequest request, Stream _, CancellationToken cancel)
        => _receiver.AnswerAsync(key, request.Site, cancel);

    /// <summary>Holds a write back while this node, which has just started, may belong to a deposed primary.</summary>
    internal async ValueTask RequireAskedAsync(CancellationToken cancel)
    {
        if (_start.HasAsked)
            return;

        try
        {
            await _start.AskAsync(cancel).WaitAsync(WaitMax, _parts.Time, cancel);
        }
        catch (TimeoutException)
        {
            throw StoreResults.ErrorOf(
                ResultCode.ResultReadOnly,
                "This node has just started. It asks the other site "
                + $"for up to {SiteStart.Patience.TotalSeconds} s before it takes writes.");
        }
    }

    /// <summary>
    /// Saves a client a useless upload; the metadata decides again at the commit. It asks only if the site was read-only when
    /// last seen, so a primary pays nothing, and a promoted site takes writes at once. Call it after the check of rights,
    /// because the refusal names the other site.
    /// </summary>
    internal async ValueTask RefuseEarlyAsync(CancellationToken cancel)
    {
        if (_wasReadOnly && await LookAsync(cancel) is { WhyReadOnly: { } why })
            throw StoreResults.ErrorOf(ResultCode.ResultReadOnly, why);
    }

    /// <summary>True if clients should write here now. A restored primary may be older than its standby.</summary>
    /// <param name="sites">Cluster ids, separated by commas. With them a wiped site or a test copy wants no clients.</param>
    /// <param name="cancel">Ends the wait.</param>
    internal async Task<bool> WantsClientsAsync(string? sites, CancellationToken cancel)
    {
        try
        {
            if (!_start.HasAsked)
                return false;

            SiteView? view = await LookAsync(cancel).WaitAsync(WaitMax, _parts.Time, cancel);
            return view is null or { Row.TakesWrites: true, IsRestored: false } && (sites is null
                || (view is { IsQuiet: false } && sites.Split(',').Contains(view.Id, StringComparer.OrdinalIgnoreCase)));
        }
        catch (Exception error) when (error is StoreException or TimeoutException)
        {
            return false;
        }
    }

    private async Task<SiteView?> LookAsync(CancellationToken cancel)
    {
        if (_parts.Store.FeatureLevel < Feature.Sites)
            return null;

        SiteView view = await _parts.ReadAsync(new GetSite(), cancel);
        _wasReadOnly = !view.Row.TakesWrites;
        return view;
    }
}
