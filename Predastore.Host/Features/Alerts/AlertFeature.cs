using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Alerts;
using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Alerts;
using Predastore.Http.Requests;
using Predastore.Http.Server;
using Predastore.Shards;

namespace Predastore.Host.Features.Alerts;

/// <summary>Records the problems of the cluster, and sends them to the alert targets.</summary>
internal sealed class AlertFeature : NodeFeature, IAlertDelivery
{
    private readonly TimeProvider _time = TimeProvider.System;
    private readonly NodeContext _context;
    private readonly AlertChannel _channel;
    private readonly AlertSender _sender;
    private readonly ProblemWatch _watch;
    private readonly ProblemLogFile _file;
    private readonly Meter _meter;
    private readonly TimeSpan _pause;

    public AlertFeature(NodeContext context)
    {
        ILogger log = context.Loggers.CreateLogger<AlertFeature>();
        var tracker = new ProblemTracker(context.Node.TimeOf("predastore.alert-delay"), NewId);
        (_context, _pause, _channel) = (context, tracker.FastPause, new AlertChannel(context.Node.Masters.Keys, _time));
        _sender = new AlertSender(context.Node.Problems, _channel, _pause, _time, log);
        _watch = new ProblemWatch(context, tracker, _sender, _time);
        _file = new ProblemLogFile(context.Node.Problems, context.Plan.Self.Folder, log);
        _meter = context.Meters.Create("Problems");
        ProblemMetrics.AddTo(_meter, () => _watch.Last, context.Node.Problems, _time);
    }

    public ProblemAdmin Admin => new(_context, NewId, _time);

    public override IEnumerable<Problem> Problems() => _sender.Problems();

    public override IEnumerable<AdminAction> Actions(Gate gate)
        => new AlertAdmin(gate, this).Actions().Concat(Admin.Actions());

    public override Task OpenAsync(CancellationToken cancel)
    {
        _context.Node.Problems.Changed += Save;
        return _file.SyncAsync();
    }

    // The round also repeats a write that has failed, or that was under way during a change.
    public override IEnumerable<Job> Jobs(S3Endpoint gateway) =>
    [
        new("watch of problems", JobEffects.None, _pause, async round =>
        {
            await _watch.RoundAsync(round.Cancel);
            await _file.SyncAsync();
        }),
    ];

    public async Task<string?> NotifyAsync(
        AlertTargetRow target, TargetRow? eventTarget, string title, string text, CancellationToken cancel)
    {
        var message = AlertMessage.Notice(await _context.Status.GetWithoutSurveyAsync(cancel), title, text);
        return (await _channel.SendAsync(target, eventTarget, message, cancel)).Error;
    }

    // The first exchange fetches the newest revision, so that these targets win.
    public async Task ShareAsync(AlertTargets targets, CancellationToken cancel)
    {
        await _context.Node.Problems.ShareAsync(cancel);
        _context.Node.Problems.Keep(targets);
        await _context.Node.Problems.ShareAsync(cancel);
    }

    public async Task<AlertTargetList> ListAsync(CancellationToken cancel)
    {
        ClusterStatus status = await _context.Status.GetWithoutSurveyAsync(cancel);
        ProblemLog log = _context.Node.Problems.Log;
        AlertTargets? all = status.FeatureLevel >= Feature.Alerts
            ? (await _context.Node.Store.QueryAsync(new Query { ListAlertTargets = new() }, cancel)).AlertTargets
            : log.Targets;
        return new AlertTargetList(
        [
            .. from target in all?.Targets ?? []
               let name = target.Connection.Name
               let sentMs = log.Episodes.Max(one => one.SentTo(name)?.AtMs)
               select new AlertTargetStatus(
                   AlertTargetRows.Show(target), sentMs is { } ms ? TimeText.Clamp(ms) : null,
                   status.Problems!.FirstOrDefault(one => one.Subject == AlertSender.SubjectOf(name))?.Message),
        ]);
    }

    public override async ValueTask DisposeAsync()
    {
        _context.Node.Problems.Changed -= Save;
        _meter.Dispose();
        await _file.SyncAsync();
        await base.DisposeAsync();
    }

    private static ulong NewId() => (ulong)Random.Shared.NextInt64();

    private void Save() => _ = _file.SyncAsync();
}
