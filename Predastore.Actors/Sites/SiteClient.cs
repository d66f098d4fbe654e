using Predastore.Actors.Metadata;
using Predastore.Actors.Replication;
using Predastore.Shards.Protocol;

namespace Predastore.Actors.Sites;

/// <summary>
/// Calls the other site. Every request and response carries the role and the site epoch of its sender, so a deposed primary finds
/// out from any exchange.
/// </summary>
internal static class SiteClient
{
    private static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(5), LongTimeout = TimeSpan.FromMinutes(2);

    /// <summary>Calls the joined site, and updates this site's role from the response.</summary>
    /// <exception cref="ReplicationException">It does not respond, refuses, or is a different cluster by now.</exception>
    public static async Task<SiteResponse> CallAsync(
        this SiteContext context, SiteView view, SiteCall call, CancellationToken cancel)
    {
        if (view.IsIsolated)
            throw new ReplicationException(ReplicationFaultKind.Role, RollbackProblems.Isolated);

        SiteResponse response = await context.CallAsync(view, view.Page.Remote, call, cancel).ConfigureAwait(false);
        if (response.State.ClusterId != view.Row.PeerCluster || response.State.Role == SiteRole.SiteNone)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Role,
                $"The cluster at {view.Address} has left the pair, or is a new cluster. "
                + "Run 's3d admin site leave' on this site.");
        }

        await context.ApplyPeerStateAsync(view, response.State, response.FeatureLevel, cancel).ConfigureAwait(false);
        return response;
    }

    /// <summary>Calls any remote, without changing this site's role.</summary>
    /// <exception cref="ReplicationException">It does not respond, or refuses.</exception>
    public static async Task<SiteResponse> CallAsync(
        this SiteContext context, SiteView view, RemoteRow remote, SiteCall call, CancellationToken cancel)
    {
        (call.From, call.TracksHistory, call.FeatureLevel) = (view.State, view.DetectsRollbacks, view.ReportedLevel);
        foreach (Setting setting in call.Settings?.Items ?? [])
            call.From.Level = Math.Max(call.From.Level, setting.Level);
        bool isShort = call is { CallCase: SiteCall.CallOneofCase.None } or { Settings.Items.Count: 0 };
        using var linked = new Deadline(isShort ? ShortTimeout : LongTimeout, context.Time, cancel);
        ReplicationResponse response;
        try
        {
            response = await context.Open(remote).CallAsync(new ReplicationRequest { Site = call }, null, linked.Token)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException error) when (!cancel.IsCancellationRequested)
        {
            throw new ReplicationException(
                ReplicationFaultKind.Unreachable, $"{remote.Address} did not respond in time.", error);
        }

        return response switch
        {
            { Error: { } refusal } => throw new ReplicationException(refusal),
            { Site: { State: not null } site } => site,
            _ => throw new ReplicationException(
                ReplicationFaultKind.Unsupported, $"{remote.Address} does not support standby sites. Upgrade it."),
        };
    }

    /// <summary>Records the other site's level, and the role that its state requires. True if either changed.</summary>
    public static async Task<bool> ApplyPeerStateAsync(
        this SiteContext context, SiteView view, SiteState peer, uint peerLevel, CancellationToken cancel)
    {
        var change = new ChangeSite { Meet = peer };
        if (view.ReportedLevel > 0 && view.Row.Knows(peer) && view.Row.PeerLevel != peerLevel)
            change.PeerLevel = peerLevel;
        else if (view.Row.RoleAfter(peer) is null)
            return false;

        await context.ChangeAsync(view, change, cancel).ConfigureAwait(false);
        return true;
    }
}
