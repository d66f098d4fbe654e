using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin.Replication;
using static Predastore.Http.Admin.AdminValues;

namespace Predastore.Http.Admin.Sites;

/// <summary>The values of <see cref="SiteStatus.Rejoin"/>.</summary>
public static class RejoinStates
{
    public const string Awaited = "awaited", Running = "running";
}

/// <summary>The status of a site, from its own point of view.</summary>
/// <param name="Role">none, primary, draining, handing-over, standby or former. Only none and primary accept writes.</param>
/// <param name="Era">The site epoch. It increases whenever the primary changes.</param>
/// <param name="Remote">The other site.</param>
/// <param name="Address">The address of the other site.</param>
/// <param name="CompleteUntil">
/// The recovery point: all writes that the primary acknowledged before this time are on the standby. Null if unknown.
/// </param>
/// <param name="Due">The backlog: versions that the other site lacks.</param>
/// <param name="DueBytes">The total size of the backlog.</param>
/// <param name="Failing">Versions in the backlog whose replication has failed.</param>
/// <param name="OpenUploads">Open multipart uploads, which must be restarted after a switchover.</param>
/// <param name="Problem">Why the other site is unreachable or refuses requests.</param>
/// <param name="Rejoin">awaited after a failover, running during a rejoin, otherwise null.</param>
/// <param name="SwitchGivenUp">Why the last switchover was aborted.</param>
/// <param name="Warnings">Problems that need an administrator's attention.</param>
public sealed record SiteStatus(
    string Role, ulong Era, string? Remote, string? Address, DateTimeOffset? CompleteUntil, long Due, long DueBytes, long Failing,
    long OpenUploads, string? Problem, string? Rejoin, string? SwitchGivenUp, IReadOnlyList<string> Warnings)
{
    /// <summary>The URL for a load balancer. It responds with 200 only at the primary of this pair of sites.</summary>
    public string? HealthCheck { get; init; }

    internal static SiteStatus Of(SiteView view) => new(
        view.RoleName,
        view.Row.Era,
        OrNull(view.Row.Remote),
        OrNull(view.Address),
        view.UntilMs is { } untilMs ? ReplicationText.TimeOf(untilMs) : null,
        view.Progress.Backlog,
        view.Progress.BacklogBytes,
        view.Progress.Failing,
        view.Progress.Uploads,
        OrNull(view.Row.Problem),
        view.Row.Rejoin switch
        {
            RejoinPhase.RejoinAwaited => RejoinStates.Awaited,
            RejoinPhase.RejoinOpen => RejoinStates.Running,
            _ => null,
        },
        OrNull(view.Row.GivenUp),
        [.. view.Warnings]);
}
