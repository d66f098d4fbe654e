using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Predastore.Actors.Alerts;
using Predastore.Actors.Metadata;
using Predastore.Actors.Nodes;
using Predastore.Actors.Problems;
using Predastore.Http.Admin;
using Predastore.Shards;

namespace Predastore.Host.Features.Alerts;

/// <summary>
/// Gives each target what <see cref="AlertPlan"/> says, and records what it has accepted. No target waits for another, and one
/// that fails is tried again with a growing pause. The watching node calls it, one call at a time.
/// </summary>
/// <param name="problems">The log.</param>
/// <param name="channel">Sends.</param>
/// <param name="pause">Before the first retry. Heartbeats are about six of these apart.</param>
/// <param name="time">The clock.</param>
/// <param name="log">For deliveries and their errors.</param>
internal sealed partial class AlertSender(
    NodeProblems problems, AlertChannel channel, TimeSpan pause, TimeProvider time, ILogger log)
{
    private static readonly TimeSpan RetryMax = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, Attempt> _attempts = [];

    /// <summary>True if a message waits for its retry.</summary>
    public bool IsRetrying => _attempts.Values.Any(one => one is { Failures: > 0, Target.Kind: not AlertKind.AlertHeartbeat });

    public static string SubjectOf(string target) => $"alert target {target}";

    public IEnumerable<Problem> Problems()
        => from one in _attempts.OrderBy(one => one.Key, StringComparer.Ordinal)
           where one.Value.Error is not null
           select ProblemKinds.AlertsFail.Of(
               SubjectOf(one.Key), $"it cannot send to the alert target {one.Key}: {one.Value.Error}") with
           {
               Command = $"s3d admin alert test --name {one.Key}",
           };

    /// <summary>Another node watches now.</summary>
    public void Forget() => _attempts.Clear();

    /// <param name="status">For the messages.</param>
    /// <param name="seen">Its problems.</param>
    /// <param name="mayBeCopy">True if the store may be a test copy, whose heartbeat would hide the original's death.</param>
    /// <param name="cancel">Ends when the node stops.</param>
    public Task SendAsync(ClusterStatus status, Observation seen, bool mayBeCopy, CancellationToken cancel)
    {
        AlertTargets all = problems.Log.Targets ?? new AlertTargets();
        foreach (string changed in _attempts.Where(one => !all.Targets.Contains(one.Value.Target)).Select(one => one.Key))
            _attempts.TryRemove(changed, out _);
        return Task.WhenAll(all.Targets.Select(target => target.Kind == AlertKind.AlertHeartbeat
            ? BeatAsync(target, status, isSilent: mayBeCopy || status.Health == ClusterHealth.Down, cancel)
            : AlertAsync(target, all.EventTargets.FirstOrDefault(one => one.Name == target.EventTarget), status, seen, cancel)));
    }

    private async Task AlertAsync(
        AlertTargetRow target, TargetRow? eventTarget, ClusterStatus status, Observation seen, CancellationToken cancel)
    {
        string name = target.Connection.Name;
        Attempt? last = _attempts.GetValueOrDefault(name);
        IReadOnlyList<AlertItem> items = AlertPlan.For(target, problems.Log, seen, time.GetUtcNow().ToUnixTimeMilliseconds());
        if (items.Count == 0 && last is { Failures: > 0 })
            _attempts.TryRemove(name, out _);
        if (items.Count == 0 || (last is { Failures: > 0 }
            && time.GetElapsedTime(last.At) < ExponentialBackoff.Delay(last.Failures - 1, pause, RetryMax)))
            return;
        var message = AlertMessage.Of(status, name, items);
        if (!await TryAsync(target, eventTarget, message, cancel))
            return;
        problems.Change(known => AlertPlan.Sent(known, target, items, time.GetUtcNow().ToUnixTimeMilliseconds()));
        LogSent(log, name, message.Title);
    }

    // The watch has a round every three pauses or sooner, so this sends one a minute.
    private Task BeatAsync(AlertTargetRow target, ClusterStatus status, bool isSilent, CancellationToken cancel)
        => isSilent
            || (_attempts.TryGetValue(target.Connection.Name, out Attempt? last) && time.GetElapsedTime(last.At) < 5 * pause)
            ? Task.CompletedTask
            : TryAsync(target, null, AlertMessage.Notice(status, "Heartbeat", ""), cancel);

    private async Task<bool> TryAsync(
        AlertTargetRow target, TargetRow? eventTarget, AlertMessage message, CancellationToken cancel)
    {
        string name = target.Connection.Name;
        Attempt? last = _attempts.GetValueOrDefault(name);
        (bool isAccepted, string? error) = await channel.SendAsync(target, eventTarget, message, cancel);
        if (error is not null && error != last?.Error)
            LogFailed(log, name, error);
        _attempts[name] = new Attempt(target, time.GetTimestamp(), isAccepted ? 0 : (last?.Failures ?? 0) + 1, error);
        return isAccepted;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The alert target {Target} accepted the message '{Title}'")]
    private static partial void LogSent(ILogger log, string target, string title);

    [LoggerMessage(Level = LogLevel.Warning, Message = "A message for the alert target {Target} failed: {Reason}")]
    private static partial void LogFailed(ILogger log, string target, string reason);

    private sealed record Attempt(AlertTargetRow Target, long At, long Failures, string? Error);
}
