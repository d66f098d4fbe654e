using Predastore.Actors.Hosting;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards;

namespace Predastore.Actors.Sites;

/// <summary>
/// Does what the role of this site asks for. Each step ends in a row, so another leader goes on where this one stopped.
/// </summary>
public sealed class SiteSender(SiteParts parts)
{
    // A revoked key waits this long at most before it is sent.
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Hurry = TimeSpan.FromMilliseconds(50), Calm = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(2);

    private readonly SettingsSender _settings = new(parts);

    /// <summary>It runs on the leader of each site.</summary>
    public Job Job => new(
        "work of the site", JobEffects.DeletesData | JobEffects.ContactsOthers | JobEffects.PausesItself, Idle, RoundAsync)
    {
        Place = JobPlace.Leader,
        FirstPause = Poll,
        Tolerates = error => error is StoreException or SiteException,
    };

    /// <summary>The same target, but settings go ahead of the objects of a site.</summary>
    public IReplicationTarget Ahead(IReplicationTarget target) => new SettingsAhead(_settings, target);

    private async Task RoundAsync(JobRound round)
    {
        if (parts.Store.FeatureLevel < Feature.Sites)
            return;

        SiteView view = await parts.ReadAsync(new GetSite(), round.Cancel).ConfigureAwait(false);
        round.Pause = view.Row.Role == SiteRole.SiteNone ? Idle : Calm;
        string? problem;
        try
        {
            problem = await StepAsync(view, round).ConfigureAwait(false);
        }
        catch (ReplicationException error)
        {
            problem = round.Fault = error.Error.Text;
        }

        if (problem is not null && problem != view.Row.Problem)
            await parts.ChangeAsync(view, new ChangeSite { Problem = problem }, round.Cancel).ConfigureAwait(false);

        await parts.ClearFlagsAsync(view, round.Cancel).ConfigureAwait(false);
        await SweepAsync(view, round).ConfigureAwait(false);
    }

    // Returns the problem of the other site: empty for none, and null if it was not asked.
    private async Task<string?> StepAsync(SiteView view, JobRound round) => view.Row switch
    {
        { Role: SiteRole.SiteDraining } => await DrainAsync(view, round).ConfigureAwait(false),
        _ when view.IsQuiet => view.Row.Rejoin == RejoinPhase.RejoinOpen ? RecoveryWarnings.Quiet : "",
        { Role: SiteRole.SitePrimary } when view.IsRestored || view.Row.Rejoin != RejoinPhase.RejoinNone
            => await AwaitStandbyAsync(view, round).ConfigureAwait(false),
        { Role: SiteRole.SitePrimary } => await LeadAsync(round).ConfigureAwait(false),
        { Role: SiteRole.SiteHandingOver } => await HandOverAsync(view, round).ConfigureAwait(false),
        { Role: SiteRole.SiteFormer } => await new RejoinWork(parts, round.Cancel).RunAsync(view).ConfigureAwait(false),
        _ => null,
    };

    private async Task<string?> LeadAsync(JobRound round)
    {
        SiteState? peer = await _settings.SendAsync(round.Cancel).ConfigureAwait(false);
        round.Pause = Poll;
        return peer is null ? null : "";
    }

    private async Task<string?> AwaitStandbyAsync(SiteView view, JobRound round)
    {
        SiteState peer = (await parts.CallAsync(view, new SiteCall(), round.Cancel).ConfigureAwait(false)).State;
        if (!view.IsRestored && peer.Role == SiteRole.SiteStandby && peer.Era == view.Row.Era)
        {
            await parts.ResendAsync(view, peer, round.Cancel).ConfigureAwait(false);
            round.Pause = Hurry;
        }

        return view.Row.Rejoin == RejoinPhase.RejoinOpen ? peer.Problem : "";
    }

    private async Task<string?> DrainAsync(SiteView view, JobRound round)
    {
        round.Pause = Hurry;
        view = await parts.ReadAsync(new GetSite { Progress = true }, round.Cancel).ConfigureAwait(false);
        if (view.ReadMs >= view.Row.DrainUntilMs)
        {
            string why = view.Row.Problem.Length > 0 ? view.Row.Problem : $"{view.Progress.Backlog} versions were still to be sent.";
            await parts.ChangeAsync(view, new ChangeSite { GiveUp = $"Its time was over. {why}" }, round.Cancel)
                .ConfigureAwait(false);
            return null;
        }

        // A call may take minutes, and writes must not stay refused for longer than the switch allows.
        TimeSpan left = TimeSpan.FromMilliseconds(view.Row.DrainUntilMs - view.ReadMs);
        SiteState? peer;
        try
        {
            peer = await _settings.SendAsync(round.Cancel).WaitAsync(left, parts.Time, round.Cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return $"{view.Address} does not answer in time.";
        }

        if (peer is null)
            return null;

        if (view.Progress is { Backlog: 0, Scanning: 0 } || Planted.Has(PlantedBug.SwitchNotDrained))
            await parts.ChangeAsync(view, new ChangeSite { StepDown = peer }, round.Cancel).ConfigureAwait(false);

        return "";
    }

    private async Task<string?> HandOverAsync(SiteView view, JobRound round)
    {
        round.Pause = Poll;
        await parts.HistoryOf(view).BeforeSendingAsync(view.Read, round.Cancel).ConfigureAwait(false);
        await parts.CallAsync(view, new SiteCall { HandOver = true }, round.Cancel).ConfigureAwait(false);
        return "";
    }

    private async Task SweepAsync(SiteView view, JobRound round)
    {
        if (view.IsHeld || view.Page.Dropped is not { } dropped || dropped.NextMs > view.ReadMs)
            return;

        await parts.ChangeAsync(view, new ChangeSite { Sweep = dropped.BucketId }, round.Cancel).ConfigureAwait(false);
        round.Pause = round.Fault is null ? Hurry : round.Pause;
    }
}
