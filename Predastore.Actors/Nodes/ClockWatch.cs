using Microsoft.Extensions.Logging;
using Predastore.Actors.Hosting;
using Predastore.Actors.Maintenance;
using Predastore.Actors.Maintenance.Wire;

namespace Predastore.Actors.Nodes;

/// <summary>Names a clock that is wrong. Its node refuses every client, and clients only say that their signature is refused.</summary>
internal sealed class ClockWatch(NodePeers peers, MedianClock median, ILogger log)
{
    private static readonly TimeSpan FirstClockLook = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ClockInterval = TimeSpan.FromSeconds(30);

    private readonly ClockSights _sights = new();
    private volatile IReadOnlyDictionary<uint, TimeSpan> _clocksAhead = new Dictionary<uint, TimeSpan>();
    private volatile bool _refusesClients;

    /// <summary>
    /// By how much the clock of each other node was ahead of this node's when it last answered, at most half a minute ago; negative where it is
    /// behind. Right to within the time of a round trip.
    /// </summary>
    public IReadOnlyDictionary<uint, TimeSpan> ClocksAhead => _clocksAhead;

    /// <inheritdoc cref="ClockSights.RefusesClients"/>
    public bool RefusesClients => _refusesClients;

    public Job Job => new("check of the clocks", JobEffects.None, ClockInterval, LookAsync) { FirstPause = FirstClockLook };

    private async Task LookAsync(JobRound round)
    {
        (uint Node, TimeSpan? Ahead)[] looks = await Task.WhenAll(
            peers.Others.Select(node => ReadClockAsync(node, round.Cancel))).ConfigureAwait(false);
        _clocksAhead = looks.Where(look => look.Ahead is not null).ToDictionary(look => look.Node, look => look.Ahead!.Value);
        median.Look([.. _clocksAhead.Values]);
        _refusesClients = ClockSights.RefusesClients(_clocksAhead, _refusesClients);
        foreach (ClockNews news in _sights.Look(_clocksAhead))
            Say(news);
    }

    private async Task<(uint Node, TimeSpan? Ahead)> ReadClockAsync(uint node, CancellationToken cancel)
    {
        long asked = TimeProvider.System.GetTimestamp();
        LoadReport? report = await peers.LoadOfAsync(node, cancel).ConfigureAwait(false);
        if (report is not { ClockMs: not 0 })
            return (node, null);
        DateTimeOffset answered = TimeProvider.System.GetUtcNow() - (TimeProvider.System.GetElapsedTime(asked) / 2);
        return (node, DateTimeOffset.FromUnixTimeMilliseconds(report.ClockMs) - answered);
    }

    private static string Text(TimeSpan difference)
    {
        var seconds = TimeSpan.FromSeconds(Math.Round(difference.TotalSeconds));
        return (seconds.Days > 0 ? $"{seconds.Days} days and " : "") + seconds.ToString("hh':'mm':'ss", null);
    }

    private void Say(ClockNews news)
    {
        string whose = news.Node is { } node ? $"node {node}" : "this node", others = news.Node is null ? "the clocks of the other nodes" : "the clock of this node";
        if (news.Agrees)
            Log.ClockAgrees(log, whose, others);
        else
            Log.ClockDiffers(log, whose, Text(news.Ahead.Duration()), news.Ahead > TimeSpan.Zero ? "ahead of" : "behind", others);
    }
}
