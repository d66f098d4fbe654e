using System.Text.Json;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// The state of <see cref="RepositoryOwner"/> in the metadata. It has its own job cursor, which older versions leave alone.
/// </summary>
/// <param name="Repository">The location that has the confirmed token.</param>
/// <param name="Tokens">The tokens that the schedule has written to the repository.</param>
/// <param name="Accepted">The id of the last <c>backup accept</c> that has taken effect.</param>
/// <param name="RestoredMs">The time of the last restore after which the schedule has taken the repository over.</param>
internal sealed record ScheduleOwnership(string Repository, OwnerTokens Tokens, string Accepted, long RestoredMs)
{
    private const string Cursor = "backup-owner", AcceptedCursor = "backup-accepted";

    /// <summary>Lets the next round of the schedule use whatever is at its location, once.</summary>
    public static Task AcceptAsync(IObjectStore store, CancellationToken cancel)
        => ScheduleState.WriteAsync(store, AcceptedCursor, $"{Guid.NewGuid():n}", cancel);

    /// <summary>Changes with each <see cref="AcceptAsync"/>.</summary>
    public static Task<string> AcceptedAsync(IObjectStore store, CancellationToken cancel)
        => ScheduleState.ReadAsync(store, AcceptedCursor, cancel);

    /// <summary>
    /// Call it only while the schedule is not paused, which implies that an operator has resumed it after any restore.
    /// </summary>
    public static async Task<OwnerCandidate> ReadAsync(
        IObjectStore store, ScheduleState state, string accepted, CancellationToken cancel)
    {
        ClusterRow cluster = (await ScheduleState.ClusterAsync(store, cancel)).Cluster;
        ScheduleOwnership own = await ScheduleState.ReadAsync(store, Cursor, cancel) is { Length: > 0 } text
            ? JsonSerializer.Deserialize(text, ScheduleJson.Default.ScheduleOwnership)!
            : new(state.Repository, new OwnerTokens(null, []), "", 0);
        if (own.Repository != state.Repository)
            own = own with { Repository = state.Repository, Tokens = own.Tokens with { Confirmed = null } };
        return new OwnerCandidate(Convert.ToHexStringLower(cluster.ClusterId.Span), IndexAsync, own.Tokens, SaveAsync)
        {
            Snapshot = state.Snapshot ?? 0,
            WritesTokens = cluster.FeatureLevel >= Feature.RollbackDetection,
            AcceptsLoss = accepted != own.Accepted,
            TakesOver = accepted != own.Accepted || cluster.RestoredMs != own.RestoredMs,
        };

        async Task<ulong> IndexAsync() => (await ScheduleState.ClusterAsync(store, cancel)).ReadIndex;

        // The operator's consent is consumed only when the repository has the new token.
        Task SaveAsync(OwnerTokens tokens)
        {
            ScheduleOwnership next = tokens.Confirmed == own.Tokens.Confirmed
                ? own with { Tokens = tokens } : new(state.Repository, tokens, accepted, cluster.RestoredMs);
            return ScheduleState.WriteAsync(
                store, Cursor, JsonSerializer.Serialize(next, ScheduleJson.Default.ScheduleOwnership), cancel);
        }
    }
}
