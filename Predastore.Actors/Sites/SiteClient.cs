using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;

namespace Predastore.Actors.Sites;

/// <summary>
/// Calls the other site. Each call and each answer tells role and era, so a deposed primary learns it from any.
/// </summary>
internal static class SiteClient
{
    private static readonly TimeSpan ShortCall = TimeSpan.FromSeconds(5), LongCall = TimeSpan.FromMinutes(2);

    /// <summary>Calls the site that this one has joined, and heeds its state.</summary>
    /// <exception cref="ReplicationException">It does not answer, refuses, or is another cluster by now.</exception>
    public static async Task<SiteResponse> CallAsync(this SiteParts parts, SiteView view, SiteCall call, CancellationToken cancel)
    {
        if (view.IsQuiet)
            throw new ReplicationException(ReplicationFaultKind.Role, RecoveryWarnings.Quiet);

        SiteResponse answer = await parts.CallAsync(view, view.Page.Remote, call, cancel).ConfigureAwait(false);
        if (answer.State.ClusterId != view.Row.PeerCluster || answer.State.Role == SiteRole.SiteNone)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Role, $"The cluster at {view.Address} has left, or is a new one. Run 's3d admin site leave' here.");
        }

        await parts.MeetAsync(view, answer.State, cancel).ConfigureAwait(false);
        return answer;
    }

    /// <summary>Calls any remote.</summary>
    /// <exception cref="ReplicationException">It does not answer, or refuses.</exception>
    public static async Task<SiteResponse> CallAsync(
        this SiteParts parts, SiteView view, RemoteRow remote, SiteCall call, CancellationToken cancel)
    {
        (call.From, call.TracksHistory) = (view.State, view.HasLevel);
        foreach (Setting setting in call.Settings?.Items ?? [])
            call.From.Level = Math.Max(call.From.Level, setting.Level);
        bool isShort = call is { CallCase: SiteCall.CallOneofCase.None } or { Settings.Items.Count: 0 };
        using var limit = new CancellationTokenSource(isShort ? ShortCall : LongCall, parts.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        ReplicationResponse answer;
        try
        {
            answer = await parts.Open(remote).CallAsync(new ReplicationRequest { Site = call }, null, either.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancel.IsCancellationRequested)
        {
            throw new ReplicationException(ReplicationFaultKind.Unreachable, $"{remote.Address} does not answer in time.", error);
        }

        return answer switch
        {
            { Error: { } refusal } => throw new ReplicationException(refusal),
            { Site: { State: not null } site } => site,
            _ => throw new ReplicationException(ReplicationFaultKind.Unsupported, $"{remote.Address} does not know sites. Upgrade it."),
        };
    }

    /// <returns>True if the row has changed.</returns>
    public static async Task<bool> MeetAsync(this SiteParts parts, SiteView view, SiteState peer, CancellationToken cancel)
    {
        if (view.Row.RoleAfter(peer) is null)
            return false;

        await parts.ChangeAsync(view, new ChangeSite { Meet = peer }, cancel).ConfigureAwait(false);
        return true;
    }
}
