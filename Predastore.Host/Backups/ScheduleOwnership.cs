using System.Text.Json;
using Predastore.Actors.Backups.Repositories;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;

namespace Predastore.Host.Backups;

/// <summary>
/// The schedule's side of <see cref="RepositoryOwner"/>. It has a job cursor of its own, which older programs leave alone.
/// </summary>
/// <param name="Repository">The location that has the confirmed token.</param>
/// <param name="Tokens">What it has written there.</param>
/// <param name="Accepted">The last <c>backup accept</c> that has had its effect.</param>
/// <param name="RestoredMs">The last restore after which it has taken the repository over.</param>
internal sealed record ScheduleOwnership(string Repository, OwnerTokens Tokens, string Accepted, long RestoredMs)
{
    private const string Cursor = "backup-owner", AcceptedCursor = "backup-accepted";

    /// <summary>Lets the next round of the schedule use whatever is at its location, once.</summary>
    public static Task AcceptAsync(IObjectStore store, CancellationToken cancel)
        => ScheduleState.WriteAsync(store, AcceptedCursor, $"{Guid.NewGuid():n}", cancel);

    /// <summary>Changes with each <see cref="AcceptAsync"/>.</summary>
    public static Task<string> AcceptedAsync(IObjectStore store, CancellationToken cancel)
        => ScheduleState.ReadAsync(store, AcceptedCursor, cancel);

    /// <summary>Describes a store whose schedule is not paused. So an operator has resumed it after any restore.</summary>
    public static async Task<ScheduledStore> ReadAsync(IObjectStore store, ScheduleState state, CancellationToken cancel)
    {
        ClusterRow cluster = (await ScheduleState.ClusterAsync(store, cancel)).Cluster;
        string accepted = await AcceptedAsync(store, cancel);
        ScheduleOwnership own = await ScheduleState.ReadAsync(store, Cursor, cancel) is { Length: > 0 } text
            ? JsonSerializer.Deserialize(text, ScheduleJson.Default.ScheduleOwnership)!
            : new(state.Repository, new OwnerTokens(null, []), "", 0);
        if (own.Repository != state.Repository)
            own = own with { Repository = state.Repository, Tokens = own.Tokens with { Confirmed = null } };
        return new ScheduledStore(Convert.ToHexStringLower(cluster.ClusterId.Span), IndexAsync, own.Tokens, SaveAsync)
        {
            Snapshot = state.Snapshot ?? 0,
            WritesTokens = cluster.FeatureLevel >= Feature.RollbackDetection,
            AcceptsLoss = accepted != own.Accepted,
            TakesOver = accepted != own.Accepted || cluster.RestoredMs != own.RestoredMs,
        };

        async Task<ulong> IndexAsync() => (await ScheduleState.ClusterAsync(store, cancel)).ReadIndex;

        // The operator's consent is used up only when the repository has the new token.
        Task SaveAsync(OwnerTokens tokens)
        {
            ScheduleOwnership next = tokens.Confirmed == own.Tokens.Confirmed
                ? own with { Tokens = tokens } : new(state.Repository, tokens, accepted, cluster.RestoredMs);
            return ScheduleState.WriteAsync(
                store, Cursor, JsonSerializer.Serialize(next, ScheduleJson.Default.ScheduleOwnership), cancel);
        }
    }
}
