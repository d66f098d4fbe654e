using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Actors.Sites;
using Predastore.Http.Requests;

namespace Predastore.Http.Sites;

/// <summary>A node's part in a pair of sites. Thread-safe.</summary>
public sealed class SiteEnds
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    private readonly SiteParts _parts;
    private readonly SiteReceiver _receiver;
    private readonly SiteStart _start;

    internal SiteEnds(SiteParts parts) => (_parts, _receiver, _start, Sender) = (parts, new(parts), new(parts), new(parts));

    public SiteSender Sender { get; }

    /// <summary>Asks the other site as soon as the node is ready, so that no client has to wait for that.</summary>
    public Job StartJob(Func<bool> isReady) => new("first question to the other site", ReadyPoll, async round =>
    {
        if (isReady())
            await _start.AskAsync(round.Cancel);

        round.IsLast = _start.HasAsked;
    })
    { Tolerates = error => error is StoreException };

    internal Task<LinkAnswer> AnswerAsync(LinkKeyRow key, LinkRequest request, Stream _, CancellationToken cancel)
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

    /// <summary>True if clients may write here now.</summary>
    internal async Task<bool> TakesWritesAsync(CancellationToken cancel)
    {
        try
        {
            return _start.HasAsked && (_parts.Store.FeatureLevel < Feature.Sites
                || (await _parts.Store.QueryAsync(new Query { GetSite = new GetSite() }, cancel)
                    .WaitAsync(WaitMax, _parts.Time, cancel))
                    .Site?.Row is null or { TakesWrites: true });
        }
        catch (Exception error) when (error is StoreException or TimeoutException)
        {
            return false;
        }
    }
}
