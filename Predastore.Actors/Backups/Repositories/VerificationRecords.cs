using System.Globalization;

namespace Predastore.Actors.Backups.Repositories;

/// <summary>The last verification of a snapshot.</summary>
/// <param name="Result">One of the constants of this type. A newer version may write others.</param>
/// <param name="Time">By the clock of the machine that verified it.</param>
public sealed record Verification(string Result, DateTimeOffset Time)
{
    /// <summary>All files match their checksums.</summary>
    public const string Intact = "intact";

    /// <summary>It is intact, and the operator's copy of the master key decrypts it.</summary>
    public const string Decrypted = "decrypted";

    /// <summary>A file is missing or damaged, or the snapshot lacks data.</summary>
    public const string Failed = "failed";
}

/// <summary>
/// A verification needs no cluster, so it leaves its results in the repository, where the cluster finds them. A record is only
/// a file name in the top directory: a node can list it even if another user, such as root, wrote it. After a failure, the next
/// backup reads all packs that it reuses. No prune or restore depends on a record.
/// </summary>
public sealed class VerificationRecords(Repository repository)
{
    /// <summary>The last verification of each snapshot that has one, by the name of the snapshot.</summary>
    public async Task<Dictionary<string, Verification>> ReadAsync(CancellationToken cancel)
        => (await ListAsync(cancel).ConfigureAwait(false))
            .OrderByDescending(record => record.Verification.Time)
            .ThenByDescending(record => record.Verification.Result == Verification.Failed ? 1 : 0)
            .DistinctBy(record => record.Snapshot)
            .ToDictionary(record => record.Snapshot, record => record.Verification);

    /// <summary>Replaces the records of some snapshots, and deletes the records of pruned snapshots.</summary>
    public async Task WriteAsync(IReadOnlyDictionary<string, string> results, DateTimeOffset now, CancellationToken cancel)
    {
        HashSet<string> files = [.. results.Select(result => FileOf(result.Key, now, result.Value))];
        List<StoredRecord> earlier = await ListAsync(cancel).ConfigureAwait(false);
        foreach (string file in files.Except(earlier.Select(record => record.File)))
            await repository.MarkAsync(file, cancel).ConfigureAwait(false);
        HashSet<string> others = [.. (await repository.NamesAsync(cancel).ConfigureAwait(false)).Except(results.Keys)];
        foreach (StoredRecord record in earlier.Where(old => !others.Contains(old.Snapshot) && !files.Contains(old.File)))
            await repository.Files.DeleteAsync(record.File, cancel).ConfigureAwait(false);
    }

    /// <summary>Records damage that a backup has met. It deletes nothing, because a backup may lack that permission.</summary>
    internal async Task AddFailureAsync(string snapshot, DateTimeOffset now, CancellationToken cancel)
    {
        if ((await ReadAsync(cancel).ConfigureAwait(false)).GetValueOrDefault(snapshot)?.Result != Verification.Failed)
            await repository.MarkAsync(FileOf(snapshot, now, Verification.Failed), cancel).ConfigureAwait(false);
    }

    private static string FileOf(string snapshot, DateTimeOffset now, string result)
        => FormattableString.Invariant($"{RepositoryNames.Verified}{snapshot}.{now.ToUnixTimeSeconds()}.{result}");

    private async Task<List<StoredRecord>> ListAsync(CancellationToken cancel)
        => [.. (await repository.ListAsync(RepositoryNames.Verified, cancel).ConfigureAwait(false))
            .Select(file => RecordOf(file.Name)).OfType<StoredRecord>()];

    private static StoredRecord? RecordOf(string file)
        => file[RepositoryNames.Verified.Length..].Split('.') is [var snapshot, var time, var result]
            && RepositoryNames.IsRun(snapshot) && RepositoryNames.IsPlain(result)
            && uint.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out uint seconds)
            ? new StoredRecord(file, snapshot, new Verification(result, DateTimeOffset.FromUnixTimeSeconds(seconds)))
            : null;

    private sealed record StoredRecord(string File, string Snapshot, Verification Verification);
}
