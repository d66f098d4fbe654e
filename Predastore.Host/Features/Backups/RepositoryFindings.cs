using System.Text.Json;
using Predastore.Actors.Objects;

namespace Predastore.Host.Features.Backups;

/// <summary>
/// What <see cref="RepositoryWatch"/> has found. It has its own job cursor, so that every node gives the same answer, and a
/// change of leader does not end a problem.
/// </summary>
/// <param name="Repository">The location that it refers to.</param>
/// <param name="Damage">Why the backups cannot be restored; null if nothing is known against them.</param>
/// <param name="Exposure">Why they would be lost together with the store; null if they are elsewhere.</param>
internal sealed record RepositoryFindings(string Repository, string? Damage = null, string? Exposure = null)
{
    private const string Cursor = "backup-findings";

    /// <summary>
    /// <see cref="ScheduleState.Accepted"/> before the look. An earlier look has expected the snapshots of another disk.
    /// </summary>
    public string? Accepted { get; init; }

    public static async Task<RepositoryFindings> ReadAsync(
        IObjectStore store, string repository, string? accepted, CancellationToken cancel)
        => await ScheduleState.ReadAsync(store, Cursor, cancel) is { Length: > 0 } text
            && JsonSerializer.Deserialize(text, ScheduleJson.Default.RepositoryFindings) is { } found
            && (found.Repository, found.Accepted) == (repository, accepted) ? found : new(repository) { Accepted = accepted };

    public Task WriteAsync(IObjectStore store, CancellationToken cancel) => ScheduleState.WriteAsync(
        store, Cursor, JsonSerializer.Serialize(this, ScheduleJson.Default.RepositoryFindings), cancel);
}
