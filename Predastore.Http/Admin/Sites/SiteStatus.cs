using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Admin.Replication;

namespace Predastore.Http.Admin.Sites;

/// <summary>A site as it sees itself.</summary>
/// <param name="Role">none, primary, draining, handing-over, standby or former. Only none and primary take writes.</param>
/// <param name="Era">Grows with each change of the primary.</param>
/// <param name="Remote">The other site.</param>
/// <param name="Address">Where that is.</param>
/// <param name="CompleteUntil">
/// All that the primary acknowledged before this time is at the standby; null if that is not known.
/// </param>
/// <param name="Due">Versions that the other site lacks.</param>
/// <param name="DueBytes">Their size.</param>
/// <param name="Failing">Those of them that have failed.</param>
/// <param name="OpenUploads">Multipart uploads, which must begin anew after a switch.</param>
/// <param name="Problem">Why the other site cannot be reached, or refuses.</param>
/// <param name="Rejoin">awaited after a promotion, running during a rejoin, else null.</param>
/// <param name="SwitchGivenUp">Why the last switch was given up.</param>
/// <param name="Warnings">What an administrator must know.</param>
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
        view.UntilMs is { } untilMs ? ReplicationViews.TimeOf(untilMs) : null,
        view.Progress.Backlog,
        view.Progress.BacklogBytes,
        view.Progress.Failing,
        view.Progress.Uploads,
        OrNull(view.Row.Problem),
        view.Row.Rejoin switch { RejoinPhase.RejoinAwaited => "awaited", RejoinPhase.RejoinOpen => "running", _ => null },
        OrNull(view.Row.GivenUp),
        [.. view.Warnings]);

    internal static string? OrNull(string text) => text.Length > 0 ? text : null;
}
