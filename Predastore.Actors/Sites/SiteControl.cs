using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>How a switch is begun.</summary>
/// <param name="Force">
/// Also with open multipart uploads, or a standby that lacks targets or remotes, has other settings, or is unverified.
/// </param>
/// <param name="Seconds">Writes are refused for at most this long. Then the switch is given up.</param>
public sealed record SiteSwitch(bool Force = false, uint Seconds = 60);

/// <summary>
/// What administrators do to a site. Each member writes a row, and <see cref="SiteSender"/> does the rest. Members may be run
/// again, and throw <see cref="SiteException"/> if they refuse. Thread-safe.
/// </summary>
public sealed partial class SiteControl(SiteParts parts)
{
    private readonly SiteComparison _comparison = new(parts);

    /// <summary>The site with its progress and its needs.</summary>
    public Task<SiteView> ReadAsync(CancellationToken cancel)
        => parts.ReadAsync(new GetSite { Progress = true, Needs = true }, cancel);

    /// <summary>Begins a switch at the primary.</summary>
    public async Task SwitchAsync(SiteSwitch asked, CancellationToken cancel)
    {
        SiteView view = await parts.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false);
        if (view.Row.Role is SiteRole.SiteDraining or SiteRole.SiteHandingOver)
            return;
        if (view.Row.Role == SiteRole.SitePrimary
            && await HindranceAsync(view, asked, cancel).ConfigureAwait(false) is { } hindrance)
            throw new SiteException(hindrance);

        await parts.ChangeAsync(view, new ChangeSite { DrainSeconds = asked.Seconds }, cancel).ConfigureAwait(false);
    }

    /// <summary>Lets a primary that has not stepped down yet take writes again.</summary>
    public Task CancelSwitchAsync(CancellationToken cancel)
        => ChangeAsync(new ChangeSite { GiveUp = "An administrator has cancelled it." }, cancel);

    /// <summary>Makes this site the primary. It needs no answer of the other one.</summary>
    public Task PromoteAsync(CancellationToken cancel) => ChangeAsync(new ChangeSite { Promote = true }, cancel);

    /// <summary>Lets the former primary bring its writes to this one, and become its standby.</summary>
    /// <param name="givesUp">True to leave out versions that cannot be brought.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task RejoinAsync(bool givesUp, CancellationToken cancel)
    {
        SiteView view = await parts.ReadAsync(new GetSite { Progress = true }, cancel).ConfigureAwait(false);
        if (view is { Row.Role: SiteRole.SitePrimary, IsQuiet: false })
        {
            if (view.Row.Rejoin != RejoinPhase.RejoinNone)
                await RequireNotWipedAsync(view, cancel).ConfigureAwait(false);
            else if (view is { IsRestored: false, TracksHistory: true, Progress: { Comparing: 0, Extra: > 0 } })
                await RecallStandbyAsync(view, cancel).ConfigureAwait(false);
        }

        await ChangeAsync(new ChangeSite { OpenRejoin = new OpenRejoin { GivesUp = givesUp } }, cancel).ConfigureAwait(false);
    }

    /// <summary>A page of the account of the last rejoin: revoked keys, other settings, and then writes.</summary>
    public Task<SiteView> NotesAsync(ByteString after, CancellationToken cancel)
        => parts.ReadAsync(new GetSite { Notes = true, NotesAfter = after }, cancel);

    /// <summary>Makes this site a cluster of its own, which takes writes. It needs no answer of the other one.</summary>
    public Task LeaveAsync(CancellationToken cancel) => ChangeAsync(new ChangeSite { Leave = true }, cancel);

    private static async Task<T> AskAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call().ConfigureAwait(false);
        }
        catch (ReplicationException error)
        {
            throw new SiteException(
                error.Error.Fault == ReplicationFaultKind.Role ? error.Message : $"The other site cannot be asked. {error.Message}");
        }
    }

    private async Task ChangeAsync(ChangeSite change, CancellationToken cancel)
        => await parts.ChangeAsync(await parts.ReadAsync(new GetSite(), cancel).ConfigureAwait(false), change, cancel)
            .ConfigureAwait(false);

    // The response makes this site await a rejoin, and another comparison follows that.
    private async Task RecallStandbyAsync(SiteView view, CancellationToken cancel)
    {
        await AskAsync(() => CallVerifiedAsync(view, new SiteCall { Resign = true }, cancel)).ConfigureAwait(false);
        await parts.SetAsync(ReplicationFlags.UnverifiedName, "1", cancel).ConfigureAwait(false);
    }

    private async Task<SiteResponse> CallVerifiedAsync(SiteView view, SiteCall call, CancellationToken cancel)
    {
        await parts.HistoryOf(view).BeforeSendingAsync(view.Read, cancel).ConfigureAwait(false);
        return await parts.CallAsync(view, call, cancel).ConfigureAwait(false);
    }

    private async Task RequireNotWipedAsync(SiteView view, CancellationToken cancel)
    {
        try
        {
            await parts.CallAsync(view, new SiteCall(), cancel).ConfigureAwait(false);
        }
        catch (ReplicationException error) when (error.Error.Fault is ReplicationFaultKind.Denied or ReplicationFaultKind.Role)
        {
            throw new SiteException(error.Error.Fault == ReplicationFaultKind.Role
                ? error.Message
                : $"The cluster at {view.Address} does not know this site. If it was wiped, it has nothing to bring: run "
                    + $"'s3d admin site leave' here, and join it as a new standby. Otherwise: {error.Message}");
        }
        catch (ReplicationException)
        {
            // A site that is offline rejoins when it is back.
        }
    }

    // Writes must not stop for a switch that cannot end.
    private async Task<string?> HindranceAsync(SiteView view, SiteSwitch asked, CancellationToken cancel)
    {
        if (view.IsRestored || view.Row.Rejoin != RejoinPhase.RejoinNone || view.Progress is { Failing: > 0 } or { Paused: > 0 })
            return $"The standby is not complete. {string.Join(' ', view.Warnings)}".TrimEnd();
        if (view.Progress.Moving > 0)
            return "Buckets are being moved in. Finish the move first.";

        SiteResponse answer = await AskAsync(() => CallVerifiedAsync(view, new SiteCall { Needs = true }, cancel))
            .ConfigureAwait(false);
        if (answer.State.Origin != view.Row.PeerOrigin)
            return "The standby was restored or rolled back. Wait until 's3d admin site status' shows that it has caught up.";
        if (!asked.Force && RecoveryWarnings.Unverified(view) is { } unverified)
            return $"{unverified} With --force, deleted objects may come back.";
        if ((view with { Flags = new() }).UntilMs is not { } until || view.ReadMs - until > asked.Seconds * 1000L)
            return "The standby is too far behind. Wait until 's3d admin site status' shows that it has caught up.";
        if (asked.Force)
            return null;
        if ((await AskAsync(() => _comparison.CompareAsync(view, accepts: false, cancel)).ConfigureAwait(false))?.Warning()
            is { } differences)
            return $"{differences} To switch anyway, add --force.";
        if (view.Progress.Uploads > 0)
            return $"Open multipart uploads: {view.Progress.Uploads}. They must begin anew after a switch. Wait, or add --force.";

        return answer.Needs.Count > 0 ? $"The standby lacks something. Mend that there, or add --force. {answer.Needs[0]}" : null;
    }
}
