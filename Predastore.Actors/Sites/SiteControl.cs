using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>The options of a switchover.</summary>
/// <param name="Force">
/// True to switch over even with open multipart uploads, or with a standby that lacks event targets or remotes, has different
/// settings, or is unverified.
/// </param>
/// <param name="Seconds">Writes are refused for at most this long. Then the switchover is aborted.</param>
public sealed record SwitchoverOptions(bool Force = false, uint Seconds = 60);

/// <summary>
/// <para>The administrator's operations on a pair of sites. Start reading here.</para>
/// <para>
/// Only the primary accepts writes, and it replicates asynchronously to the standby. Each change of primary raises the site epoch
/// (<c>Era</c>). One site leads the odd epochs and the other the even ones, so no epoch has two primaries, and a primary that
/// sees a higher epoch stops accepting writes. A switchover drains the backlog first and loses nothing. A failover does not wait,
/// and a later rejoin recovers the writes that the former primary had not replicated.
/// </para>
/// <para>
/// Each member only changes the site's row, and <see cref="SiteSender"/> does the rest. Members can be repeated, and throw
/// <see cref="SiteException"/> if they refuse. Thread-safe.
/// </para>
/// </summary>
public sealed partial class SiteControl(SiteContext context)
{
    private readonly SiteComparison _comparison = new(context);

    /// <summary>Reads the site with its replication progress, and the event targets and remotes that it lacks.</summary>
    public Task<SiteView> ReadAsync(CancellationToken cancel)
        => context.ReadAsync(new GetSite { Progress = true, Needs = true }, cancel);

    /// <summary>Starts a switchover on the primary.</summary>
    public async Task SwitchAsync(SwitchoverOptions options, CancellationToken cancel)
    {
        SiteView view = await context.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false);
        if (view.Row.Role is SiteRole.SiteDraining or SiteRole.SiteHandingOver)
            return;
        if (view.Row.Role == SiteRole.SitePrimary
            && await SwitchoverBlockerAsync(view, options, cancel).ConfigureAwait(false) is { } blocker)
            throw new SiteException(blocker);

