namespace Predastore.Actors.Metadata.Apply.Rewind;

/// <summary>Counts and names what a restore does with each key. Invariant: every key that is left out is named.</summary>
/// <param name="counts">They are changed.</param>
/// <param name="findings">They are changed, and only a dry run keeps them.</param>
/// <param name="listsAll">Also names the keys that change.</param>
internal sealed class RestoreTally(RestoreCounts counts, RestoreFindings findings, bool listsAll)
{
    private const int SkippedNamesMax = 20, IndexBytesPerRow = 100, KeyCopiesPerRow = 3;

    private static readonly string[] LockFileEnds = [".lock", ".tflock", ".lck"];

    public List<RestoreKey> Keys { get; } = [];

    public void LeftOut(string key, KeyResult why)
    {
        if (Keys is [.., { Result: >= KeyResult.Changed } last] && last.Key == key)
            return;
        Keys.Add(new RestoreKey { Key = key, Result = why });
        if (why is KeyResult.Recreated or KeyResult.Renamed)
            counts.Kept++;
        else if (++counts.Skipped <= SkippedNamesMax)
            counts.SkippedKeys.Add(key);
    }

    public void Restored(VersionRow row, KeyProgress progress)
    {
        counts.Restored++;
        counts.RestoredBytes += (long)row.Size;
        counts.Overwritten += progress.Current is null ? 0 : 1;
        Name(row.Key, progress.Current is null ? KeyResult.Restored : KeyResult.Replaced);
        if (progress is not { Current: null, Deletion: { Time.WallMs: var ms } deletion })
            return;
        findings.Expired += deletion is { Cause: PastCause.Expired } or { Principal: PastRow.LifecyclePrincipal } ? 1 : 0;
        findings.FirstDeletionMs = findings.FirstDeletionMs == 0 ? ms : Math.Min(findings.FirstDeletionMs, ms);
        findings.LastDeletionMs = Math.Max(findings.LastDeletionMs, ms);
        if (findings.LockFile.Length == 0 && IsLockFile(row.Key))
            findings.LockFile = row.Key;
    }

    public void Deleted(VersionRow row)
    {
        counts.Deleted++;
        Name(row.Key, KeyResult.Deleted);
        findings.DisplacedBytes += (long)row.Size;
        findings.MetadataBytes += BytesOf(row);
    }

    public void Reinserted(VersionRow row)
    {
        counts.Versions++;
        findings.MetadataBytes += BytesOf(row);
    }

    public void Copied(VersionRow row, VersionRow? current)
    {
        findings.NewTimes++;
        findings.MetadataBytes += BytesOf(row) + (current is null ? 0 : BytesOf(current));
        findings.DisplacedBytes += (long)(current?.Size ?? 0);
        // The keys are salted, so only the client can tell whether two objects have the same one.
        if (current is { DeleteMarker: false } && row.InnerSeal is { Kind: InnerSealKind.InnerSealCustomer } seal
            && !seal.Equals(current.InnerSeal))
            findings.CustomerKeys++;
    }

    public void Uncovered(List<VersionRow> markers)
    {
        findings.Uncovered++;
        findings.MetadataBytes += markers.Sum(BytesOf);
    }

    /// <summary>Call it last for each key.</summary>
    public void Finished(string key, KeyProgress progress)
    {
        if (progress.Top is not null && Keys.LastOrDefault()?.Key != key)
            Name(key, KeyResult.VersionsRestored);
        if (progress.Incident is { IsUnprotected: true })
            LeftOut(key, KeyResult.Unprotected);
        if (progress.HasLost)
            LeftOut(key, KeyResult.VersionsLost);
        if (progress.HasEvicted)
            LeftOut(key, KeyResult.VersionsEvicted);
        if (progress.HasDenied)
            LeftOut(key, KeyResult.Denied);
    }

    private static long BytesOf(VersionRow row) => row.CalculateSize() + (KeyCopiesPerRow * row.Key.Length) + IndexBytesPerRow;

    private static bool IsLockFile(string key) => $"/{key}".Contains("/locks/", StringComparison.Ordinal)
        || Array.Exists(LockFileEnds, end => key.EndsWith(end, StringComparison.OrdinalIgnoreCase));

    private void Name(string key, KeyResult result)
    {
        if (listsAll)
            Keys.Add(new RestoreKey { Key = key, Result = result });
    }
}
