using Predastore.Actors.Metadata;

namespace Predastore.Http.Admin.Imports;

/// <summary>
/// The source of a migration, as the origin of identities. An account can have users from several stores, and the name of a
/// remote can be used again for another store. So a source changes and removes only what its present migration has imported.
/// </summary>
/// <param name="Remote">The name of the remote.</param>
/// <param name="SinceMs">An earlier import record may be that of another store.</param>
internal sealed record ImportOrigin(string Remote, long SinceMs)
{
    /// <summary>The origin in the records of <c>import minio</c>.</summary>
    public const string Archive = "archive";

    // Users are imported just before the first bucket starts.
    private const long LeadMs = 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The origin in its import records.</summary>
    public string Label => $"remote {Remote}";

    // Records from below feature level 7 name no origin. They are recognized by their time, if no other source is possible.
    private IReadOnlyList<long> StartsMs { get; init; } = [];

    // The origins of cancelled migrations. Their source may be this one, under another name.
    private IReadOnlyList<string> Cancelled { get; init; } = [];

    /// <summary>The origin for the running migrations from a remote.</summary>
    /// <param name="remote">The name of the remote.</param>
    /// <param name="all">The migrations of all remotes.</param>
    /// <param name="isRecognized">False unless the source was just found to be the one that they began with.</param>
    public static ImportOrigin Of(string remote, IReadOnlyList<MigrationRow> all, bool isRecognized)
    {
        MigrationRow[] own = [.. all.Where(one => one.Move.Remote == remote)];
        long[] starts = [.. own.Where(one => one.Move.Phase <= MigrationPhase.CutOver).Select(one => one.StartedMs)];
        if (!isRecognized || starts.Length == 0)
            return new ImportOrigin(remote, long.MaxValue);
        long first = starts.Min();
        long sinceMs = own.Select(one => one.EndedMs).Where(ms => ms < first).Append(first - LeadMs).Max();
        return new ImportOrigin(remote, sinceMs)
        {
            StartsMs = own.Length == all.Count ? starts : [],
            Cancelled = [.. all.Where(one => one.Cancelled).Select(one => new ImportOrigin(one.Move.Remote, 0).Label).Distinct()],
        };
    }

    /// <summary>True unless a record is known to be that of another origin.</summary>
    public bool MayOwn(IdentityRow record) => record.Description.Length == 0 || record.Description == Label;

    /// <summary>True also for a record that no other migration follows. The same source may have supplied it.</summary>
    public bool MayHaveSupplied(IdentityRow record)
        => MayOwn(record) || record.Description == Archive || Cancelled.Contains(record.Description);

    /// <summary>True if a record is known to be that of this source.</summary>
    public bool Owns(IdentityRow record) => record.CreatedMs >= SinceMs && (record.Description == Label
        || (record.Description.Length == 0 && StartsMs.Any(ms => Math.Abs(record.CreatedMs - ms) <= LeadMs)));
}
