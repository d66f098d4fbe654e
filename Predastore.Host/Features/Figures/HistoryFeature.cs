using Google.Protobuf;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Host.Config;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Figures;
using Predastore.Http.Console;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards.Disk;

namespace Predastore.Host.Features.Figures;

/// <summary>
/// The main figures of the last 30 days. Every node records the whole cluster in a file of its own, so the history needs no
/// quorum, survives the loss of a host, and causes no change of the metadata, which would wake all disks.
/// </summary>
internal sealed class HistoryFeature : NodeFeature
{
    // Each has the whole history, unless it was down too.
    private const int OthersAskedMax = 3;
    private const string IntervalKey = "predastore.history-interval";

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(3), RangeDefault = TimeSpan.FromDays(1);

    private readonly NodeContext _context;
    private readonly TimeSpan _interval;
    private readonly FigureStore _store;
    private readonly FigureSampler _sampler;
    private readonly FigureRecorder _recorder;

    public HistoryFeature(NodeContext context)
    {
        (ClusterNode node, string folder) = (context.Node, context.Plan.Self.Folder);
        (_context, _interval) = (context, node.TimeOf(IntervalKey));
        if (_interval < TimeSpan.FromSeconds(1) || _interval > TimeSpan.FromHours(1))
            throw new StartupException($"{IntervalKey} must be between 1s and 1h");
        DiskQueue queue = DiskQueue.Of(folder);
        (_store, _sampler) = (new(new FigureFile(new FileDisk(), folder), queue), new(context, Counts));
        _recorder = new(_store, _interval, TimeProvider.System)
        {
            Take = _sampler.TakeAsync,
            MayWrite = () => node.Store.FeatureLevel >= Feature.Diagnostics,
            WhenAwake = async cancel => await queue.Share(this, () => node.Wakeups.WhenAwake(folder), AskTimeout)
                ?? Task.Delay(_interval, cancel),
        };
        node.Diagnostics.Serve(Diagnostic.RequestTotals, (_, _) => Task.FromResult(Counts.Totals().ToByteArray()));
        node.Diagnostics.Serve(Diagnostic.Figures, (body, _) =>
        {
            FigureQuestion range = FigureQuestion.Parser.ParseFrom(body.Span);
            return Task.FromResult(new FigureList { Samples = { _store.Between(range.SinceMs, range.UntilMs) } }.ToByteArray());
        });
    }

    public RequestCounts Counts { get; } = new(TimeProvider.System);

    public override S3EndpointOptions Configure(S3EndpointOptions gateway) => gateway with { Counts = Counts };

    public override IEnumerable<AdminAction> Actions(Gate gate) => [HistoryActions.Show.By(ReportAsync)];

    public override IEnumerable<Job> Jobs(S3Endpoint gateway) => [_recorder.Job];

    public async Task<HistoryReport> ReportAsync(HistoryRange range, CancellationToken cancel)
    {
        await _recorder.SampleAsync(cancel);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        DateTimeOffset until = range.Until ?? now, since = range.Since ?? until - RangeDefault;
        if (since >= until)
            throw new AdminException(AdminFault.Invalid, "The range must begin before it ends.");
        (long sinceMs, long untilMs) = (since.ToUnixTimeMilliseconds(), until.ToUnixTimeMilliseconds());

        // The client computed the start a moment ago. That moment must not double the step.
        long intervalMs = (long)_interval.TotalMilliseconds, rangeMs = (untilMs - sinceMs) / intervalMs * intervalMs;
        long stepMs = HistoryPoints.StepMs(rangeMs, range.Points ?? HistoryActions.PointsDefault, intervalMs);
        sinceMs -= sinceMs % stepMs;
        List<FigureSample> samples = await AllAsync(
            new()
            {
                SinceMs = Math.Min(sinceMs, (now - Forecast.Basis).ToUnixTimeMilliseconds()),
                UntilMs = Math.Max(untilMs, now.ToUnixTimeMilliseconds()),
            },
            cancel);
        IEnumerable<FigureSample> asked = samples.Where(one => one.StartMs >= sinceMs && one.StartMs < untilMs);
        return new(since, until, stepMs / 1000, HistoryPoints.Of(asked, stepMs), Forecast.Of(samples, now));
    }

    public override async ValueTask DisposeAsync()
    {
        await _recorder.StopAsync(_sampler.TakeOwn);
        await base.DisposeAsync();
    }

    private async Task<List<FigureSample>> AllAsync(FigureQuestion range, CancellationToken cancel)
    {
        ClusterNode node = _context.Node;
        FigureList?[] others = await Task.WhenAll(_context.Cluster.Now.Nodes
            .Where(other => other != node.Node && node.Store.FeatureLevel >= Feature.Diagnostics)
            .Where(node.Topology.View.IsAlive).Take(OthersAskedMax)
            .Select(other => node.Diagnostics.AskAsync(
                other, Diagnostic.Figures, range.ToByteArray(), FigureList.Parser.ParseFrom, AskTimeout, cancel)));
        return FigureSums.Merge(
            [_store.Between(range.SinceMs, range.UntilMs), .. others.OfType<FigureList>().Select(list => list.Samples)]);
    }
}
