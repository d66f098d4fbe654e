using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// The background job that carries out the role of this site: a primary sends its settings, a switchover drains the backlog and
/// hands over, and a former primary rejoins. Each step is committed to the site's row, so a new leader continues where the old
/// one stopped.
/// </summary>
public sealed class SiteSender(SiteContext context)
{
    // The longest that a revoked key waits before it is sent.
    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(50), NormalPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UnpairedPause = TimeSpan.FromSeconds(2);

    private readonly SettingsSender _settings = new(context);
    private readonly SessionKeyRenewal _sessionKey = new(context);

    /// <summary>Runs on the Raft leader of each site.</summary>
    public Job Job => new(
        "work of the site", JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself,
        UnpairedPause, RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = PollPause,
        Tolerates = error => error is StoreException or SiteException,
    };

    /// <summary>Wraps a target so that settings reach the standby before the objects that follow them.</summary>
    public IReplicationTarget WithSettingsFirst(IReplicationTarget target) => new SettingsFirstTarget(_settings, target);

    private async Task RoundAsync(JobRound round)
    {
        if (context.Store.FeatureLevel < Feature.Sites)
            return;

        SiteView view = await context.ReadAsync(new GetSite(), round.Cancel).ConfigureAwait(false);
        if (view.Row.IsBusy)
        {
            round.Pause = BusyPause;
            await context.FinishTasksAsync(round.Cancel).ConfigureAwait(false);
            return;
        }

        round.Pause = view.Row.Role == SiteRole.SiteNone ? UnpairedPause : NormalPause;
        round.AwaitsChange = view is { Row.Role: SiteRole.SiteNone, Page.Dropped: null };
        PeerHealth health;
        try
        {
            health = await StepAsync(view, round).ConfigureAwait(false);
        }
        catch (ReplicationException error)
        {
            round.Fault = error.Error.Text;
            health = PeerHealth.Of(error.Error.Text);
        }

        if (health.IsKnown && health.Problem != view.Row.Problem)
            await context.ChangeAsync(view, new ChangeSite { Problem = health.Problem }, round.Cancel).ConfigureAwait(false);

        if (view.Row.Role == SiteRole.SitePrimary)
            await _sessionKey.RunAsync(view, _settings.StandbyRemovedMasterKeys, round.Cancel).ConfigureAwait(false);

        await context.ClearFlagsAsync(view, round.Cancel).ConfigureAwait(false);
        await SweepDroppedBucketAsync(view, round).ConfigureAwait(false);
    }

    private async Task<PeerHealth> StepAsync(SiteView view, JobRound round) => view.Row switch
    {
        { Role: SiteRole.SiteDraining } => await DrainAsync(view, round).ConfigureAwait(false),
        { Rejoin: RejoinPhase.RejoinOpen } when view.IsIsolated => PeerHealth.Of(RollbackProblems.Isolated),
        _ when view.IsIsolated => PeerHealth.NoProblem,
        { Role: SiteRole.SitePrimary } when view.IsRestored || view.Row.Rejoin != RejoinPhase.RejoinNone
            => await AwaitStandbyAsync(view, round).ConfigureAwait(false),
        { Role: SiteRole.SitePrimary } => await SendSettingsAsync(round).ConfigureAwait(false),
        { Role: SiteRole.SiteHandingOver } => await HandOverAsync(view, round).ConfigureAwait(false),
        { Role: SiteRole.SiteFormer }
            => PeerHealth.Of(await new RejoinPass(context, round.Cancel).RunAsync(view).ConfigureAwait(false)),
        _ => PeerHealth.Unknown,
    };

    private async Task<PeerHealth> SendSettingsAsync(JobRound round)
    {
        SiteState? peer = await _settings.SendAsync(round.Cancel).ConfigureAwait(false);
        round.Pause = PollPause;
        return peer is null ? PeerHealth.Unknown : PeerHealth.NoProblem;
    }

    private async Task<PeerHealth> AwaitStandbyAsync(SiteView view, JobRound round)
    {
        SiteState peer = (await context.CallAsync(view, new SiteCall(), round.Cancel).ConfigureAwait(false)).State;
        if (!view.IsRestored && peer.Role == SiteRole.SiteStandby && peer.Era == view.Row.Era)
        {
            await context.ResendAsync(view, peer, round.Cancel).ConfigureAwait(false);
            round.Pause = BusyPause;
        }

        return view.Row.Rejoin == RejoinPhase.RejoinOpen ? PeerHealth.Of(peer.Problem) : PeerHealth.NoProblem;
    }

    private async Task<PeerHealth> DrainAsync(SiteView view, JobRound round)
    {
        round.Pause = BusyPause;
        view = await context.ReadAsync(new GetSite { Progress = true }, round.Cancel).ConfigureAwait(false);
        if (view.ReadMs >= view.Row.DrainUntilMs)
        {
            string reason = view.Row.Problem.Length > 0
                ? view.Row.Problem
                : $"The backlog still had {Plural.Count(view.Progress.Backlog, "version")}.";
            await context.ChangeAsync(view, new ChangeSite { GiveUp = $"It timed out. {reason}" }, round.Cancel)
                .ConfigureAwait(false);
            return PeerHealth.Unknown;
        }

        // A call may take minutes, and writes must not stay paused for longer than the switchover allows.
        TimeSpan remaining = TimeSpan.FromMilliseconds(view.Row.DrainUntilMs - view.ReadMs);
        SiteState? peer;
        try
        {
            peer = await _settings.SendAsync(round.Cancel).WaitAsync(remaining, context.Time, round.Cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return PeerHealth.Of($"{view.Address} did not respond in time.");
        }

        if (peer is null)
            return PeerHealth.Unknown;

        var stepDown = new ChangeSite { StepDown = peer, StandbySeenMs = view.HasSafeRejoin ? _settings.StandbySeenMs : 0 };
        if (view.Progress is { Backlog: 0, Scanning: 0 } || Planted.Has(PlantedBug.SwitchNotDrained))
            await context.ChangeAsync(view, stepDown, round.Cancel).ConfigureAwait(false);

        return PeerHealth.NoProblem;
    }

    private async Task<PeerHealth> HandOverAsync(SiteView view, JobRound round)
    {
        round.Pause = PollPause;
        await context.HistoryOf(view).BeforeSendingAsync(view.ReadPosition, round.Cancel).ConfigureAwait(false);
        await context.CallAsync(view, new SiteCall { HandOver = true }, round.Cancel).ConfigureAwait(false);
        return PeerHealth.NoProblem;
    }

    private async Task SweepDroppedBucketAsync(SiteView view, JobRound round)
    {
        if (view.Result.Holds is { PausesDeletions: true }
            || view.Page.Dropped is not { } dropped || dropped.NextMs > view.ReadMs)
            return;

        await context.ChangeAsync(view, new ChangeSite { Sweep = dropped.BucketId }, round.Cancel).ConfigureAwait(false);
        round.Pause = round.Fault is null ? BusyPause : round.Pause;
    }

    /// <summary>What a step has learned about the other site. If it is unknown, the recorded problem stays.</summary>
    private readonly record struct PeerHealth(bool IsKnown, string Problem)
    {
        public static PeerHealth Unknown => new(false, "");

        public static PeerHealth NoProblem => new(true, "");

        public static PeerHealth Of(string problem) => new(true, problem);
    }
}