        await context.ChangeAsync(view, new ChangeSite { DrainSeconds = options.Seconds }, cancel).ConfigureAwait(false);
    }

    /// <summary>Aborts a switchover, if the primary has not stepped down yet.</summary>
    public Task CancelSwitchAsync(CancellationToken cancel)
        => ChangeAsync(new ChangeSite { GiveUp = "An administrator cancelled it." }, cancel);

    /// <summary>Failover: makes this site the primary, without contacting the other site.</summary>
    public Task PromoteAsync(CancellationToken cancel) => ChangeAsync(new ChangeSite { Promote = true }, cancel);

    /// <summary>Lets the former primary transfer its unreplicated writes to this site, and become its standby.</summary>
    /// <param name="skipsFailures">True to skip versions that cannot be transferred.</param>
    /// <param name="cancel">Cancels the request.</param>
    public async Task RejoinAsync(bool skipsFailures, CancellationToken cancel)
    {
        SiteView view = await context.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false);
        if (view is { Row.Role: SiteRole.SitePrimary, IsIsolated: false })
        {
            if (view.Row.Rejoin != RejoinPhase.RejoinNone)
                await RequireNotWipedAsync(view, cancel).ConfigureAwait(false);
            else if (view is { IsRestored: false, TracksHistory: true, Progress: { Comparing: 0, Extra: > 0 } })
                await RecallStandbyAsync(view, cancel).ConfigureAwait(false);
        }

        await ChangeAsync(new ChangeSite { OpenRejoin = new OpenRejoin { GivesUp = skipsFailures } }, cancel)
            .ConfigureAwait(false);
    }

    /// <summary>A page of the report of the last rejoin: first revoked keys, then other settings, then writes.</summary>
    public Task<SiteView> NotesAsync(ByteString after, CancellationToken cancel)
        => context.ReadAsync(new GetSite { Notes = true, NotesAfter = after }, cancel);

    /// <summary>Makes this site an independent cluster that accepts writes, without contacting the other site.</summary>
    public Task LeaveAsync(CancellationToken cancel) => ChangeAsync(new ChangeSite { Leave = true }, cancel);

    private static async Task<T> ContactAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (ReplicationException error)
        {
            throw new SiteException(error.Error.Fault == ReplicationFaultKind.Role
                ? error.Message
                : $"The request to the other site failed. {error.Message}");
        }
    }

    private async Task ChangeAsync(ChangeSite change, CancellationToken cancel)
        => await context.ChangeAsync(await context.ReadAsync(new GetSite(), cancel).ConfigureAwait(false), change, cancel)
            .ConfigureAwait(false);

    // Turns a standby with extra versions into a former primary. Its response makes this site await a rejoin, which is followed
    // by another comparison.
    private async Task RecallStandbyAsync(SiteView view, CancellationToken cancel)
    {
        await ContactAsync(() => CallVerifiedAsync(view, new SiteCall { Resign = true }, cancel)).ConfigureAwait(false);
        await context.SetFlagAsync(ReplicationFlags.UnverifiedName, "1", cancel).ConfigureAwait(false);
    }

    private async Task<SiteResponse> CallVerifiedAsync(SiteView view, SiteCall call, CancellationToken cancel)
    {
        await context.HistoryOf(view).BeforeSendingAsync(view.ReadPosition, cancel).ConfigureAwait(false);
        return await context.CallAsync(view, call, cancel).ConfigureAwait(false);
    }

    private async Task RequireNotWipedAsync(SiteView view, CancellationToken cancel)
    {
        try
        {
            await context.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false);
        }
        catch (ReplicationException error) when (error.Error.Fault is ReplicationFaultKind.Denied or ReplicationFaultKind.Role)
        {
            throw new SiteException(error.Error.Fault == ReplicationFaultKind.Role
                ? error.Message
                : $"The cluster at {view.Address} does not know this site. If it was wiped, it has nothing to transfer: run "
                    + $"'s3d admin site leave' on this site, and join it as a new standby. Otherwise: {error.Message}");
        }
        catch (ReplicationException)
        {
            // A site that is offline rejoins when it is back.
        }
    }

    // Why a switchover must not start; null if it may. Writes must not be paused for a switchover that cannot complete.
    private async Task<string?> SwitchoverBlockerAsync(SiteView view, SwitchoverOptions options, CancellationToken cancel)
    {
        if (view.IsRestored || view.Row.Rejoin != RejoinPhase.RejoinNone || view.Progress is { Failing: > 0 } or { Paused: > 0 })
            return $"Cannot switch over: the standby is incomplete. {string.Join(' ', view.Warnings)}".TrimEnd();
        if (view.Progress.Moving > 0)
            return "Cannot switch over while buckets are being migrated. Finish the migration first.";

        SiteResponse response = await ContactAsync(() => CallVerifiedAsync(view, new SiteCall { Needs = true }, cancel))
            .ConfigureAwait(false);
        if (response.State.Origin != view.Row.PeerOrigin)
            return "The standby was restored or rolled back. Wait until 's3d admin site status' shows that it has caught up.";
        if (!options.Force && RollbackProblems.Unverified(view) is { } unverified)
            return $"{unverified} With --force, deleted objects may reappear.";

        // The flags are ignored, because --force accepts an unverified standby but never one that is too far behind.
        if ((view with { Flags = new() }).UntilMs is not { } until || view.ReadMs - until > options.Seconds * 1000L)
            return "The standby is too far behind. Wait until 's3d admin site status' shows that it has caught up.";
        if (options.Force)
            return null;
        if ((await ContactAsync(() => _comparison.CompareAsync(view, accepts: false, cancel)).ConfigureAwait(false))?.Warning()
            is { } differences)
            return $"{differences} To switch over anyway, add --force.";
        if (view.Progress.Uploads > 0)
            return $"Open multipart uploads: {view.Progress.Uploads}. They must be restarted after a switchover. "
                + "Wait, or add --force.";

        return response.Needs.Count == 0
            ? null
            : "Cannot switch over: the standby is missing an event target or remote. Add it, or use --force. "
                + response.Needs[0];
    }
}
